#include "controller/metadata/subjects/mirrors.h"

#include "controller/metadata/commands/parts.h"
#include "controller/metadata/entries/parts.h"
#include "controller/metadata/subjects/image_change.h"
#include "controller/metadata/subjects/snapshot_records.h"
#include "proto/command.pb.h"
#include "proto/metadata.pb.h"

namespace millrace::controller {
namespace {

// --- Mirrors ---

void fill_mirror(const MirrorRecord& from, metadata::v1::Record& entry) {
  auto& to = *entry.mutable_mirror();
  to.set_name(from.name);
  to.set_removed(!from.mirror);
  if (!from.mirror) return;
  const Mirror& mirror = *from.mirror;
  to.set_source_cluster_id(mirror.source_cluster_id);
  for (const auto& pattern : mirror.spec.topics) to.add_topics(pattern);
  for (const auto& pattern : mirror.spec.excluded_topics) to.add_excluded_topics(pattern);
  for (const auto& pattern : mirror.spec.groups) to.add_groups(pattern);
  to.set_copies_acls(mirror.spec.copies_acls);
  to.set_max_bytes_per_second(mirror.spec.max_bytes_per_second);
  to.set_paused(mirror.is_paused);
  to.set_acls_paused(mirror.are_acls_paused);
  for (const Acl& acl : mirror.copied_acls) entries::fill_acl(acl, *to.add_copied_acls());
}

Result<MirrorRecord> read_mirror(const metadata::v1::Record& entry) {
  const auto& from = entry.mirror();
  RETURN_IF_ERROR(entries::check_known(from));
  if (!check_mirror_name(from.name())) return entries::corrupt("a mirror with an invalid name");
  if (from.removed()) return MirrorRecord{from.name(), std::nullopt};
  if (from.max_bytes_per_second() < 0) return entries::corrupt("a mirror with a negative rate");
  Mirror mirror{from.source_cluster_id(),
                {{from.topics().begin(), from.topics().end()},
                 {from.excluded_topics().begin(), from.excluded_topics().end()},
                 {from.groups().begin(), from.groups().end()},
                 from.copies_acls(),
                 from.max_bytes_per_second()},
                from.paused(),
                from.acls_paused()};
  for (const auto& each : from.copied_acls()) {
    RETURN_IF_ERROR(entries::check_known(each));
    ASSIGN_OR_RETURN(Acl acl, entries::read_acl(each));
    mirror.copied_acls.push_back(std::move(acl));
  }
  return MirrorRecord{from.name(), std::move(mirror)};
}

std::uint64_t hash_of_mirror(std::string_view name, const Mirror& mirror) {
  ItemHash hash(ItemKind::kMirror);
  hash.add(name).add(std::string_view(mirror.source_cluster_id));
  const MirrorSpec& spec = mirror.spec;
  for (const auto* patterns : {&spec.topics, &spec.excluded_topics, &spec.groups}) {
    hash.add(static_cast<std::uint32_t>(patterns->size()));
    for (const std::string_view pattern : *patterns) hash.add(pattern);
  }
  hash.add(spec.max_bytes_per_second);
  for (const bool flag : {spec.copies_acls, mirror.is_paused, mirror.are_acls_paused})
    hash.add(static_cast<std::uint8_t>(flag));
  for (const Acl& acl : mirror.copied_acls) hash.add(hash_of_acl(acl));
  return hash.value();
}

Status apply_mirror(const MirrorRecord& record, ImageChange& change) {
  if (!change.set_item(change.subject<MirrorsImage>().mirrors, record.name, record.mirror,
                       hash_of_mirror))
    return misfit("a deleted mirror does not exist");
  return {};
}

std::uint64_t hash_of_mirrors(const MetadataImage& image) {
  return hash_of_items(*image.mirrors(), hash_of_mirror);
}

void snapshot_mirrors(const MetadataImage& image, SnapshotRecords& out) {
  for (const auto& [name, mirror] : *image.mirrors()) out.add(MirrorRecord{name, mirror});
}

// --- Mirrored topics ---

void fill_mirrored_topic(const MirroredTopicRecord& from, metadata::v1::Record& entry) {
  auto& to = *entry.mutable_mirrored_topic();
  const MirroredTopic& state = from.state;
  to.set_topic_id(entries::bytes_of(from.id));
  to.set_mirror(state.mirror);
  to.set_source_id(entries::bytes_of(state.source_id));
  to.set_state(static_cast<std::uint32_t>(state.state));
  to.set_attempt(state.attempt.value());
  to.set_accepts_loss(state.accepts_loss);
  to.set_reason(state.reason);
  for (const MirroredPartition& partition : state.partitions) {
    auto& added = *to.add_partitions();
    added.set_sealed_epoch(partition.sealed_epoch.value());
    added.set_sealed_end(partition.sealed_end.value());
    added.set_caught_up_at(partition.caught_up_at.value());
    added.set_may_lack_tombstones(partition.may_lack_tombstones);
  }
}

Result<MirroredTopicRecord> read_mirrored_topic(const metadata::v1::Record& entry) {
  const auto& from = entry.mirrored_topic();
  RETURN_IF_ERROR(entries::check_known(from));
  ASSIGN_OR_RETURN(const Uuid id, entries::uuid_of(from.topic_id()));
  ASSIGN_OR_RETURN(const Uuid source_id, entries::uuid_of(from.source_id()));
  ASSIGN_OR_RETURN(const MirrorState state,
                   entries::choice_of(from.state(), MirrorState::kCopying, MirrorState::kFailed,
                                      "mirror state"));
  MirroredTopic topic{from.mirror(),          TopicId(source_id),  state,
                      Offset(from.attempt()), from.accepts_loss(), from.reason()};
  for (const auto& each : from.partitions()) {
    RETURN_IF_ERROR(entries::check_known(each));
    topic.partitions.push_back({LeaderEpoch(each.sealed_epoch()), Offset(each.sealed_end()),
                                TimestampMs(each.caught_up_at()), each.may_lack_tombstones()});
  }
  return MirroredTopicRecord{TopicId(id), std::move(topic)};
}

std::uint64_t hash_of_mirrored_topic(const Topic& topic) {
  if (!topic.mirrored) return 0;
  const MirroredTopic& state = *topic.mirrored;
  ItemHash hash(ItemKind::kMirroredTopic);
  hash.add(topic.id.uuid()).add(std::string_view(state.mirror)).add(state.source_id.uuid());
  hash.add(static_cast<std::uint8_t>(state.state)).add(state.attempt.value());
  hash.add(static_cast<std::uint8_t>(state.accepts_loss)).add(std::string_view(state.reason));
  for (const MirroredPartition& partition : state.partitions) {
    hash.add(partition.sealed_epoch.value()).add(partition.sealed_end.value());
    hash.add(partition.caught_up_at.value());
    hash.add(static_cast<std::uint8_t>(partition.may_lack_tombstones));
  }
  return hash.value();
}

Status apply_mirrored_topic(const MirroredTopicRecord& record, ImageChange& change) {
  Topic* const topic = change.topic_to_change(record.id);
  if (topic == nullptr || topic->partitions.size() < record.state.partitions.size() ||
      (record.state.is_read_only() && topic->partitions.size() != record.state.partitions.size()))
    return misfit("the mirror state of topic id " + record.id.to_string());
  const std::uint64_t before = hash_of_mirrored_topic(*topic);
  topic->mirrored = record.state;
  change.replace_hash(before, hash_of_mirrored_topic(*topic));
  return {};
}

void snapshot_mirrored_topic(const Topic& topic, SnapshotRecords& out) {
  if (topic.mirrored) out.add(MirroredTopicRecord{topic.id, *topic.mirrored});
}

// --- Commands ---

Result<SourceTopic> read_source_topic(const command::v1::SourceTopic& from) {
  ASSIGN_OR_RETURN(const Uuid id, commands::uuid_of(from.id()));
  SourceTopic topic{from.name(), TopicId(id), from.partitions()};
  for (const auto& config : from.configs()) topic.configs[config.name()] = config.value();
  return topic;
}

Result<MirrorReport> read_mirror_report(const command::v1::MirrorReport& from) {
  ASSIGN_OR_RETURN(const Uuid topic, commands::uuid_of(from.topic_id()));
  ASSIGN_OR_RETURN(const auto kind, commands::choice_of(from.kind(), MirrorReport::Kind::kProgress,
                                                        MirrorReport::Kind::kFailed));
  return MirrorReport{{TopicId(topic), PartitionIndex(from.partition())},
                      LeaderEpoch(from.leader_epoch()),
                      kind,
                      Offset(from.attempt()),
                      Offset(from.end()),
                      TimestampMs(from.caught_up_at()),
                      from.may_lack_tombstones(),
                      from.reason()};
}

void fill_alter_mirror(const AlterMirror& from, command::v1::Request& to) {
  auto& body = *to.mutable_alter_mirror();
  body.set_name(from.name);
  body.set_action(static_cast<std::uint32_t>(from.action));
  body.set_source_cluster_id(from.source_cluster_id);
  for (const auto& pattern : from.spec.topics) body.add_topic_patterns(pattern);
  for (const auto& pattern : from.spec.excluded_topics) body.add_excluded_topic_patterns(pattern);
  for (const auto& pattern : from.spec.groups) body.add_group_patterns(pattern);
  body.set_copies_acls(from.spec.copies_acls);
  body.set_max_bytes_per_second(from.spec.max_bytes_per_second);
  for (const auto& topic : from.topics) body.add_topics(topic);
  body.set_accepts_loss(from.accepts_loss);
}

Result<AlterMirror> read_alter_mirror(const command::v1::Request& request) {
  const auto& from = request.alter_mirror();
  ASSIGN_OR_RETURN(const auto action,
                   commands::choice_of(from.action(), AlterMirror::Action::kCreate,
                                       AlterMirror::Action::kDelete));
  const auto texts = [](const auto& field) {
    return std::vector<std::string>(field.begin(), field.end());
  };
  return AlterMirror{
      from.name(),
      action,
      from.source_cluster_id(),
      {texts(from.topic_patterns()), texts(from.excluded_topic_patterns()),
       texts(from.group_patterns()), from.copies_acls(), from.max_bytes_per_second()},
      texts(from.topics()),
      from.accepts_loss()};
}

void fill_sync_mirror(const SyncMirror& from, command::v1::Request& to) {
  auto& body = *to.mutable_sync_mirror();
  body.set_name(from.name);
  body.set_now(from.now.value());
  for (const SourceTopic& topic : from.topics) {
    auto& added = *body.add_topics();
    added.set_name(topic.name);
    added.set_id(commands::bytes_of(topic.id));
    added.set_partitions(topic.partitions);
    for (const auto& [name, value] : topic.configs)
      commands::fill_setting(name, value, *added.add_configs());
  }
  body.set_syncs_acls(from.acls.has_value());
  if (!from.acls) return;
  for (const Acl& acl : *from.acls) commands::fill_acl(acl, *body.add_acls());
}

Result<SyncMirror> read_sync_mirror(const command::v1::Request& request) {
  const auto& from = request.sync_mirror();
  SyncMirror command{from.name(), TimestampMs(from.now()), {}};
  RETURN_IF_ERROR(commands::read_each(from.topics(), command.topics, read_source_topic));
  if (from.syncs_acls())
    RETURN_IF_ERROR(commands::read_each(from.acls(), command.acls.emplace(), commands::read_acl));
  return command;
}

void fill_report_mirrored_partitions(const ReportMirroredPartitions& from,
                                     command::v1::Request& to) {
  auto& body = *to.mutable_report_mirrored_partitions();
  for (const MirrorReport& report : from.reports) {
    auto& added = *body.add_reports();
    added.set_topic_id(commands::bytes_of(report.id.topic_id));
    added.set_partition(report.id.partition.value());
    added.set_leader_epoch(report.leader_epoch.value());
    added.set_kind(static_cast<std::uint32_t>(report.kind));
    added.set_attempt(report.attempt.value());
    added.set_end(report.end.value());
    added.set_caught_up_at(report.caught_up_at.value());
    added.set_may_lack_tombstones(report.may_lack_tombstones);
    added.set_reason(report.reason);
  }
}

Result<ReportMirroredPartitions> read_report_mirrored_partitions(
    const command::v1::Request& request) {
  ReportMirroredPartitions command;
  RETURN_IF_ERROR(commands::read_each(request.report_mirrored_partitions().reports(),
                                      command.reports, read_mirror_report));
  return command;
}

}  // namespace

constinit const RecordKind<MirrorRecord> MirrorRecord::kKind{
    .field = metadata::v1::Record::kMirror,
    .version = since_version<kMirrorsVersion>,
    .encode = fill_mirror,
    .decode = read_mirror,
    .apply = apply_mirror,
    .hash = hash_of_mirrors,
    .snapshot = snapshot_mirrors,
};

constinit const RecordKind<MirroredTopicRecord, Topic> MirroredTopicRecord::kKind{
    .field = metadata::v1::Record::kMirroredTopic,
    .version = since_version<kMirrorsVersion>,
    .encode = fill_mirrored_topic,
    .decode = read_mirrored_topic,
    .apply = apply_mirrored_topic,
    .hash = hash_of_mirrored_topic,
    .snapshot = snapshot_mirrored_topic,
};

constinit const CommandKind<AlterMirror> AlterMirror::kKind{
    .field = command::v1::Request::kAlterMirror,
    .is_admin_command = true,
    .version = since_version<kMirrorsVersion>,
    .encode = fill_alter_mirror,
    .decode = read_alter_mirror,
};

constinit const CommandKind<SyncMirror> SyncMirror::kKind{
    .field = command::v1::Request::kSyncMirror,
    .is_admin_command = false,
    .version = since_version<kMirrorsVersion>,
    .encode = fill_sync_mirror,
    .decode = read_sync_mirror,
};

constinit const CommandKind<ReportMirroredPartitions> ReportMirroredPartitions::kKind{
    .field = command::v1::Request::kReportMirroredPartitions,
    .is_admin_command = false,
    .version = since_version<kMirrorsVersion>,
    .encode = fill_report_mirrored_partitions,
    .decode = read_report_mirrored_partitions,
};

}  // namespace millrace::controller
