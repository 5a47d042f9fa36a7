#include "broker/handlers/28_txn_offset_commit.h"

#include "base/utf8.h"
#include "broker/handler_support/lookup.h"
#include "broker/handler_support/pending_offset_commit.h"
#include "broker/handler_support/transaction_forwarding.h"

namespace millrace::broker {

using kafka::KafkaError;

namespace {

constexpr std::int16_t kTxnCommitWithLoading = 2;
constexpr std::int16_t kTxnCommitWithAbortable = 4;
constexpr std::int16_t kTxnCommitThatAdds = 5;
constexpr std::int16_t kTxnCommitByTopicId = 6;

KafkaError map_txn_commit_error(KafkaError error, std::int16_t version) {
  if (error == KafkaError::kCoordinatorLoadInProgress && version < kTxnCommitWithLoading)
    return KafkaError::kCoordinatorNotAvailable;
  if (error == KafkaError::kInvalidTxnState && version >= kTxnCommitWithAbortable)
    return KafkaError::kTransactionAbortable;
  if (error == KafkaError::kStaleMemberEpoch && version < kTxnCommitByTopicId)
    return KafkaError::kIllegalGeneration;
  return error;
}

}  // namespace

void start_txn_offset_commit(HandlerContext& context, Call call,
                             kafka::TxnOffsetCommitRequest request) {
  context.clients().is_transactional(call.id.connection) = true;
  const Access access = context.access(call);
  GroupCoordinatorLookup place{KafkaError::kTransactionalIdAuthorizationFailed, {}};
  if (access.transactional_id(Operation::kWrite, request.transactional_id))
    place = find_group_coordinator(context, call, Operation::kRead, request.group_id);
  const bool is_denied = place.error == KafkaError::kTransactionalIdAuthorizationFailed ||
                         place.error == KafkaError::kGroupAuthorizationFailed;
  const TransactionCoordinatorLookup coordinator =
      find_transaction_coordinator(context.metadata(), request.transactional_id);
  if (place.error == KafkaError::kNone) place.error = coordinator.error;
  const bool is_producer =
      request.producer_id >= ProducerId(0) && request.producer_epoch >= ProducerEpoch(0);
  if (place.error == KafkaError::kNone && !is_producer)
    place.error = KafkaError::kInvalidProducerIdMapping;
  CommitOffsets commit{
      request.group_id,
      request.generation_id_or_member_epoch,
      request.member_id,
      request.group_instance_id,
      {},
      TransactionalWrite{{request.producer_id, request.producer_epoch},
                         {request.transactional_id, coordinator.id, coordinator.leader,
                          call.version >= kTxnCommitThatAdds}}};
  auto committing = std::make_unique<PendingOffsetCommit<kafka::TxnOffsetCommitResponse>>(
      call, map_txn_commit_error);
  for (const auto& asked : request.topics) {
    auto& topic = committing->response.topics.emplace_back();
    topic.name = asked.name;
    topic.topic_id = asked.topic_id;
    KafkaError error = is_denied ? place.error : KafkaError::kNone;
    std::string name = asked.name;
    if (!is_denied && call.version >= kTxnCommitByTopicId) {
      const controller::Topic* const known = context.metadata().image().topic(asked.topic_id);
      if (known == nullptr) error = KafkaError::kUnknownTopicId;
      if (known != nullptr) name = known->name;
    }
    for (const auto& partition : asked.partitions) {
      const Lookup found =
          error != KafkaError::kNone
              ? Lookup{error, nullptr, {}}
              : find_partition(context, access, Operation::kRead, name, partition.partition_index);
      topic.partitions.push_back({partition.partition_index, found.error, {}});
      if (found.error != KafkaError::kNone) continue;
      committing->expect_last();
      commit.offsets.push_back(
          {{name, partition.partition_index},
           {partition.committed_offset, partition.committed_leader_epoch,
            as_utf8(partition.committed_metadata.value_or("")), kNoTimestamp, found.id.topic_id}});
    }
  }
  commit_offsets(context, place, std::move(commit), std::move(committing));
}

}  // namespace millrace::broker
