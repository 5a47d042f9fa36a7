#pragma once

#include <set>
#include <span>
#include <string_view>

#include "base/random.h"
#include "controller/liveness/liveness.h"
#include "controller/liveness/serving_times.h"
#include "controller/liveness/unreadable_replicas.h"
#include "controller/metadata/apply.h"
#include "controller/metadata/command.h"

/// One function for each command: what it would change, and its answer. None changes the metadata;
/// what the controller keeps in no log, chance and who was heard of, moves on.
namespace millrace::controller {

struct Plan {
  MetadataTransaction records;
  CommandResult result;
};

struct Context {
  const MetadataImage& image;
  const Settings& settings;  // effective
  Random& random;
  Liveness& liveness;
  ServingTimes& serving;
  UnreadableReplicas& unreadable;
  MonotonicTime now;
  ProducerId producer_ids_start;  // lower ids are not given out: see Controller::become_active()
  std::span<const NodeId> voters{};
  std::span<const DirectoryId> voter_directories{};
};

/// Those that are not fenced and were heard of since this controller leads.
std::set<NodeId> serving_in(const Context& context);

Plan plan(const Context& context, const CreateTopics& command);
Plan plan(const Context& context, const DeleteTopics& command);
Plan plan(const Context& context, const CreatePartitions& command);
Plan plan(const Context& context, const AlterConfigs& command);
Plan plan(const Context& context, const FormCluster& command);
Plan plan(const Context& context, const RegisterBroker& command);
Plan plan(const Context& context, const UnfenceBroker& command);
Plan plan(const Context& context, const AllocateProducerIds& command);
Plan plan(const Context& context, const BrokerHeartbeat& command);
Plan plan(const Context& context, const ReportBrokerDeath& command);
Plan plan(const Context& context, const UnregisterBroker& command);
Plan plan(const Context& context, const UpdateFeatures& command);
Plan plan(const Context& context, const AlterPartitions& command);
Plan plan(const Context& context, const MovePartitions& command);
Plan plan(const Context& context, const ElectLeaders& command);
Plan plan(const Context& context, const ReportUnreadable& command);
Plan plan(const Context& context, const CreateAcls& command);
Plan plan(const Context& context, const DeleteAcls& command);
Plan plan(const Context& context, const AlterScramCredentials& command);
Plan plan(const Context& context, const AlterQuotas& command);
Plan plan(const Context& context, const AlterMirror& command);
Plan plan(const Context& context, const SyncMirror& command);
Plan plan(const Context& context, const ReportMirroredPartitions& command);
Plan plan(const Context& context, const CommitTiers& command);
Plan plan(const Context& context, const AlterBackups& command);
Plan plan(const Context& context, const ReportOffsetLists& command);
Plan plan(const Context& context, const RestoreTopics& command);
Plan plan(const Context& context, const AlterMaintenance& command);

/// What time alone brings about: brokers whose session is over are fenced, leaderships of leaving
/// ones move; else some go back to the replicas that they prefer. One transaction; empty when
/// nothing is due.
MetadataTransaction plan_tick(const Context& context);

/// Kafka's rules: 1 to 249 of a-z A-Z 0-9 . _ -, not "." or "..". Errors: kInvalidTopic.
Status check_topic_name(std::string_view name);

/// Errors: kInvalidConfig when the overrides do not go with each other.
Status check_topic_configs(const Context& context, const SettingMap& configs);

}  // namespace millrace::controller
