#pragma once

#include <memory>

#include "cli/context.h"
#include "storage/log_directory.h"

namespace millrace::cli {

/// One partition on the disk of a node that was stopped in order. The node cannot start while this
/// lives.
struct StoppedPartition {
  std::unique_ptr<storage::LogDirectory> directory;
  storage::FoundPartition found;
};

/// The partition that the arguments TOPIC PARTITION name, in the directory of chosen_directory().
/// With `will_write` the directory is this release's from now on, and its journal is empty.
Answer<StoppedPartition> open_stopped_partition(const Invocation& invocation,
                                                storage::FileSystem& files, bool will_write);

/// How many replicas the node's own metadata gives the partition, without those that a move adds.
Answer<std::size_t> recorded_replicas(storage::FileSystem& files,
                                      const StoppedPartition& partition);

}  // namespace millrace::cli
