#pragma once

namespace millrace::storage {

/// How far a clean shutdown got with its last checkpoint (docs/formats/log_directory.md).
enum class CleanShutdown {
  kCheckpointed,  // see DirectoryWriter::is_checkpointed()
  kIncomplete,    // for example on a full disk
  kJournaled,     // the checkpoint was abandoned, so only the journal has the last records
};

}  // namespace millrace::storage
