#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <set>

#include "controller/metadata/setting_versions.h"
#include "controller/ops/mirror_promotion.h"
#include "controller/ops/refusal.h"
#include "controller/ops/topics.h"

/// The SyncMirror command.
namespace millrace::controller {
namespace {

Result<MetadataTransaction> create_copy(const Context& context, const MetadataImage& image,
                                        const SyncMirror& command, const SourceTopic& source) {
  if (source.partitions < 1)
    return fail(ErrorCode::kInvalidPartitions, "the source lists no partition");
  NewTopic topic{source.name, source.partitions, -1, {}, {}};
  topic.configs.assign(source.configs.begin(), source.configs.end());
  ItemResult created;
  ASSIGN_OR_RETURN(auto records, create_topic(context, image, topic, created));
  MirroredTopic state{command.name, source.id};
  state.partitions.assign(static_cast<std::size_t>(source.partitions),
                          {.caught_up_at = command.now});
  records.emplace_back(MirroredTopicRecord{created.id, std::move(state)});
  return records;
}

/// A promotion is cancelled, because the source was not complete when it began.
Result<MetadataTransaction> grow_copy(const Context& context, const MetadataImage& image,
                                      const Topic& topic, const SourceTopic& source,
                                      TimestampMs now) {
  ASSIGN_OR_RETURN(auto records, grow_topic(context, image, {topic.name, source.partitions, {}}));
  MirroredTopicChanges changes(image);
  MirroredTopic& state = changes.of(topic);
  if (state.state == MirrorState::kPromoting) {
    changes.cancel_promotion(state.mirror, state.attempt,
                             fmt::format("the source has added partitions to '{}'", topic.name));
  }
  state.partitions.resize(static_cast<std::size_t>(source.partitions), {.caught_up_at = now});
  std::ranges::move(changes.records(), std::back_inserter(records));
  return records;
}

Result<MetadataTransaction> sync_topic(const Context& context, const MetadataImage& image,
                                       const SyncMirror& command, const SourceTopic& source) {
  // The node may have read the source before the topic was excluded.
  const Topic* const topic = image.topic(source.name);
  const auto& excluded = image.mirror(command.name)->spec.excluded_topics;
  if (std::ranges::count(excluded, pattern_of_topic(source.name)) > 0) return MetadataTransaction();
  if (topic == nullptr) return create_copy(context, image, command, source);
  if (!topic->mirrored || topic->mirrored->mirror != command.name)
    return fail(ErrorCode::kTopicAlreadyExists, kTopicExistsHere);
  MetadataTransaction records;
  // The leaders report a recreated topic as failed.
  const TopicId& pinned = topic->mirrored->source_id;
  if (!topic->mirrored->follows_source() || (!pinned.is_zero() && pinned != source.id))
    return records;
  if (std::cmp_greater(source.partitions, topic->partitions.size())) {
    ASSIGN_OR_RETURN(records, grow_copy(context, image, *topic, source, command.now));
  }
  RETURN_IF_ERROR(check_setting_versions(image, topic->configs, source.configs));
  for (const auto& [name, given] : source.configs) {
    ASSIGN_OR_RETURN(std::string value, check_topic_setting(name, given));
    const auto own = topic->configs.find(name);
    if (own == topic->configs.end() || own->second != value)
      records.emplace_back(ConfigRecord{topic->id, name, std::move(value)});
  }
  return records;
}

/// From the first promotion on, applications run here, and the source must not change their rights.
/// Only ACLs on topics that are not writable here still follow it.
class FollowedAcls {
 public:
  FollowedAcls(const MetadataImage& image, const std::string& mirror) {
    for (const Topic* topic : image.topics()) {
      if (topic->is_read_only() && topic->mirrored->state != MirrorState::kForcing) continue;
      writable_.insert(topic->name);
      has_promoted_ = has_promoted_ || (topic->mirrored && topic->mirrored->mirror == mirror);
    }
  }

  [[nodiscard]] bool contains(const Acl& acl) const {
    if (!has_promoted_) return true;
    if (acl.resource != ResourceType::kTopic) return false;
    if (acl.pattern == PatternType::kLiteral)
      return acl.name != "*" && !writable_.contains(acl.name);
    const auto next = writable_.lower_bound(acl.name);
    return next == writable_.end() || !next->starts_with(acl.name);
  }

 private:
  std::set<std::string_view> writable_;
  bool has_promoted_ = false;
};

/// An ACL that was here before the mirror saw it is not a copy, and is never removed.
void sync_acls(const Context& context, const SyncMirror& command, std::vector<Acl> wanted,
               Plan& result) {
  const FollowedAcls followed(context.image, command.name);
  std::erase_if(wanted, [&](const Acl& acl) { return !followed.contains(acl); });
  Mirror mirror = *context.image.mirror(command.name);
  const std::set<Acl> at_source(wanted.begin(), wanted.end());
  std::set<Acl> copied;
  for (const Acl& acl : mirror.copied_acls) {
    if (!context.image.acls()->contains(acl)) continue;
    if (at_source.contains(acl) || !followed.contains(acl)) {
      copied.insert(acl);
    } else {
      result.records.emplace_back(AclRecord{acl, true});
    }
  }
  Plan created = plan(context, CreateAcls{wanted});
  for (MetadataRecord& record : created.records) {
    copied.insert(std::get<AclRecord>(record).acl);
    result.records.push_back(std::move(record));
  }
  for (std::size_t i = 0; i < created.result.items.size(); ++i) {
    ItemResult& item = created.result.items[i];
    item.name = describe(wanted[i]);
    if (item.error) result.result.items.push_back(std::move(item));
  }
  if (std::ranges::equal(copied, mirror.copied_acls)) return;
  mirror.copied_acls.assign(copied.begin(), copied.end());
  result.records.emplace_back(MirrorRecord{command.name, std::move(mirror)});
}

}  // namespace

Plan plan(const Context& context, const SyncMirror& command) {
  const Mirror* const mirror = context.image.mirror(command.name);
  if (mirror == nullptr || mirror->is_paused) {
    return refuse(ErrorCode::kNotFound,
                  fmt::format("mirror '{}' is paused or was deleted", command.name));
  }
  TopicBatch batch(context.image);
  for (const SourceTopic& source : command.topics) {
    ItemResult item;
    item.name = source.name;
    batch.add(std::move(item), sync_topic(context, batch.image(), command, source));
  }
  Plan result = batch.finish(false);
  if (command.acls && mirror->spec.copies_acls && !mirror->are_acls_paused)
    sync_acls(context, command, *command.acls, result);
  return result;
}

}  // namespace millrace::controller
