#include "broker/handlers/00_produce.h"

#include <algorithm>

#include "broker/handler_support/client_traffic.h"
#include "broker/handler_support/disconnects.h"
#include "broker/handler_support/leader_hints.h"
#include "broker/handler_support/transaction_forwarding.h"
#include "broker/partition/mirror_checks.h"
#include "broker/requests/error_map.h"
#include "broker/requests/pending_request.h"
#include "proto/kafka/records/batch_header.h"

/// Produce: checks each partition's batch against its topic, gives it to the partition's owner and
/// answers when all have their acks. With acks=0 nothing is answered; the request still counts as
/// in flight until its bytes are written, so that a client without acks cannot fill the memory.
namespace millrace::broker {

namespace {

using kafka::KafkaError;
using kafka::ProduceRequest;
using kafka::ProduceResponse;

/// Too busy to take it in: a code that every producer retries without asking for metadata.
KafkaError to_produce_error(ErrorCode code) {
  return code == ErrorCode::kLimitReached ? KafkaError::kRequestTimedOut : to_kafka(code);
}

constexpr std::int16_t kProduceWithAbortable = 11;
constexpr std::int16_t kProduceThatAdds = 12;
constexpr std::int16_t kProduceByTopicId = 13;

/// Why a topic or a batch is not taken.
struct ProduceRefusal {
  KafkaError error = KafkaError::kNone;
  std::string message{};
  std::vector<std::int32_t> record_indexes{};
};

/// One partition of the request, in request order.
struct Part {
  std::size_t topic = 0;  // index in the response
  std::size_t partition = 0;
  std::string topic_name;
  TopicPartitionId id;
  std::int64_t records = 0;
  std::uint64_t bytes = 0;
  ProducerId producer = kNoProducerId;
  Sequence sequence = kNoSequence;
  bool is_transactional = false;
  bool is_compressed = false;  // by the producer
  ConditionResult condition_result = ConditionResult::kNone;
};

class PendingProduce final : public PendingRequestFor<AppendResponse> {
 public:
  PendingProduce(Call call, std::int16_t acks) : PendingRequestFor(std::move(call)), acks_(acks) {}

  /// Counts one more response to wait for.
  void expect() { ++outstanding_; }
  [[nodiscard]] bool is_complete() const { return outstanding_ == 0; }

  void add_topic(const ProduceRequest::TopicProduceData& asked) {
    auto& answer = response_.responses.emplace_back();
    answer.name = asked.name;
    answer.topic_id = asked.topic_id;
  }
  /// Of the topic that was added last. Returns its slot.
  std::uint32_t add_partition(PartitionIndex index, Part part) {
    auto& partitions = response_.responses.back().partition_responses;
    part.topic = response_.responses.size() - 1;
    part.partition = partitions.size();
    partitions.emplace_back().index = index;
    parts_.push_back(std::move(part));
    return static_cast<std::uint32_t>(parts_.size() - 1);
  }
  void refuse(HandlerContext& context, std::size_t slot, const ProduceRefusal& refusal) {
    auto& answer = answer_of(slot);
    answer.error_code = refusal.error;
    answer.base_offset = kNoOffset;
    answer.error_message = refusal.message;
    for (const std::int32_t index : refusal.record_indexes)
      answer.record_errors.push_back({index, refusal.message, {}});
    make_gap_retriable(context, slot);
  }

  /// Takes each partition's result when it arrives: a later request of the connection may finish
  /// while this one still waits for another partition.
  bool on_response(HandlerContext& context, AppendResponse& response) override {
    CHECK(outstanding_ > 0 && response.slot < parts_.size());
    fill(response);
    make_gap_retriable(context, response.slot);
    if (--outstanding_ > 0) return false;
    finish(context);
    return true;
  }

  void finish(HandlerContext& context) {
    bool is_misdirected = false;
    bool has_stored = false;
    for (std::size_t slot = 0; slot < parts_.size(); ++slot) {
      count(context, slot);
      has_stored = has_stored || answer_of(slot).error_code == KafkaError::kNone;
      is_misdirected = is_misdirected || has_to_ask_elsewhere(context.metadata(), parts_[slot].id,
                                                              answer_of(slot).error_code);
      if (!parts_[slot].id.topic_id.is_zero()) {
        add_leader_hint(context.metadata(), call_, kProduceHints, parts_[slot].id, answer_of(slot),
                        response_.node_endpoints);
      }
    }
    if (is_misdirected && !has_stored && may_reach_new_leader(context, call_)) {
      context.close(call_, kAskElsewhere);
    } else if (acks_ != 0) {
      context.reply(call_, response_);
    } else if (const auto* failed = first_failure()) {
      // The only way to make a producer without acks look for the leader.
      context.close(
          call_, fmt::format("produce with acks=0 failed: {}", failed->error_message.value_or("")));
    } else {
      context.reply_nothing(call_);
    }
  }

 private:
  ProduceResponse::PartitionProduceResponse& answer_of(std::size_t slot) {
    return response_.responses[parts_[slot].topic].partition_responses[parts_[slot].partition];
  }

  void fill(const AppendResponse& from) {
    const std::size_t slot = from.slot;
    auto& to = answer_of(slot);
    to.log_start_offset = from.log_start;
    parts_[slot].condition_result = from.condition_result;
    if (from.error) {
      to.error_code = to_produce_error(from.error->code);
      if (to.error_code == KafkaError::kInvalidTxnState && parts_[slot].is_transactional &&
          call_.version >= kProduceWithAbortable)
        to.error_code = KafkaError::kTransactionAbortable;
      to.error_message = from.error->message;
      to.base_offset = kNoOffset;
      for (const std::int32_t index : from.invalid_records)
        to.record_errors.push_back({index, from.error->message, {}});
      return;
    }
    to.base_offset = from.base_offset;
    to.log_append_time_ms = from.append_time;
  }

  void make_gap_retriable(HandlerContext& context, std::size_t slot) {
    auto& answer = answer_of(slot);
    const Part& part = parts_[slot];
    if (part.producer == kNoProducerId) return;
    RejectedBatches& rejected = context.clients().rejected_batches(call_.id.connection);
    const KafkaError error = rejected.on_result({part.id, part.producer, part.sequence},
                                                answer.error_code, context.now().mono);
    if (std::exchange(answer.error_code, error) != error)
      answer.error_message = "an earlier batch has to be sent again first; nothing was stored";
  }

  void count(HandlerContext& context, std::size_t slot) {
    const Part& part = parts_[slot];
    if (part.id.topic_id.is_zero()) return;  // no topic of ours: names must not fill the memory
    TopicCounters& counters = context.topic_counters(part.topic_name);
    ++counters.produce_requests;
    count_produced_bytes(context, call_, part.topic_name, part.bytes, part.is_compressed);
    if (answer_of(slot).error_code == KafkaError::kNone) {
      counters.messages_in += static_cast<std::uint64_t>(part.records);
      counters.bytes_in += part.bytes;
      if (part.condition_result == ConditionResult::kMet) ++counters.conditions_met;
    } else {
      ++counters.failed_produce_requests;
      counters.bytes_rejected += part.bytes;
      if (part.condition_result == ConditionResult::kConflict) ++counters.condition_conflicts;
      if (part.condition_result == ConditionResult::kTooOld) ++counters.conditions_too_old;
    }
  }

  const ProduceResponse::PartitionProduceResponse* first_failure() const {
    for (const auto& topic : response_.responses) {
      for (const auto& partition : topic.partition_responses) {
        if (partition.error_code != KafkaError::kNone) return &partition;
      }
    }
    return nullptr;
  }

  const std::int16_t acks_;
  std::vector<Part> parts_;
  std::size_t outstanding_ = 0;
  ProduceResponse response_;
};

SharedBytes whole(const std::optional<BytesChain>& records) {
  if (!records || records->empty()) return {};
  if (records->pieces().size() == 1) return records->pieces().front();
  return SharedBytes::own(records->flatten());
}

template <class T>
using OrRefusal = std::expected<T, ProduceRefusal>;

std::unexpected<ProduceRefusal> refuse_batch(KafkaError error, std::string message) {
  return std::unexpected(ProduceRefusal{error, std::move(message)});
}

/// Decides what of one request may be appended.
class Gate {
 public:
  Gate(HandlerContext& context, const Call& call, const ProduceRequest& request)
      : context_(context),
        access_(context.access(call)),
        call_(call),
        request_(request),
        may_use_id_(request.transactional_id &&
                    access_.transactional_id(Operation::kWrite, *request.transactional_id)) {}

  /// The topic, when it exists and may be written to.
  [[nodiscard]] OrRefusal<const controller::Topic*> topic(
      const ProduceRequest::TopicProduceData& asked) const {
    if (request_.transactional_id && !may_use_id_) {
      return refuse_batch(KafkaError::kTransactionalIdAuthorizationFailed,
                          "not allowed to write with the transactional id");
    }
    const auto& image = context_.metadata().image();
    const bool is_by_id = call_.version >= kProduceByTopicId;
    const auto* const topic = is_by_id ? image.topic(asked.topic_id) : image.topic(asked.name);
    if (is_by_id && topic == nullptr)
      return refuse_batch(KafkaError::kUnknownTopicId, "no topic has this id");
    const std::string& name = topic != nullptr ? topic->name : asked.name;
    if (!access_.topic(Operation::kWrite, name))
      return refuse_batch(KafkaError::kTopicAuthorizationFailed,
                          "not allowed to write to the topic");
    if (topic == nullptr)
      return refuse_batch(KafkaError::kUnknownTopicOrPartition,
                          fmt::format("there is no topic '{}'", name));
    if (is_internal_topic(name))
      return refuse_batch(KafkaError::kInvalidTopicException,
                          fmt::format("{} is an internal topic; clients cannot write to it", name));
    if (topic->is_read_only())
      return refuse_batch(KafkaError::kPolicyViolation, read_only_error(name).message);
    return topic;
  }

  /// The append to ask the partition's owner for. Notes in `part` what is known of it.
  [[nodiscard]] OrRefusal<RecordCheckQueue::Append> append(const controller::Topic& topic,
                                                           PartitionIndex index,
                                                           const SharedBytes& records, Part& part) {
    if (index.value() < 0 || index.value() >= std::ssize(topic.partitions)) {
      return refuse_batch(KafkaError::kUnknownTopicOrPartition,
                          fmt::format("topic '{}' has no partition {}", topic.name, index.value()));
    }
    part.topic_name = topic.name;
    part.id = {topic.id, index};
    if (request_.acks < -1 || request_.acks > 1)
      return refuse_batch(KafkaError::kInvalidRequiredAcks, "acks must be -1, 0 or 1");
    const TopicTraits& traits = context_.metadata().traits(topic);
    kafka::ValidateOptions options = traits.validate;
    options.produce_version = call_.version;
    const bool fits_loop = packed_bytes_ + records.size() <= kCompressedBytesOnLoopMax;
    options.unpack_now_bytes_max = fits_loop ? records.size() * kExpansionRatioOnLoopMax : 0;
    const bool changes_codec = traits.compression && records.size() >= kafka::kBatchHeaderBytes &&
                               kafka::read_batch_header(records.view()).compression_id() !=
                                   static_cast<std::uint8_t>(traits.compression->codec);
    if (changes_codec) {
      options.every_record = true;
      // The I/O pool decompresses a batch only once to validate and rewrite it.
      if (options.unpack_now_bytes_max > kRecompressedOnLoopBytesMax ||
          !traits.compression->is_fast())
        options.unpack_now_bytes_max = 0;
    }
    AppendRequest ask;
    auto batch = traits.checks_conditions
                     ? validate_with_conditions(records, options, ask.conditions)
                     : kafka::validate_for_append(records, context_.now().wall, options);
    if (!batch || batch->header.compression_id() != 0) packed_bytes_ += part.bytes;
    if (!batch) {
      auto& [error, indexes] = batch.error();
      return std::unexpected(ProduceRefusal{to_produce_error(error.code), std::move(error.message),
                                            std::move(indexes)});
    }
    part.records = batch->header.record_count;
    part.producer = batch->header.producer_id;
    part.sequence = batch->header.base_sequence;
    part.is_transactional = batch->header.is_transactional();
    if (part.is_transactional) {
      auto claimed = claim();
      if (!claimed) return std::unexpected(std::move(claimed).error());
      ask.transaction = std::move(*claimed);
    }
    ask.id = part.id;
    ask.batch = std::move(*batch);
    ask.acks = request_.acks;
    ask.stamp_append_time = traits.stamps_append_time;
    ask.deadline =
        context_.now().mono + std::chrono::milliseconds(std::max(0, request_.timeout_ms));
    if (!changes_codec && !ask.batch.has_unchecked_records)
      return RecordCheckQueue::Append{std::move(ask), std::nullopt};
    RecordCheckJob job{ask.batch, context_.now().wall, options, traits.checks_conditions,
                       request_.acks};
    if (changes_codec)
      job.recompression = {*traits.compression, context_.limits().recompressed_bytes(),
                           context_.config().append_memory};
    return run_or_defer(std::move(ask), std::move(job));
  }

 private:
  /// Compresses a small batch at once, and leaves any other job to the I/O pool.
  [[nodiscard]] OrRefusal<RecordCheckQueue::Append> run_or_defer(AppendRequest request,
                                                                 RecordCheckJob job) {
    const std::size_t bytes = estimated_record_bytes(request.batch);
    if (request.batch.has_unchecked_records || !job.recompression ||
        !job.recompression->target.is_fast() || bytes > kRecompressedOnLoopBytesMax ||
        packed_bytes_ + bytes > kCompressedBytesOnLoopMax)
      return RecordCheckQueue::Append{std::move(request), std::move(job)};
    packed_bytes_ += bytes;
    auto batch = check_and_recompress(job, context_.zstd()).batch;
    if (!batch)
      return refuse_batch(to_produce_error(batch.error().error.code),
                          std::move(batch.error().error.message));
    request.batch = *std::move(batch);
    return RecordCheckQueue::Append{std::move(request), std::nullopt};
  }

  /// Sets `conditions`, unless the records are left to the I/O pool.
  [[nodiscard]] std::expected<kafka::ValidatedBatch, kafka::ValidationFailure>
  validate_with_conditions(const SharedBytes& records, const kafka::ValidateOptions& options,
                           std::shared_ptr<const BatchConditions>& conditions) const {
    ConditionReader reader(request_.acks);
    const kafka::RecordVisitor visitor = reader.visitor();
    auto batch = kafka::validate_for_append(records, context_.now().wall, options, &visitor);
    if (!batch || batch->has_unchecked_records) return batch;
    auto read = reader.finish();
    if (!read) return std::unexpected(std::move(read).error());
    conditions = *std::move(read);
    return batch;
  }

  [[nodiscard]] OrRefusal<TransactionClaim> claim() const {
    if (!may_use_id_) {
      return refuse_batch(KafkaError::kTransactionalIdAuthorizationFailed,
                          "a transactional batch needs its transactional id in the request");
    }
    const TransactionCoordinatorLookup place =
        find_transaction_coordinator(context_.metadata(), *request_.transactional_id);
    if (place.error == KafkaError::kCoordinatorNotAvailable)
      return refuse_batch(KafkaError::kNotEnoughReplicas,
                          "the transaction has no coordinator now; nothing was stored");
    if (place.error != KafkaError::kNone)
      return refuse_batch(KafkaError::kInvalidTxnState,
                          "no transaction has this id; nothing was stored");
    return TransactionClaim{*request_.transactional_id, place.id, place.leader,
                            call_.version >= kProduceThatAdds};
  }

  HandlerContext& context_;
  const Access access_;
  const Call& call_;
  const ProduceRequest& request_;
  const bool may_use_id_;
  std::size_t packed_bytes_ = 0;  // of the batches so far that were compressed or decompressed
};

}  // namespace

void start_produce(HandlerContext& context, Call call, ProduceRequest request) {
  const Token token = context.pending().next_token();
  const ConnectionId connection = call.id.connection;
  if (request.transactional_id) context.clients().is_transactional(connection) = true;
  auto producing = std::make_unique<PendingProduce>(std::move(call), request.acks);
  std::uint64_t batches = 0;
  for (const auto& topic : request.topic_data) batches += topic.partition_data.size();
  producing->set_charge({context.config().append_memory, batches * kAppendStateBytes});
  Gate gate(context, producing->call(), request);
  for (const auto& asked : request.topic_data) {
    producing->add_topic(asked);
    const auto topic = gate.topic(asked);
    for (const auto& partition : asked.partition_data) {
      Part part;
      const SharedBytes records = whole(partition.records);
      part.bytes = records.size();
      const auto header = kafka::parse_batch_header(records.view());
      part.is_compressed = header && header->compression_id() != 0;
      const bool follows_first_batch =
          header && context.clients().first_batch(connection).on_batch(*header, context.now().mono);
      auto append = topic ? gate.append(**topic, partition.index, records, part)
                          : std::unexpected(topic.error());
      const std::uint32_t slot = producing->add_partition(partition.index, std::move(part));
      if (!append) {
        producing->refuse(context, slot, append.error());
        continue;
      }
      AppendRequest& ask = append->ask;
      ask.reply_to = context.reply_address(token);
      ask.slot = slot;
      ask.follows_first_batch = follows_first_batch;
      producing->expect();
      if (append->check || context.record_checks().holds(connection)) {
        context.record_checks().add(connection, std::move(*append));
      } else {
        const ShardIndex owner = context.owner_of(ask.id);
        context.send_to_shard(owner, std::move(ask));
      }
    }
  }
  if (producing->is_complete()) return producing->finish(context);
  context.pending().add(token, std::move(producing));
}

}  // namespace millrace::broker
