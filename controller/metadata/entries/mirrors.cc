#include "controller/metadata/entries/mirrors.h"

#include "controller/metadata/entries/parts.h"
#include "proto/metadata.pb.h"

namespace millrace::controller::entries {

void fill_mirror(const MirrorRecord& from, metadata::v1::Mirror& to) {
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
  for (const Acl& acl : mirror.copied_acls) fill_acl(acl, *to.add_copied_acls());
}

Result<MetadataRecord> read_mirror(const metadata::v1::Mirror& from) {
  RETURN_IF_ERROR(check_known(from));
  if (!check_mirror_name(from.name())) return corrupt("a mirror with an invalid name");
  if (from.removed()) return MetadataRecord(MirrorRecord{from.name(), std::nullopt});
  if (from.max_bytes_per_second() < 0) return corrupt("a mirror with a negative rate");
  Mirror mirror{from.source_cluster_id(),
                {{from.topics().begin(), from.topics().end()},
                 {from.excluded_topics().begin(), from.excluded_topics().end()},
                 {from.groups().begin(), from.groups().end()},
                 from.copies_acls(),
                 from.max_bytes_per_second()},
                from.paused(),
                from.acls_paused()};
  for (const auto& each : from.copied_acls()) {
    RETURN_IF_ERROR(check_known(each));
    ASSIGN_OR_RETURN(Acl acl, read_acl(each));
    mirror.copied_acls.push_back(std::move(acl));
  }
  return MetadataRecord(MirrorRecord{from.name(), std::move(mirror)});
}

void fill_mirrored_topic(const MirroredTopicRecord& from, metadata::v1::MirroredTopic& to) {
  const MirroredTopic& state = from.state;
  to.set_topic_id(bytes_of(from.id));
  to.set_mirror(state.mirror);
  to.set_source_id(bytes_of(state.source_id));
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

Result<MetadataRecord> read_mirrored_topic(const metadata::v1::MirroredTopic& from) {
  RETURN_IF_ERROR(check_known(from));
  ASSIGN_OR_RETURN(const Uuid id, uuid_of(from.topic_id()));
  ASSIGN_OR_RETURN(const Uuid source_id, uuid_of(from.source_id()));
  ASSIGN_OR_RETURN(const MirrorState state, choice_of(from.state(), MirrorState::kCopying,
                                                      MirrorState::kFailed, "mirror state"));
  MirroredTopic topic{from.mirror(),          TopicId(source_id),  state,
                      Offset(from.attempt()), from.accepts_loss(), from.reason()};
  for (const auto& each : from.partitions()) {
    RETURN_IF_ERROR(check_known(each));
    topic.partitions.push_back({LeaderEpoch(each.sealed_epoch()), Offset(each.sealed_end()),
                                TimestampMs(each.caught_up_at()), each.may_lack_tombstones()});
  }
  return MetadataRecord(MirroredTopicRecord{TopicId(id), std::move(topic)});
}

}  // namespace millrace::controller::entries
