#include "node/metadata_log/rollback_guard.h"

#include <array>

#include "controller/metadata/codec.h"
#include "storage/version_stamp.h"

namespace millrace::node {
namespace {

struct FirstRelease {
  std::int16_t level;
  std::string_view version;
};

/// The first release of each level that rollback_version() does not support, newest first.
constexpr std::array kFirstReleases{FirstRelease{6, "0.5.0"}};
static_assert(kFirstReleases.front().level == controller::kMetadataVersion);

}  // namespace

Status RollbackGuard::stamp_for_level(std::int16_t level) {
  for (const FirstRelease& release : kFirstReleases) {
    if (level >= release.level)
      return storage::raise_version_stamp(files_, log_dir_, release.version);
  }
  return {};
}

Status RollbackGuard::stamp_for_entries(std::span<const raft::Entry> entries) {
  for (const raft::Entry& entry : entries) {
    const auto* command = std::get_if<raft::Command>(&entry.body);
    if (command == nullptr) continue;
    if (const auto level = controller::version_level_set_by(command->bytes.view()))
      RETURN_IF_ERROR(stamp_for_level(*level));
  }
  return {};
}

}  // namespace millrace::node
