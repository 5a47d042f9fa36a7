#include "controller/ops/mirror_promotion.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "controller/planted.h"

namespace millrace::controller {
namespace {

void clear_seals(MirroredTopic& state) {
  for (MirroredPartition& partition : state.partitions) {
    partition.sealed_epoch = kNoLeaderEpoch;
    partition.sealed_end = kNoOffset;
  }
}

/// A later leader may have copied more, so a seal counts only in its own leader epoch.
bool is_sealed(const Topic& topic, const MirroredTopic& state) {
  for (std::size_t i = 0; i < state.partitions.size(); ++i) {
    if (state.partitions[i].sealed_epoch != topic.partitions[i].leader_epoch) return false;
  }
  return true;
}

Result<std::vector<const Topic*>> topics_named_by(const MetadataImage& image,
                                                  const AlterMirror& command) {
  if (command.topics.empty()) return image.topics_of_mirror(command.name);
  std::vector<const Topic*> topics;
  for (const std::string& name : command.topics) {
    const Topic* const topic = image.topic(name);
    if (topic == nullptr || !topic->mirrored || topic->mirrored->mirror != command.name) {
      return fail(ErrorCode::kUnknownTopicOrPartition,
                  fmt::format("mirror '{}' has no topic '{}'", command.name, name));
    }
    topics.push_back(topic);
  }
  return topics;
}

Status check_may_promote(const Topic& topic, bool accepts_loss) {
  const MirroredTopic& state = *topic.mirrored;
  if (state.state == MirrorState::kFailed) {
    return fail(ErrorCode::kPolicyViolation,
                fmt::format("topic '{}' has failed: {}; delete it to have it copied again, or "
                            "promote it as it is with --force",
                            topic.name, state.reason));
  }
  if (accepts_loss ||
      std::ranges::none_of(state.partitions, &MirroredPartition::may_lack_tombstones))
    return {};
  return fail(
      ErrorCode::kPolicyViolation,
      fmt::format("topic '{}' was behind its source for longer than delete.retention.ms, so "
                  "it may hold keys that the source has deleted; delete it to have it "
                  "copied again, or promote it with --accept-loss",
                  topic.name));
}

void apply_report(const Topic& topic, const MirrorReport& report, MirroredTopicChanges& changes) {
  MirroredTopic& state = changes.of(topic);
  MirroredPartition& partition =
      state.partitions.at(static_cast<std::size_t>(report.id.partition.value()));
  partition.caught_up_at = std::max(partition.caught_up_at, report.caught_up_at);
  partition.may_lack_tombstones = partition.may_lack_tombstones || report.may_lack_tombstones;
  const bool is_current = report.attempt == state.attempt || planted(Bug::kOldSealCounted);
  const bool is_promoting = state.state == MirrorState::kPromoting;
  switch (report.kind) {
    case MirrorReport::Kind::kProgress:
      return;
    case MirrorReport::Kind::kSealed:
      if (!is_current || !(is_promoting || state.state == MirrorState::kForcing)) return;
      partition.sealed_epoch = report.leader_epoch;
      // A later leader cannot tell the abort markers of a forced promotion from copies.
      if (is_promoting || partition.sealed_end == kNoOffset) partition.sealed_end = report.end;
      return;
    case MirrorReport::Kind::kSourceGrew:
      if (is_current && is_promoting)
        changes.cancel_promotion(state.mirror, state.attempt, report.reason);
      return;
    case MirrorReport::Kind::kFailed:
      if (!state.follows_source()) return;
      if (is_promoting) {
        changes.cancel_promotion(state.mirror, state.attempt,
                                 fmt::format("topic '{}' has failed", topic.name));
      }
      state.state = MirrorState::kFailed;
      state.reason = report.reason;
      return;
  }
}

}  // namespace

MirroredTopic& MirroredTopicChanges::of(const Topic& topic) {
  CHECK(topic.mirrored.has_value());
  return changed_.try_emplace(topic.id, *topic.mirrored).first->second;
}

void MirroredTopicChanges::cancel_promotion(const std::string& mirror, Offset attempt,
                                            const std::string& reason) {
  for (const Topic* topic : image_.topics_of_mirror(mirror)) {
    MirroredTopic& state = of(*topic);
    if (state.state != MirrorState::kPromoting || state.attempt != attempt) continue;
    state.state = MirrorState::kCopying;
    state.reason = reason;
    clear_seals(state);
  }
}

void MirroredTopicChanges::complete_promotion(const std::string& mirror, Offset attempt) {
  std::vector<MirroredTopic*> together;
  bool are_all_sealed = true;
  for (const Topic* topic : image_.topics_of_mirror(mirror)) {
    MirroredTopic& state = of(*topic);
    if (state.attempt != attempt) continue;
    if (state.state == MirrorState::kPromoting) {
      together.push_back(&state);
      are_all_sealed = are_all_sealed && is_sealed(*topic, state);
    } else if (state.state == MirrorState::kForcing && is_sealed(*topic, state)) {
      state.state = MirrorState::kPromoted;
    }
  }
  if (!are_all_sealed) return;
  for (MirroredTopic* state : together) state->state = MirrorState::kPromoted;
}

MetadataTransaction MirroredTopicChanges::records() const {
  MetadataTransaction records;
  for (const auto& [id, state] : changed_) {
    if (state != image_.topic(id)->mirrored) records.emplace_back(MirroredTopicRecord{id, state});
  }
  return records;
}

Result<MetadataTransaction> begin_promotion(const MetadataImage& image, const Mirror& mirror,
                                            const AlterMirror& command) {
  const bool is_forced = command.action == AlterMirror::Action::kForcePromotion;
  if (mirror.is_paused && !is_forced) {
    return fail(ErrorCode::kPolicyViolation,
                fmt::format("mirror '{0}' is paused, so it cannot prove that nothing is missing; "
                            "run millrace mirror resume {0} first",
                            command.name));
  }
  ASSIGN_OR_RETURN(const auto topics, topics_named_by(image, command));
  MirroredTopicChanges changes(image);
  for (const Topic* topic : topics) {
    MirroredTopic& state = changes.of(*topic);
    if (state.state == MirrorState::kPromoted || state.state == MirrorState::kForcing) continue;
    if (!is_forced) RETURN_IF_ERROR(check_may_promote(*topic, command.accepts_loss));
    if (state.state != MirrorState::kFailed) state.reason.clear();
    state.state = is_forced ? MirrorState::kForcing : MirrorState::kPromoting;
    state.attempt = image.end_offset();
    state.accepts_loss = command.accepts_loss;
    if (!planted(Bug::kOldSealCounted)) clear_seals(state);
  }
  return changes.records();
}

Result<MetadataTransaction> cancel_promotions(const MetadataImage& image,
                                              const AlterMirror& command) {
  ASSIGN_OR_RETURN(const auto topics, topics_named_by(image, command));
  MirroredTopicChanges changes(image);
  for (const Topic* topic : topics) {
    const MirroredTopic& state = changes.of(*topic);
    if (state.state == MirrorState::kPromoting)
      changes.cancel_promotion(command.name, state.attempt, "a command has cancelled it");
  }
  return changes.records();
}

std::string pattern_of_topic(std::string_view name) {
  std::string pattern;
  for (const char each : name) pattern += each == '.' ? "\\." : std::string(1, each);
  return pattern;
}

MetadataTransaction mirror_records_for_deletion(const MetadataImage& image, const Topic& topic) {
  if (!topic.mirrored || topic.mirrored->mirror.empty()) return {};
  if (topic.is_read_only()) {
    MirroredTopicChanges changes(image);
    changes.cancel_promotion(topic.mirrored->mirror, topic.mirrored->attempt,
                             fmt::format("topic '{}' was deleted here", topic.name));
    return changes.records();
  }
  Mirror mirror = *image.mirror(topic.mirrored->mirror);
  mirror.spec.excluded_topics.push_back(pattern_of_topic(topic.name));
  return {MirrorRecord{topic.mirrored->mirror, std::move(mirror)}};
}

Plan plan(const Context& context, const ReportMirroredPartitions& command) {
  MirroredTopicChanges changes(context.image);
  std::set<std::pair<std::string, Offset>> promotions;
  for (const MirrorReport& report : command.reports) {
    const Partition* const partition = context.image.partition(report.id);
    if (partition == nullptr || partition->leader_epoch != report.leader_epoch) continue;
    const Topic& topic = *context.image.topic(report.id.topic_id);
    if (!topic.is_read_only()) continue;
    apply_report(topic, report, changes);
    if (report.kind == MirrorReport::Kind::kSealed)
      promotions.emplace(topic.mirrored->mirror, topic.mirrored->attempt);
  }
  for (const auto& [mirror, attempt] : promotions) changes.complete_promotion(mirror, attempt);
  return {changes.records(), {}};
}

}  // namespace millrace::controller
