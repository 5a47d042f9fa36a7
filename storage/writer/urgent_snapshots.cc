#include "storage/writer/urgent_snapshots.h"

#include "storage/whole_file.h"
#include "storage/writer/space_reserve.h"

namespace millrace::storage {

Status UrgentSnapshots::write(FileSystem& files, const std::string& directory,
                              const RunAll& run_all) {
  Steps steps;
  for (Snapshot& each : snapshots_) steps.add([&files, &each] { return write_one(files, each); });
  Status status = steps.run(run_all);
  if (status || status.error().code != ErrorCode::kNoSpace) return status;
  for (Snapshot& each : snapshots_) {
    while (!each.is_written &&
           borrow_from_reserve(files, directory, each.content.size() + kFileOverheadBytes)) {
      has_borrowed_space_ = true;
      status = write_one(files, each);
      if (!status && status.error().code != ErrorCode::kNoSpace) return status;
    }
  }
  return {};
}

Status UrgentSnapshots::write_one(FileSystem& files, Snapshot& snapshot) {
  // A running checkpoint may be writing a file of the same name.
  ASSIGN_OR_RETURN(const StagedFile staged,
                   stage_file(files, snapshot.path, snapshot.content, ".urgent.tmp"));
  RETURN_IF_ERROR(sync_and_rename(files, {&staged, 1}));
  RETURN_IF_ERROR(files.sync_directory(directory_of(snapshot.path)));
  snapshot.is_written = true;
  return {};
}

void UrgentSnapshots::erase_written(DeferredFiles& deferred) const {
  for (const Snapshot& each : snapshots_) {
    const auto found = deferred.find(each.path);
    if (each.is_written && found != deferred.end() && found->second.content == each.content)
      deferred.erase(found);
  }
}

}  // namespace millrace::storage
