#include "controller/metadata/entries/tiers.h"

#include "controller/metadata/commands/bodies.h"
#include "controller/metadata/commands/parts.h"
#include "proto/command.pb.h"

namespace millrace::controller::commands {

void fill(const CommitTiers& from, pb::Request& to) {
  auto& body = *to.mutable_commit_tiers();
  body.set_broker(from.broker.value());
  body.set_store(bytes_of(from.store));
  for (const TierCommit& commit : from.commits) {
    auto& added = *body.add_commits();
    added.set_topic_id(bytes_of(commit.record.id.topic_id));
    added.set_partition(commit.record.id.partition.value());
    if (commit.record.state) entries::fill_tier_state(*commit.record.state, *added.mutable_state());
    added.set_leader_epoch(commit.leader_epoch.value());
    added.set_replaced_version(commit.replaced_version.value());
    added.set_oldest_round(commit.oldest_round);
  }
}

Result<CommitTiers> read_commit_tiers(const pb::Request& request) {
  const auto& from = request.commit_tiers();
  ASSIGN_OR_RETURN(const Uuid store, uuid_of(from.store()));
  CommitTiers command{NodeId(from.broker()), store, {}};
  for (const pb::TierCommit& each : from.commits()) {
    ASSIGN_OR_RETURN(const Uuid topic, uuid_of(each.topic_id()));
    TierRecord record{{TopicId(topic), PartitionIndex(each.partition())}, std::nullopt};
    if (each.has_state()) record.state = entries::read_tier_state(each.state());
    command.commits.push_back({std::move(record), LeaderEpoch(each.leader_epoch()),
                               Offset(each.replaced_version()), each.oldest_round()});
  }
  return command;
}

}  // namespace millrace::controller::commands
