#pragma once

#include <span>
#include <vector>

#include "broker/backup/backup_image.h"
#include "controller/metadata/command.h"

namespace millrace::broker {

/// Each of these commands is small enough for one entry of the metadata log, and can be repeated.

/// The settings, quotas, users and ACLs of `backup`. What `current` has for the same name stays.
std::vector<controller::Command> commands_for_settings(const controller::MetadataImage& backup,
                                                       const controller::MetadataImage& current);

/// Divides the topics among copies of `common`. Where `settings` have another default for retention
/// than the backup had, the topics get the old one.
std::vector<controller::Command> commands_for_topics(
    const BackupImage& backup, const Settings& settings,
    std::span<const controller::Topic* const> topics, const controller::RestoreTopics& common);

/// Returns Restore::offset_lists; nothing if the backup has no offsets.
std::vector<controller::OffsetList> offset_lists_of(const controller::MetadataImage& backup);

}  // namespace millrace::broker
