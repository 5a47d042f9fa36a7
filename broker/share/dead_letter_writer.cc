#include "broker/share/dead_letter_writer.h"

#include <fmt/format.h>

#include "broker/limits.h"
#include "broker/share/dead_letters.h"
#include "controller/metadata/group_settings.h"

namespace millrace::broker {

namespace {

using kafka::KafkaError;

constexpr std::chrono::seconds kDeadLetterRetry{1};

}  // namespace

std::optional<std::string> why_no_dead_letters(MetadataView& metadata,
                                               const controller::Topic& topic) {
  if (!metadata.settings().topic_bool(topic.configs, controller::kDeadLetterTopicEnable))
    return fmt::format("it lacks {}=true", controller::kDeadLetterTopicEnable);
  if (metadata.traits(topic).log.compacts) return "it is compacted, and a letter may have no key";
  if (topic.is_read_only()) return "it is a mirror that is not promoted";
  return std::nullopt;
}

DeadLetterWriter::DeadLetterWriter(ShardContext& shard, ShareClient& client,
                                   const SharePartitionId& id, const ShareConfig& config,
                                   ShareState& state, std::function<void()> on_change)
    : shard_(shard),
      client_(client),
      id_(id),
      config_(config),
      state_(state),
      on_change_(std::move(on_change)) {}

DeadLetterWriter::~DeadLetterWriter() {
  if (request_) client_.cancel(*request_);
}

void DeadLetterWriter::advance() {
  const ShareWindow* const window = state_.window();
  const bool has_letters = window != nullptr && window->archiving() > 0;
  if (!has_letters || state_.id() != state_id_) {
    if (request_) client_.cancel(*std::exchange(request_, std::nullopt));
    runs_.clear();
    state_id_ = state_.id();
  }
  if (!has_letters || request_ || shard_.now.mono < retry_at_) return;
  if (runs_.empty()) {
    runs_ = window->next_dead_letters(kDeadLettersPerBatchMax);
    version_ = window->version();
  }
  // Otherwise the next leader could deliver a record that has a letter.
  if (state_.durable_version() < version_ || find_topic() == nullptr) return;
  if (config_.copies_dead_records) return read_originals(runs_.front().first);
  write(nullptr);
}

const controller::Topic* DeadLetterWriter::find_topic() {
  const auto* const topic =
      shard_.metadata.image().topic(std::string_view(config_.dead_letter_topic));
  if (topic != nullptr && topic->id == id_.partition.topic_id) {
    pause(kDeadLetterRetry, "the group reads that topic, so each letter would cause another");
  } else if (topic != nullptr) {
    const std::optional<std::string> why = why_no_dead_letters(shard_.metadata, *topic);
    if (!why) return topic;
    pause(kDeadLetterRetry, *why);
  } else if (shard_.metadata.settings().get_bool(
                 "errors.deadletterqueue.auto.create.topics.enable")) {
    create_topic();
  } else {
    pause(kDeadLetterRetry, "it does not exist");
  }
  return nullptr;
}

void DeadLetterWriter::create_topic() {
  controller::CreateTopics create;
  create.topics.emplace_back().name = config_.dead_letter_topic;
  create.topics.back().configs = {{std::string(controller::kDeadLetterTopicEnable), "true"},
                                  {"cleanup.policy", "delete"}};
  request_ = client_
                 .expect<CommandDone>([this](const CommandDone& done) {
                   request_.reset();
                   const auto& error =
                       done.result->error ? done.result->error : done.result->items.at(0).error;
                   const bool exists = !error || error->code == ErrorCode::kTopicAlreadyExists;
                   pause(kDeadLetterRetry, exists ? "" : "it cannot be created: " + error->message);
                 })
                 .token;
  shard_.output.commands.emplace_back(*request_, controller::Command{std::move(create)});
}

void DeadLetterWriter::read_originals(Offset from) {
  ShardFetchRequest request;
  request.reply_to = client_.expect<ShardFetchResponse>([this, from](const auto& response) {
    request_.reset();
    const PartitionFetchResult& fetched = response.parts.front();
    if (fetched.log_start > from) return read_originals(fetched.log_start);
    if (fetched.is_loading) return pause(kShareRetry, "");
    if (fetched.error)
      return pause(kDeadLetterRetry, "the records cannot be read: " + fetched.error->message);
    // A new leader may not know yet that the records are committed.
    if (fetched.records.empty() && fetched.high_watermark == kNoOffset)
      return pause(kShareRetry, "");
    write(fetched.records.empty() ? nullptr : &fetched.records);
  });
  request.max_bytes = kFetchResponseBytes;
  request.first_batch_bytes_max = SIZE_MAX;
  request.parts.push_back(
      {0, id_.partition, kNoLeaderEpoch, kNoLeaderEpoch, from, request.max_bytes});
  request_ = request.reply_to.token;
  shard_.output.send(shard_.index, std::move(request));
}

void DeadLetterWriter::write(const BytesChain* originals) {
  const controller::Topic* const topic = find_topic();
  if (topic == nullptr) return;
  const PartitionIndex index = id_.partition.partition;
  DeadLetterBatch batch = make_dead_letters(
      {id_.group, shard_.metadata.image().topic(id_.partition.topic_id)->name, index}, runs_,
      originals, shard_.metadata.traits(*topic).validate.max_batch_bytes, shard_.now.wall);
  const PartitionIndex to(index.value() % static_cast<std::int32_t>(topic->partitions.size()));
  request_ = client_.send<DeadLettersWritten>(
      {topic->id, to}, id_, WriteDeadLetters{std::move(batch.bytes)},
      [this, end = batch.end](const DeadLettersWritten& response) {
        request_.reset();
        on_written(response.error, end);
        on_change_();
      });
}

void DeadLetterWriter::on_written(KafkaError error, Offset end) {
  if (state_.id() != state_id_ || state_.window() == nullptr) return;
  if (error == KafkaError::kCoordinatorNotAvailable || error == KafkaError::kNotLeaderOrFollower) {
    if (!unreachable_since_) unreachable_since_ = shard_.now.mono;
    const bool is_lasting = shard_.now.mono - *unreachable_since_ >= kShareRequestTimeout;
    return pause(kShareRetry, is_lasting ? "its leader cannot be reached" : "");
  }
  unreachable_since_.reset();
  if (error != KafkaError::kNone)
    return pause(kDeadLetterRetry, fmt::format("its leader responds {}", kafka::name_of(error)));
  for (const ShareSnapshot::Run& run : std::exchange(runs_, {})) {
    if (run.first < end)
      state_.window()->on_dead_letters_written(run.first, std::min(run.end, end));
  }
  problem_.clear();
}

void DeadLetterWriter::pause(Duration time, const std::string& problem) {
  retry_at_ = shard_.now.mono + time;
  if (problem.empty() || std::exchange(problem_, problem) == problem) return;
  shard_.output.reports.emplace_back(PartitionWarning{
      shard_.metadata.image().topic(id_.partition.topic_id)->name, id_.partition.partition,
      fmt::format(
          "the share group '{}' cannot write dead letters to the topic '{}' ({}), and will stop "
          "in this partition; fix that topic, or delete the group's {}",
          id_.group, config_.dead_letter_topic, problem, controller::kDeadLetterTopic),
      problem});
}

}  // namespace millrace::broker
