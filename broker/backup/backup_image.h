#pragma once

#include <string>
#include <vector>

#include "controller/metadata/image.h"
#include "proto/kafka/messages/manage_backups.h"
#include "storage/tier/backup_codec.h"
#include "storage/tier/object_names.h"

namespace millrace::broker {

/// The decoded object of a backup.
struct BackupImage {
  storage::BackupName name;
  std::uint64_t stored_bytes = 0;
  controller::ImagePtr image{};
  std::vector<std::string> gaps{};
  /// See retention_defaults(). The nodes' files are not part of the image.
  SettingMap topic_defaults{};
  std::vector<std::string> deleted_topics{};  // the ids of those for whose deletion it was made

  /// The first kNamedDeletedTopicsMax.
  [[nodiscard]] std::vector<std::string> deleted_topic_names() const;
  /// Returns the image in which the tiers of the deleted topics end with their tails.
  [[nodiscard]] Result<controller::ImagePtr> image_to_restore() const;

  /// Leaves out the list of the other backups.
  [[nodiscard]] BytesChain encode() const;
  static Result<BackupImage> decode(const SharedBytes& stored, const std::string& name);
};

/// The values that topics inherit for the settings that decide which records are deleted.
SettingMap retention_defaults(const Settings& settings);
/// See Backup::topics_checksum.
std::uint32_t topics_checksum(const controller::MetadataImage& image);
/// All but the internal topics, sorted by name.
std::vector<const controller::Topic*> user_topics(const controller::MetadataImage& image);

kafka::ManageBackupsResponse::BackupInfo describe_backup(const storage::BackupName& name,
                                                         std::vector<std::string> deleted_topics);
kafka::ManageBackupsResponse::BackupTopic describe_backup_topic(
    const controller::MetadataImage& image, const controller::Topic& topic);

}  // namespace millrace::broker
