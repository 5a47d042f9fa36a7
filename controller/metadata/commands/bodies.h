#pragma once

#include "base/result.h"
#include "controller/metadata/command.h"

/// The bodies of requests and results, both ways: a pair for each kind, except those of subjects/.
/// Version, unknown fields and size are judged before, in command_codec.cc.
namespace millrace::command::v1 {
class Request;
class Result;
}  // namespace millrace::command::v1

namespace millrace::controller::commands {

namespace pb = millrace::command::v1;

/// fill: makes the value the body of `to`. read_*: what `request` has as that body.
/// Requires: the request has that body. Errors: kMalformed.

// topics.cc
void fill(const CreateTopics& from, pb::Request& to);
Result<CreateTopics> read_create_topics(const pb::Request& request);
void fill(const DeleteTopics& from, pb::Request& to);
Result<DeleteTopics> read_delete_topics(const pb::Request& request);
void fill(const CreatePartitions& from, pb::Request& to);
Result<CreatePartitions> read_create_partitions(const pb::Request& request);

// cluster.cc
void fill(const FormCluster& from, pb::Request& to);
Result<FormCluster> read_form_cluster(const pb::Request& request);
void fill(const AlterConfigs& from, pb::Request& to);
Result<AlterConfigs> read_alter_configs(const pb::Request& request);
void fill(const UpdateFeatures& from, pb::Request& to);
Result<UpdateFeatures> read_update_features(const pb::Request& request);

// brokers.cc
void fill(const RegisterBroker& from, pb::Request& to);
Result<RegisterBroker> read_register_broker(const pb::Request& request);
void fill(const UnfenceBroker& from, pb::Request& to);
Result<UnfenceBroker> read_unfence_broker(const pb::Request& request);
void fill(const BrokerHeartbeat& from, pb::Request& to);
Result<BrokerHeartbeat> read_broker_heartbeat(const pb::Request& request);
void fill(const ReportBrokerDeath& from, pb::Request& to);
Result<ReportBrokerDeath> read_report_broker_death(const pb::Request& request);
void fill(const UnregisterBroker& from, pb::Request& to);
Result<UnregisterBroker> read_unregister_broker(const pb::Request& request);
void fill(const AllocateProducerIds& from, pb::Request& to);
Result<AllocateProducerIds> read_allocate_producer_ids(const pb::Request& request);

void fill(const ReportUnreadable& from, pb::Request& to);
Result<ReportUnreadable> read_report_unreadable(const pb::Request& request);

// isr.cc
void fill(const AlterPartitions& from, pb::Request& to);
Result<AlterPartitions> read_alter_partitions(const pb::Request& request);

// moves.cc
void fill(const MovePartitions& from, pb::Request& to);
Result<MovePartitions> read_move_partitions(const pb::Request& request);
void fill(const ElectLeaders& from, pb::Request& to);
Result<ElectLeaders> read_elect_leaders(const pb::Request& request);

// quorum.cc
void fill(const DescribeQuorum& from, pb::Request& to);
Result<DescribeQuorum> read_describe_quorum(const pb::Request& request);
void fill(const AddVoter& from, pb::Request& to);
Result<AddVoter> read_add_voter(const pb::Request& request);
void fill(const RemoveVoter& from, pb::Request& to);
Result<RemoveVoter> read_remove_voter(const pb::Request& request);
void fill(const TransferLeadership& from, pb::Request& to);
Result<TransferLeadership> read_transfer_leadership(const pb::Request& request);

// result.cc
void fill(const CommandResult& from, pb::Result& to);
Result<CommandResult> read_result(const pb::Result& from);

}  // namespace millrace::controller::commands
