#include "storage/tier/backup_codec.h"

#include <algorithm>

#include "base/crc32c.h"
#include "proto/tier.pb.h"
#include "storage/tier/part_trailer.h"

namespace millrace::storage {

namespace {

BytesChain whole_object(const std::string& content, TierEntry entry) {
  return with_trailer(BytesChain(SharedBytes::copy_of(as_bytes(content))), entry);
}

template <class Message>
Result<Message> parse_whole_object(const SharedBytes& stored, const TierEntry& entry) {
  ASSIGN_OR_RETURN(const SharedBytes content, without_trailer(stored, entry));
  Message message;
  if (content.size() > kBackupObjectBytesMax ||
      !message.ParseFromArray(content.data(), static_cast<int>(content.size())))
    return corrupt_part(entry, "it cannot be decoded");
  return message;
}

}  // namespace

BytesChain encode_backup(const BackupContent& content, const std::string& name) {
  tier::v1::Backup message;
  for (const std::string& entry : content.entries) message.add_entries(entry);
  for (const std::string& gap : content.gaps) message.add_gaps(gap);
  for (const std::string& id : content.deleted_topics) message.add_deleted_topics(id);
  for (const auto& [setting, value] : content.topic_defaults) {
    auto& added = *message.add_topic_defaults();
    added.set_name(setting);
    added.set_value(value);
  }
  return whole_object(message.SerializeAsString(), {TierPart::kBackup, name});
}

Result<BackupContent> decode_backup(const SharedBytes& stored, const std::string& name) {
  const TierEntry entry{TierPart::kBackup, name};
  ASSIGN_OR_RETURN(const auto message, parse_whole_object<tier::v1::Backup>(stored, entry));
  BackupContent content{{message.entries().begin(), message.entries().end()},
                        {message.gaps().begin(), message.gaps().end()}};
  for (const auto& each : message.topic_defaults())
    content.topic_defaults[each.name()] = each.value();
  content.deleted_topics.assign(message.deleted_topics().begin(), message.deleted_topics().end());
  return content;
}

EncodedOffsetList encode_offset_list(const std::vector<SavedGroup>& groups,
                                     const std::string& name) {
  tier::v1::OffsetList message;
  for (const SavedGroup& group : groups) {
    auto& added = *message.add_groups();
    added.set_id(group.id);
    added.set_is_share(group.is_share);
    for (const SavedOffset& from : group.offsets) {
      auto& to = *added.add_offsets();
      to.set_topic_id(std::string(as_text(from.id.topic_id.uuid().bytes())));
      to.set_partition(from.id.partition.value());
      to.set_offset(from.offset.value());
      to.set_metadata(from.metadata);
      to.set_is_copy(from.is_copy);
    }
  }
  const std::string content = message.SerializeAsString();
  return {whole_object(content, {TierPart::kOffsetList, name}), crc32c(as_bytes(content))};
}

Result<std::vector<SavedGroup>> decode_offset_list(const SharedBytes& stored,
                                                   const std::string& name) {
  const TierEntry entry{TierPart::kOffsetList, name};
  ASSIGN_OR_RETURN(const auto message, parse_whole_object<tier::v1::OffsetList>(stored, entry));
  std::vector<SavedGroup> groups;
  for (const auto& group : message.groups()) {
    groups.push_back({group.id(), group.is_share()});
    for (const auto& each : group.offsets()) {
      std::array<std::uint8_t, Uuid::kBytes> id{};
      if (each.topic_id().size() != id.size() || each.partition() < 0)
        return corrupt_part(entry, "it names an invalid partition");
      std::ranges::copy(as_bytes(each.topic_id()), id.begin());
      groups.back().offsets.push_back({{TopicId(Uuid(id)), PartitionIndex(each.partition())},
                                       Offset(each.offset()),
                                       each.metadata(),
                                       each.is_copy()});
    }
  }
  return groups;
}

}  // namespace millrace::storage
