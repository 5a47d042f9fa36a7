#pragma once

#include <memory>

#include "cli/context.h"
#include "storage/log_directory.h"

namespace millrace::cli {

/// One partition on the disk of a node that was shut down cleanly. The node cannot start while this
/// object exists.
struct StoppedPartition {
  std::unique_ptr<storage::LogDirectory> directory;
  storage::FoundPartition found;
};

/// Opens the partition that the arguments TOPIC PARTITION name, in the directory of
/// chosen_directory(). With `will_write` it also raises the directory's version stamp to this
/// release and empties the journal.
Answer<StoppedPartition> open_stopped_partition(const Invocation& invocation,
                                                storage::FileSystem& files, bool will_write);

/// Returns the partition's replica count in the node's own metadata, without the replicas that a
/// reassignment is adding.
Answer<std::size_t> recorded_replicas(storage::FileSystem& files,
                                      const StoppedPartition& partition);

}  // namespace millrace::cli
