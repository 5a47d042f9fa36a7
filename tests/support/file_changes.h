#pragma once

#include "storage/writer/directory_writer.h"

namespace millrace::sim {

/// Runs the batch of file changes that is due, as the writer thread does after a commit round or a
/// checkpoint. Returns whether one was due.
inline bool apply_file_changes(storage::DirectoryWriter& writer) {
  auto batch = writer.start_file_changes();
  if (!batch) return false;
  batch->run(storage::run_in_order);
  writer.finish_file_changes(std::move(batch));
  return true;
}

}  // namespace millrace::sim
