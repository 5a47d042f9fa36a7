#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>

#include "base/clock.h"
#include "base/ids.h"
#include "controller/metadata/image.h"
#include "tests/support/memory_store.h"
#include "tests/support/sim_file_system.h"

namespace millrace::sim {

/// The state of a broker that survives a restart of its process.
struct Machine {
  NodeId id;
  DirectoryId directory;
  std::unique_ptr<SimFileSystem> disk;
  MemoryStore groups;
  Duration sync_max = std::chrono::milliseconds(3);
  std::size_t shards = 1;
  std::uint64_t life = 0;                                           // counts process starts
  controller::ImagePtr image = controller::MetadataImage::empty();  // last seen
  MonotonicTime paused_until;
  /// A fault was injected into the disk, so it may have lost data that was durable.
  bool is_harmed = false;
};

}  // namespace millrace::sim
