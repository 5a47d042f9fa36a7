#include "broker/dispatch/api_table.h"

#include <algorithm>
#include <array>

#include "broker/handlers/00_produce.h"
#include "broker/handlers/01_fetch.h"
#include "broker/handlers/02_list_offsets.h"
#include "broker/handlers/03_metadata.h"
#include "broker/handlers/08_offset_commit.h"
#include "broker/handlers/09_offset_fetch.h"
#include "broker/handlers/10000_transfer_quorum_leadership.h"
#include "broker/handlers/10001_alter_mirror.h"
#include "broker/handlers/10002_describe_mirrors.h"
#include "broker/handlers/10003_describe_client_usage.h"
#include "broker/handlers/10004_describe_zone_traffic.h"
#include "broker/handlers/10005_manage_backups.h"
#include "broker/handlers/10006_describe_node_health.h"
#include "broker/handlers/10007_manage_maintenance.h"
#include "broker/handlers/10008_describe_replica_load.h"
#include "broker/handlers/10_find_coordinator.h"
#include "broker/handlers/11_join_group.h"
#include "broker/handlers/12_heartbeat.h"
#include "broker/handlers/13_leave_group.h"
#include "broker/handlers/14_sync_group.h"
#include "broker/handlers/15_describe_groups.h"
#include "broker/handlers/16_list_groups.h"
#include "broker/handlers/17_sasl_handshake.h"
#include "broker/handlers/18_api_versions.h"
#include "broker/handlers/19_create_topics.h"
#include "broker/handlers/20_delete_topics.h"
#include "broker/handlers/21_delete_records.h"
#include "broker/handlers/22_init_producer_id.h"
#include "broker/handlers/23_offset_for_leader_epoch.h"
#include "broker/handlers/24_add_partitions_to_txn.h"
#include "broker/handlers/25_add_offsets_to_txn.h"
#include "broker/handlers/26_end_txn.h"
#include "broker/handlers/27_write_txn_markers.h"
#include "broker/handlers/28_txn_offset_commit.h"
#include "broker/handlers/29_describe_acls.h"
#include "broker/handlers/30_create_acls.h"
#include "broker/handlers/31_delete_acls.h"
#include "broker/handlers/32_describe_configs.h"
#include "broker/handlers/33_alter_configs.h"
#include "broker/handlers/34_alter_replica_log_dirs.h"
#include "broker/handlers/35_describe_log_dirs.h"
#include "broker/handlers/36_sasl_authenticate.h"
#include "broker/handlers/37_create_partitions.h"
#include "broker/handlers/42_delete_groups.h"
#include "broker/handlers/43_elect_leaders.h"
#include "broker/handlers/44_incremental_alter_configs.h"
#include "broker/handlers/45_alter_partition_reassignments.h"
#include "broker/handlers/46_list_partition_reassignments.h"
#include "broker/handlers/47_offset_delete.h"
#include "broker/handlers/48_describe_client_quotas.h"
#include "broker/handlers/49_alter_client_quotas.h"
#include "broker/handlers/50_describe_user_scram_credentials.h"
#include "broker/handlers/51_alter_user_scram_credentials.h"
#include "broker/handlers/55_describe_quorum.h"
#include "broker/handlers/57_update_features.h"
#include "broker/handlers/60_describe_cluster.h"
#include "broker/handlers/61_describe_producers.h"
#include "broker/handlers/64_unregister_broker.h"
#include "broker/handlers/65_describe_transactions.h"
#include "broker/handlers/66_list_transactions.h"
#include "broker/handlers/68_consumer_group_heartbeat.h"
#include "broker/handlers/69_consumer_group_describe.h"
#include "broker/handlers/71_get_telemetry_subscriptions.h"
#include "broker/handlers/72_push_telemetry.h"
#include "broker/handlers/74_list_config_resources.h"
#include "broker/handlers/75_describe_topic_partitions.h"
#include "broker/handlers/76_share_group_heartbeat.h"
#include "broker/handlers/77_share_group_describe.h"
#include "broker/handlers/78_share_fetch.h"
#include "broker/handlers/79_share_acknowledge.h"
#include "broker/handlers/80_add_raft_voter.h"
#include "broker/handlers/81_remove_raft_voter.h"
#include "broker/handlers/88_streams_group_heartbeat.h"
#include "broker/handlers/89_streams_group_describe.h"
#include "broker/handlers/90_describe_share_group_offsets.h"
#include "broker/handlers/91_alter_share_group_offsets.h"
#include "broker/handlers/92_delete_share_group_offsets.h"
#include "broker/handlers/94_unregister_controller.h"

namespace millrace::broker {

namespace {

using enum AuthorizedBy;
using kafka::ApiKey;

/// Decodes a request's body for its handler, and closes the connection if the body is malformed.
/// Bytes after the body are ignored, as in Kafka.
template <class Request, void (*Start)(HandlerContext&, Call, Request)>
void decode_and_start(HandlerContext& context, Call call, kafka::Reader& body) {
  auto request = Request::decode(body, call.version);
  if (!request) {
    context.close(call, fmt::format("malformed {} {}: {}", Request::kName, call.version,
                                    request.error().message));
    return;
  }
  Start(context, std::move(call), std::move(*request));
}

template <class Request, void (*Start)(HandlerContext&, Call, Request)>
constexpr ApiEntry entry(AuthorizedBy by, std::string_view note = "",
                         bool before_authentication = false) {
  return {Request::kApiKey, by, before_authentication, &decode_and_start<Request, Start>, note};
}

constexpr std::array kTable{
    entry<kafka::ProduceRequest, start_produce>(
        kTopics,
        "versions 0 to 2 are advertised, because old librdkafka looks for them before it "
        "compresses, and rejected, as in Kafka 4. A batch that is out of sequence because the one "
        "before it has just failed with a retriable error gets NOT_LEADER_OR_FOLLOWER, since "
        "librdkafka would answer OUT_OF_ORDER_SEQUENCE_NUMBER with duplicates. So does a gap in a "
        "producer's first batch for a new leader, for 5 s after the election"),
    entry<kafka::FetchRequest, start_fetch>(
        kTopics, "consumers only: nodes replicate over a port of their own"),
    entry<kafka::ListOffsetsRequest, start_list_offsets>(
        kTopics,
        "version 0, which Kafka 4 has removed, returns only the earliest and the latest offset"),
    entry<kafka::MetadataRequest, start_metadata>(kTopics),
    entry<kafka::OffsetCommitRequest, start_offset_commit>(kGroupsAndTopics),
    entry<kafka::OffsetFetchRequest, start_offset_fetch>(kGroupsAndTopics),
    entry<kafka::FindCoordinatorRequest, start_find_coordinator>(
        kCoordinatorKeys,
        "rejects the key type for the state of share groups, which only Kafka's brokers use. "
        "While a group has no coordinator, librdkafka's transactional producers get any node, "
        "and a connection on which librdkafka has given up its lookup is closed"),
    entry<kafka::JoinGroupRequest, start_join_group>(kGroups),
    entry<kafka::HeartbeatRequest, start_heartbeat>(kGroups),
    entry<kafka::LeaveGroupRequest, start_leave_group>(kGroups),
    entry<kafka::SyncGroupRequest, start_sync_group>(kGroups),
    entry<kafka::DescribeGroupsRequest, start_describe_groups>(
        kGroups, "also describes groups of KIP-848, as classic ones"),
    entry<kafka::ListGroupsRequest, start_list_groups>(kGroups),
    entry<kafka::SaslHandshakeRequest, start_sasl_handshake>(
        kNothing, "SCRAM-SHA-256, SCRAM-SHA-512, PLAIN and OAUTHBEARER", true),
    entry<kafka::ApiVersionsRequest, start_api_versions>(kNothing, "", true),
    entry<kafka::CreateTopicsRequest, start_create_topics>(kTopicsOrCluster),
    entry<kafka::DeleteTopicsRequest, start_delete_topics>(kTopicsOrCluster),
    entry<kafka::DeleteRecordsRequest, start_delete_records>(kTopics),
    entry<kafka::InitProducerIdRequest, start_init_producer_id>(kProducer),
    entry<kafka::OffsetForLeaderEpochRequest, start_offset_for_leader_epoch>(kTopics),
    entry<kafka::AddPartitionsToTxnRequest, start_add_partitions_to_txn>(
        kTransactionAndTopics, "versions 4 and 5 are used only between Kafka's brokers"),
    entry<kafka::AddOffsetsToTxnRequest, start_add_offsets_to_txn>(kTransactionAndGroup),
    entry<kafka::EndTxnRequest, start_end_txn>(kTransactionalIds),
    entry<kafka::WriteTxnMarkersRequest, start_write_txn_markers>(kCluster,
                                                                  "aborts only, for operators"),
    entry<kafka::TxnOffsetCommitRequest, start_txn_offset_commit>(kTransactionGroupAndTopics),
    entry<kafka::DescribeAclsRequest, start_describe_acls>(kCluster),
    entry<kafka::CreateAclsRequest, start_create_acls>(kCluster,
                                                       "at most 10,000 ACLs in one request"),
    entry<kafka::DeleteAclsRequest, start_delete_acls>(
        kCluster, "at most 1,000 filters in one request, which match at most 10,000 ACLs"),
    entry<kafka::DescribeConfigsRequest, start_describe_configs>(kConfigResources),
    entry<kafka::AlterConfigsRequest, start_alter_configs>(kConfigResources),
    entry<kafka::AlterReplicaLogDirsRequest, start_alter_replica_log_dirs>(
        kCluster, "a node has one log directory: nothing moves"),
    entry<kafka::DescribeLogDirsRequest, start_describe_log_dirs>(kCluster),
    entry<kafka::SaslAuthenticateRequest, start_sasl_authenticate>(
        kNothing,
        "tokens are limited to 4 KiB, those of OAUTHBEARER to 60 KiB. An invalid access token gets "
        "SASL_AUTHENTICATION_FAILED with the reason at once, without a challenge before",
        true),
    entry<kafka::CreatePartitionsRequest, start_create_partitions>(kTopics),
    entry<kafka::DeleteGroupsRequest, start_delete_groups>(kGroups),
    entry<kafka::ElectLeadersRequest, start_elect_leaders>(kCluster),
    entry<kafka::IncrementalAlterConfigsRequest, start_incremental_alter_configs>(kConfigResources),
    entry<kafka::AlterPartitionReassignmentsRequest, start_alter_partition_reassignments>(kCluster),
    entry<kafka::ListPartitionReassignmentsRequest, start_list_partition_reassignments>(kCluster),
    entry<kafka::OffsetDeleteRequest, start_offset_delete>(kGroupsAndTopics),
    entry<kafka::DescribeClientQuotasRequest, start_describe_client_quotas>(kCluster),
    entry<kafka::AlterClientQuotasRequest, start_alter_client_quotas>(
        kCluster, "at most 1,000 entities in one request; an ip is an address, not a host name"),
    entry<kafka::DescribeUserScramCredentialsRequest, start_describe_user_scram_credentials>(
        kCluster),
    entry<kafka::AlterUserScramCredentialsRequest, start_alter_user_scram_credentials>(
        kCluster, "the millrace command may change both mechanisms of a user at once"),
    entry<kafka::DescribeQuorumRequest, start_describe_quorum>(kCluster),
    entry<kafka::UpdateFeaturesRequest, start_update_features>(kCluster),
    entry<kafka::DescribeClusterRequest, start_describe_cluster>(kNothing),
    entry<kafka::DescribeProducersRequest, start_describe_producers>(kTopics),
    entry<kafka::UnregisterBrokerRequest, start_unregister_broker>(
        kCluster, "rejected while the broker is alive or holds replicas"),
    entry<kafka::DescribeTransactionsRequest, start_describe_transactions>(kTransactionAndTopics),
    entry<kafka::ListTransactionsRequest, start_list_transactions>(kTransactionalIds),
    entry<kafka::ConsumerGroupHeartbeatRequest, start_consumer_group_heartbeat>(
        kGroupsAndTopics, "needs the feature group.version"),
    entry<kafka::ConsumerGroupDescribeRequest, start_consumer_group_describe>(kGroupsAndTopics),
    entry<kafka::GetTelemetrySubscriptionsRequest, start_get_telemetry_subscriptions>(
        kNothing, "advertised from `millrace.version` 6 on, also without a subscription"),
    entry<kafka::PushTelemetryRequest, start_push_telemetry>(
        kNothing, "metrics that cannot be decoded are dropped and counted, and get no error"),
    entry<kafka::ListConfigResourcesRequest, start_list_config_resources>(kCluster),
    entry<kafka::DescribeTopicPartitionsRequest, start_describe_topic_partitions>(kTopics),
    entry<kafka::ShareGroupHeartbeatRequest, start_share_group_heartbeat>(
        kGroupsAndTopics, "needs the feature share.version"),
    entry<kafka::ShareGroupDescribeRequest, start_share_group_describe>(kGroupsAndTopics),
    entry<kafka::ShareFetchRequest, start_share_fetch>(
        kGroupsAndTopics,
        "returns as soon as it has any records, whatever MinBytes and BatchSize say"),
    entry<kafka::ShareAcknowledgeRequest, start_share_acknowledge>(kGroupsAndTopics),
    entry<kafka::AddRaftVoterRequest, start_add_raft_voter>(
        kCluster,
        "nodes find each other by id: the voter's listeners are compared with what it has "
        "registered, and not kept"),
    entry<kafka::RemoveRaftVoterRequest, start_remove_raft_voter>(kCluster),
    entry<kafka::StreamsGroupHeartbeatRequest, start_streams_group_heartbeat>(
        kGroupsAndTopics, "needs the feature streams.version"),
    entry<kafka::StreamsGroupDescribeRequest, start_streams_group_describe>(
        kGroupsAndTopics, "no topology description is stored"),
    entry<kafka::DescribeShareGroupOffsetsRequest, start_describe_share_group_offsets>(
        kGroupsAndTopics),
    entry<kafka::AlterShareGroupOffsetsRequest, start_alter_share_group_offsets>(kGroupsAndTopics),
    entry<kafka::DeleteShareGroupOffsetsRequest, start_delete_share_group_offsets>(
        kGroupsAndTopics),
    entry<kafka::UnregisterControllerRequest, start_unregister_controller>(
        kCluster, "rejected for a voter; any other node stays registered as a broker"),
    entry<kafka::TransferQuorumLeadershipRequest, start_transfer_quorum_leadership>(
        kCluster,
        "Millrace's own, advertised only to the millrace command: the quorum's leader hands over "
        "to another voter"),
    entry<kafka::AlterMirrorRequest, start_alter_mirror>(
        kCluster, "Millrace's own: creates, pauses, promotes and deletes mirrors"),
    entry<kafka::DescribeMirrorsRequest, start_describe_mirrors>(
        kCluster,
        "Millrace's own: the state of mirrors on this node, and on request the ACLs that they have "
        "copied"),
    entry<kafka::DescribeClientUsageRequest, start_describe_client_usage>(
        kCluster, "Millrace's own: what the clients of this node use, and their quotas"),
    entry<kafka::DescribeZoneTrafficRequest, start_describe_zone_traffic>(
        kCluster, "Millrace's own: the bytes that cross zones, by topic and client"),
    entry<kafka::ManageBackupsRequest, start_manage_backups>(
        kCluster, "Millrace's own: makes, lists, verifies and restores backups"),
    entry<kafka::DescribeNodeHealthRequest, start_describe_node_health>(
        kCluster, "Millrace's own: the report of this node for `cluster health`"),
    entry<kafka::ManageMaintenanceRequest, start_manage_maintenance>(
        kCluster, "Millrace's own: grants and ends the turn for maintenance"),
    entry<kafka::DescribeReplicaLoadRequest, start_describe_replica_load>(
        kCluster, "Millrace's own: the size and the traffic of this node's replicas"),
};

}  // namespace

std::span<const ApiEntry> api_table() {
  return kTable;
}

const ApiEntry* find_api(std::int16_t key) {
  const auto* const found = std::find_if(kTable.begin(), kTable.end(), [&](const ApiEntry& api) {
    return static_cast<std::int16_t>(api.key) == key;
  });
  return found == kTable.end() ? nullptr : found;
}

}  // namespace millrace::broker
