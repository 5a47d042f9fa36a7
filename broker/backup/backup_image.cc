#include "broker/backup/backup_image.h"

#include "base/crc32c.h"
#include "broker/topic_traits.h"
#include "controller/metadata/apply.h"
#include "controller/metadata/codec.h"
#include "controller/metadata/snapshot.h"

namespace millrace::broker {

std::vector<std::string> BackupImage::deleted_topic_names() const {
  std::vector<std::string> names;
  for (const std::string& id : deleted_topics) {
    const controller::Topic* const topic = image->topic(TopicId(Uuid::parse(id).value_or(Uuid())));
    if (topic != nullptr && names.size() < controller::kNamedDeletedTopicsMax)
      names.push_back(topic->name);
  }
  return names;
}

Result<controller::ImagePtr> BackupImage::image_to_restore() const {
  controller::MetadataTransaction records;
  for (const auto& [id, tier] : image->tiers()) {
    if (tier.tail && std::ranges::count(deleted_topics, id.topic_id.to_string()) > 0)
      records.emplace_back(controller::TierRecord{id, tier.with_tail()});
  }
  return records.empty() ? image : controller::apply_records(*image, records);
}

BytesChain BackupImage::encode() const {
  storage::BackupContent content{
      {}, gaps, {topic_defaults.begin(), topic_defaults.end()}, deleted_topics};
  for (controller::MetadataTransaction& records : controller::records_of(*image)) {
    std::erase_if(records, [](const controller::MetadataRecord& each) {
      const auto* const record = std::get_if<controller::BackupRecord>(&each);
      return record != nullptr && std::holds_alternative<controller::Backup>(record->item);
    });
    if (!records.empty()) content.entries.emplace_back(as_text(controller::encode(records)));
  }
  return storage::encode_backup(content, name.to_string());
}

Result<BackupImage> BackupImage::decode(const SharedBytes& stored, const std::string& name) {
  const auto parsed = storage::BackupName::parse(name);
  if (!parsed) return fail(ErrorCode::kCorrupt, name + " is not the name of a backup");
  ASSIGN_OR_RETURN(storage::BackupContent content, storage::decode_backup(stored, name));
  std::vector<controller::MetadataTransaction> records;
  for (const std::string& entry : content.entries) {
    ASSIGN_OR_RETURN(records.emplace_back(), controller::decode(as_bytes(entry)));
  }
  ASSIGN_OR_RETURN(controller::ImagePtr image, controller::load_image(parsed->image_end, records));
  return BackupImage{*parsed,
                     stored.size(),
                     std::move(image),
                     std::move(content.gaps),
                     {content.topic_defaults.begin(), content.topic_defaults.end()},
                     std::move(content.deleted_topics)};
}

SettingMap retention_defaults(const Settings& settings) {
  SettingMap defaults;
  for (const char* const name : {"cleanup.policy", "retention.bytes", "retention.ms"})
    defaults[name] = settings.topic_value({}, name).text;
  return defaults;
}

std::uint32_t topics_checksum(const controller::MetadataImage& image) {
  std::uint32_t checksum = 0;
  for (const controller::Topic* topic : image.topics())
    checksum = crc32c(topic->id.uuid().bytes(), checksum);
  return checksum;
}

std::vector<const controller::Topic*> user_topics(const controller::MetadataImage& image) {
  std::vector<const controller::Topic*> topics = image.topics();
  std::erase_if(topics, [](const auto* each) { return is_internal_topic(each->name); });
  return topics;
}

kafka::ManageBackupsResponse::BackupInfo describe_backup(const storage::BackupName& name,
                                                         std::vector<std::string> deleted_topics) {
  return {name.store.to_string(), name.time.value(), std::string(name_of(name.kind)),
          std::move(deleted_topics)};
}

kafka::ManageBackupsResponse::BackupTopic describe_backup_topic(
    const controller::MetadataImage& image, const controller::Topic& topic) {
  kafka::ManageBackupsResponse::BackupTopic row{
      topic.name, static_cast<std::int32_t>(topic.partitions.size()), topic.is_backed_up(),
      image.backups().is_restoring(topic.id)};
  for (std::int32_t i = 0; i < row.partitions; ++i) {
    const controller::TierState* const tier = image.tier({topic.id, PartitionIndex(i)});
    if (tier == nullptr) continue;
    row.offsets += tier->end - tier->start;
    row.bytes += static_cast<std::int64_t>(tier->record_bytes);
  }
  return row;
}

}  // namespace millrace::broker
