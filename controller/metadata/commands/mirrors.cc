#include "controller/metadata/commands/bodies.h"
#include "controller/metadata/commands/parts.h"
#include "proto/command.pb.h"

namespace millrace::controller::commands {
namespace {

Result<SourceTopic> read_source_topic(const pb::SourceTopic& from) {
  ASSIGN_OR_RETURN(const Uuid id, uuid_of(from.id()));
  SourceTopic topic{from.name(), TopicId(id), from.partitions()};
  for (const auto& config : from.configs()) topic.configs[config.name()] = config.value();
  return topic;
}

Result<MirrorReport> read_mirror_report(const pb::MirrorReport& from) {
  ASSIGN_OR_RETURN(const Uuid topic, uuid_of(from.topic_id()));
  ASSIGN_OR_RETURN(const auto kind, choice_of(from.kind(), MirrorReport::Kind::kProgress,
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

}  // namespace

void fill(const AlterMirror& from, pb::Request& to) {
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

Result<AlterMirror> read_alter_mirror(const pb::Request& request) {
  const auto& from = request.alter_mirror();
  ASSIGN_OR_RETURN(const auto action, choice_of(from.action(), AlterMirror::Action::kCreate,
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

void fill(const SyncMirror& from, pb::Request& to) {
  auto& body = *to.mutable_sync_mirror();
  body.set_name(from.name);
  body.set_now(from.now.value());
  for (const SourceTopic& topic : from.topics) {
    auto& added = *body.add_topics();
    added.set_name(topic.name);
    added.set_id(bytes_of(topic.id));
    added.set_partitions(topic.partitions);
    for (const auto& [name, value] : topic.configs) fill_setting(name, value, *added.add_configs());
  }
  body.set_syncs_acls(from.acls.has_value());
  if (!from.acls) return;
  for (const Acl& acl : *from.acls) fill_acl(acl, *body.add_acls());
}

Result<SyncMirror> read_sync_mirror(const pb::Request& request) {
  const auto& from = request.sync_mirror();
  SyncMirror command{from.name(), TimestampMs(from.now()), {}};
  RETURN_IF_ERROR(read_each(from.topics(), command.topics, read_source_topic));
  if (from.syncs_acls()) RETURN_IF_ERROR(read_each(from.acls(), command.acls.emplace(), read_acl));
  return command;
}

void fill(const ReportMirroredPartitions& from, pb::Request& to) {
  auto& body = *to.mutable_report_mirrored_partitions();
  for (const MirrorReport& report : from.reports) {
    auto& added = *body.add_reports();
    added.set_topic_id(bytes_of(report.id.topic_id));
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

Result<ReportMirroredPartitions> read_report_mirrored_partitions(const pb::Request& request) {
  ReportMirroredPartitions command;
  RETURN_IF_ERROR(read_each(request.report_mirrored_partitions().reports(), command.reports,
                            read_mirror_report));
  return command;
}

}  // namespace millrace::controller::commands
