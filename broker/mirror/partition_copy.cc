#include "broker/mirror/partition_copy.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/mirror/source_client.h"
#include "broker/mirror/source_groups.h"
#include "broker/planted.h"

namespace millrace::broker {

using controller::MirrorState;

namespace {

const controller::MirroredPartition& recorded_state(const controller::Topic& topic,
                                                    PartitionIndex index) {
  CHECK(topic.mirrored.has_value());
  return topic.mirrored->partitions.at(static_cast<std::size_t>(index.value()));
}

}  // namespace

PartitionCopy::PartitionCopy(MirrorContext& context, const controller::Topic& topic,
                             PartitionIndex index, std::function<void(const Copied&)> on_appended)
    : context_(context),
      topic_(topic.name),
      id_{topic.id, index},
      epoch_(context.image().partition(id_)->leader_epoch),
      on_appended_(std::move(on_appended)),
      log_(context, id_, epoch_),
      progress_(recorded_state(topic, index).caught_up_at) {}

void PartitionCopy::on_metadata(const controller::Topic& topic, bool is_paused) {
  recorded_ = recorded_state(topic, id_.partition);
  const controller::MirroredTopic& mirrored = *topic.mirrored;
  source_id_ = mirrored.source_id;
  accepts_loss_ = mirrored.accepts_loss;
  partition_count_ = topic.partitions.size();
  may_lack_tombstones_ = may_lack_tombstones_ || recorded_.may_lack_tombstones;
  if (mirrored.state == state_ && mirrored.attempt == attempt_ && is_paused == is_paused_) return;
  if (mirrored.state != state_ || mirrored.attempt != attempt_) promotion_ = {};
  state_ = mirrored.state;
  attempt_ = mirrored.attempt;
  is_paused_ = is_paused;
  if (!mirrored.follows_source()) failure_.clear();
  clear_problem();
  withheld_since_.reset();
  if (state_ == MirrorState::kForcing) is_source_end_outdated_ = true;
  retry_at_ = next_end_check_ = next_report_ = {};
  start_over();
}

/// Forgets what is known of the source's leader, and the request in flight.
void PartitionCopy::start_over() {
  route_.reset();
  is_compared_ = false;
  bound_needed_ = Need::kNothing;
  skip_to_ = Offset(0);
  is_starved_ = waits_for_space_ = false;
  ticket_ = 0;
}

void PartitionCopy::on_tick() {
  if (state_ == MirrorState::kPromoted || state_ == MirrorState::kFailed) return;
  if (!log_.is_open() && context_.now() >= retry_at_) {
    if (log_.read_error()) on_error("the last batch cannot be read: " + log_.read_error()->message);
    log_.maybe_open();
  }
  log_.maybe_release_stuck_bytes();
  maybe_distrust_source();
  if (failure_.empty()) log_.advance_start(progress_.source_start());
  if (state_ == MirrorState::kForcing) promotion_.force(log_);
}

/// A partition may wait long for its turn to fetch, and the source may recreate the topic
/// meanwhile. A fetch by name would not notice that.
void PartitionCopy::maybe_distrust_source() {
  if (!route_ || ticket_ != 0 || context_.now() - requested_at_ < kUnwatchedSourceTime) return;
  if (route_->topic_id.is_zero()) is_compared_ = false;
  route_.reset();
}

// --- Requests ---

bool PartitionCopy::is_stopped() const {
  return is_paused_ || !failure_.empty() || state_ == MirrorState::kForcing ||
         state_ == MirrorState::kFailed;
}

PartitionCopy::Need PartitionCopy::need() const {
  if (is_stopped() || ticket_ != 0 || context_.now() < retry_at_) return Need::kNothing;
  const bool is_end_due = context_.now() >= next_end_check_;
  // A consumer cannot fence the source, so the leader keeps watching it for writes.
  if (state_ == MirrorState::kPromoted || promotion_.sealed_end()) {
    if (!is_end_due) return Need::kNothing;
    return route_ ? Need::kLogEnd : Need::kMetadata;
  }
  if (!log_.is_open()) return Need::kNothing;
  if (!route_) return Need::kMetadata;
  if (bound_needed_ != Need::kNothing) return bound_needed_;
  if (state_ == MirrorState::kPromoting && is_compared_ && is_end_due) return Need::kLogEnd;
  return log_.has_room() ? Need::kFetch : Need::kNothing;
}

Offset PartitionCopy::fetch_offset() const {
  if (!is_compared_ && log_.last_batch()) return log_.last_batch()->last_offset();
  return std::max(log_.end(), skip_to_);
}

std::uint64_t PartitionCopy::begin_request(std::chrono::milliseconds wait) {
  requested_wait_ = wait;
  requested_at_ = context_.now();
  return ticket_ = ++context_.last_ticket;
}

bool PartitionCopy::end_request(std::uint64_t ticket) {
  if (ticket != ticket_) return false;
  ticket_ = 0;
  return true;
}

// --- Errors ---

std::string PartitionCopy::name() const {
  return fmt::format("{}-{}", topic_, id_.partition.value());
}

void PartitionCopy::on_error(std::string problem) {
  if (problem_.empty()) log_problem_at_ = context_.now() + kCopyProblemLogDelay;
  problem_ = std::move(problem);
  retry_at_ = context_.now() + retry_backoff_.next();
  start_over();
}

/// Without a topic id, the log start offset may be that of a recreated topic.
void PartitionCopy::wait_for_space(std::string problem) {
  on_error(std::move(problem));
  if (source_id_.is_zero()) return;
  waits_for_space_ = true;
  bound_needed_ = Need::kLogStart;
}

void PartitionCopy::clear_problem() {
  problem_.clear();
  log_problem_at_.reset();
  retry_backoff_.reset();
}

void PartitionCopy::on_source_error(kafka::KafkaError error) {
  switch (error) {
    case kafka::KafkaError::kTopicAuthorizationFailed:
      return on_error("the mirror's user may not read the topic; allow it Read at the source");
    case kafka::KafkaError::kUnknownTopicOrPartition:
    case kafka::KafkaError::kUnknownTopicId:
      return on_error(
          "the source does not have the partition; if it was deleted there, delete the topic here "
          "or promote it with --force");
    default:
      return on_error("the source responds with " + describe_source_error(error));
  }
}

void PartitionCopy::fail_topic(const std::string& why) {
  failure_ = why;
  next_report_ = {};
  on_error(why);
  log_problem_at_ = context_.now();
}

std::optional<std::string> PartitionCopy::take_lasting_problem() {
  if (!log_problem_at_ || context_.now() < *log_problem_at_) return std::nullopt;
  log_problem_at_.reset();
  if (state_ == MirrorState::kPromoted) return std::nullopt;  // the source may be gone by now
  return fmt::format("{}: {}", name(), problem_);
}

// --- Responses ---

void PartitionCopy::on_source_metadata(const kafka::MetadataResponse::MetadataResponseTopic& topic,
                                       const std::map<NodeId, HostPort>& brokers) {
  if (topic.error_code != kafka::KafkaError::kNone) return on_source_error(topic.error_code);
  if (!source_id_.is_zero() && !topic.topic_id.is_zero() && topic.topic_id != source_id_) {
    const std::string why =
        fmt::format("the source has recreated the topic: its id was {} and is {}",
                    source_id_.to_string(), topic.topic_id.to_string());
    return state_ == MirrorState::kPromoted ? on_error(why) : fail_topic(why);
  }
  const auto partition = std::ranges::find_if(
      topic.partitions, [&](const auto& each) { return each.partition_index == id_.partition; });
  if (partition == topic.partitions.end())
    return on_source_error(kafka::KafkaError::kUnknownTopicOrPartition);
  const auto leader = brokers.find(partition->leader_id);
  if (leader == brokers.end()) return on_error("the partition has no leader at the source");
  route_ = Route{leader->second, partition->leader_epoch, topic.topic_id, topic.partitions.size()};
}

bool PartitionCopy::on_fetched(const kafka::FetchResponse::PartitionData& data, bool is_first) {
  is_starved_ = false;
  if (data.error_code == kafka::KafkaError::kOffsetOutOfRange) {
    bound_needed_ = Need::kLogStart;
    return false;
  }
  if (data.error_code != kafka::KafkaError::kNone) {
    on_source_error(data.error_code);
    return false;
  }
  // A decoded response has its records in one piece.
  const bool has_records = data.records && !data.records->empty();
  const SourceBatches batches =
      check_source_batches(has_records ? data.records->pieces().front().view() : ByteView(),
                           data.high_watermark, is_first);
  const bool has_appended =
      compare_last_batch(batches, data.high_watermark) && copy_batches(batches.valid, data);
  if (batches.error && failure_.empty()) on_error(batches.error->message);
  if (has_appended || data.high_watermark <= log_.end()) withheld_since_.reset();
  if (data.high_watermark <= log_.end()) fetch_wait_ = kSourceFetchWait;
  if (!has_records && data.high_watermark > fetch_offset()) {
    if (context_.now() - requested_at_ >= fetch_wait_ * 3 / 4)
      fetch_wait_ = std::min(2 * fetch_wait_, kSourceFetchWaitMax);
    if (!withheld_since_) withheld_since_ = context_.now();
    is_starved_ = context_.now() - *withheld_since_ >= kSilentSourceTime;
  }
  return has_appended;
}

/// Kafka responds without records and without an error if the length of a batch exceeds its
/// segment. A slow read has the same effect for a moment.
void PartitionCopy::on_response_without_records() {
  if (!is_starved_) return;
  on_error(
      fmt::format("the source returns no records at offset {}, although it has more; its tiered "
                  "storage may be slow, or its log may be corrupt, so elect another leader there",
                  fetch_offset().value()));
}

/// Returns whether the response is known to continue the history that the copy has.
bool PartitionCopy::compare_last_batch(const SourceBatches& batches, Offset high_watermark) {
  if (batches.valid.empty() && high_watermark < log_.end()) {
    bound_needed_ = Need::kLogEnd;
    return false;
  }
  const std::optional<kafka::BatchHeader>& last = log_.last_batch();
  if (!is_compared_ && last && !planted(Bug::kLastBatchNotCompared)) {
    if (batches.valid.empty()) return false;  // other partitions have filled the response
    for (const kafka::BatchView& batch : batches.valid) {
      if (batch.header.base_offset >= last->end_offset()) break;
      if (batch.header.end_offset() <= last->base_offset || is_same_batch(*last, batch.header))
        continue;
      fail_topic(
          fmt::format("the source has truncated or recreated {}: it has other records at "
                      "offset {} than the ones that were copied",
                      name(), last->last_offset().value()));
      return false;
    }
  }
  if (!check_continues_copy(batches.valid)) return false;
  is_compared_ = true;
  return true;
}

/// Returns false if the base offsets do not fit the end of the copy. They may be corrupt, so only
/// the second response with a batch across that end fails the topic.
bool PartitionCopy::check_continues_copy(std::span<const kafka::BatchView> batches) {
  const auto first_new = std::ranges::find_if(batches, [this](const kafka::BatchView& batch) {
    return batch.header.end_offset() > log_.end();
  });
  if (is_compared_ && first_new != batches.begin() && first_new != batches.end() &&
      first_new->header.base_offset > log_.end()) {
    on_error(
        fmt::format("the source has sent an earlier batch instead of the one at offset {}; its log "
                    "may be corrupt, so elect another leader there",
                    log_.end().value()));
    return false;
  }
  const auto is_across = [end = log_.end()](const kafka::BatchView& batch) {
    return batch.header.base_offset < end && end < batch.header.end_offset() &&
           batch.header.record_count > 0;
  };
  if (std::ranges::none_of(batches, is_across)) return true;
  const std::string what =
      fmt::format("has a batch across offset {}, where the copy ends", log_.end().value());
  if (std::exchange(has_seen_batch_across_end_, true)) {
    fail_topic(fmt::format("the source has truncated or recreated {}: it {}", name(), what));
  } else {
    on_error("the source " + what);
  }
  return false;
}

/// While the log ends in an empty batch, kafka-go repeats records and kafka-python 2.0 crashes. So
/// the empty batches at the end of a response are copied only together with the next records.
bool PartitionCopy::copy_batches(std::span<const kafka::BatchView> batches,
                                 const kafka::FetchResponse::PartitionData& data) {
  if (!batches.empty() && batches.back().header.end_offset() < data.high_watermark) {
    const Offset end = batches.back().header.end_offset();
    while (!batches.empty() && batches.back().header.record_count == 0)
      batches = batches.first(batches.size() - 1);
    // If there is nothing to append, the next fetch still has to get further.
    if (batches.empty() || batches.back().header.end_offset() <= log_.end()) skip_to_ = end;
  }
  return append(batches, data);
}

bool PartitionCopy::append(std::span<const kafka::BatchView> batches,
                           const kafka::FetchResponse::PartitionData& data) {
  const Offset from = log_.end();
  CopyProgress::Step step{data.high_watermark, context_.shard.now.wall, from};
  if (!batches.empty()) step.copied_end = std::max(from, batches.back().header.end_offset());
  // The source has deleted all its records, and some were not copied.
  if (data.log_start_offset == data.high_watermark)
    step.copied_end = std::max(step.copied_end, data.log_start_offset);
  const bool follows_start = step.copied_end > from || !planted(Bug::kStartFollowedOnlyWithData);
  progress_.on_fetched(follows_start ? data.log_start_offset : progress_.source_start(),
                       data.high_watermark, context_.now());
  shorter_since_.reset();
  if (step.copied_end == from) {
    if (log_.is_committed()) progress_.on_committed(step, context_.now());
    if (log_.is_committed() && from >= data.high_watermark) clear_problem();
    return false;
  }
  // The skipped records may include a marker. A later marker of the same producer would then end
  // its transaction with another outcome, so the old records have to be deleted here first.
  const LocalReplica* const replica = log_.replica();
  if (data.log_start_offset > from && (replica == nullptr || replica->log_start() < from)) {
    retry_at_ = context_.now() + kCopyRetryMin;
    return false;
  }
  while (!batches.empty() && batches.front().header.base_offset < from)
    batches = batches.subspan(1);
  std::int64_t records = 0;
  for (const kafka::BatchView& batch : batches) {
    step.copied_offsets += batch.header.end_offset() - batch.header.base_offset;
    records += batch.header.record_count;
  }
  const Offset kept_from =
      std::clamp(data.log_start_offset, from,
                 batches.empty() ? step.copied_end : batches.front().header.base_offset);
  if (records < step.copied_end - kept_from) note_compacted_records();
  // A new copy begins wherever the source's log does.
  const bool is_loss =
      (from > Offset(0) || progress_.has_committed()) && !is_streams_repartition_topic(topic_);
  const std::int64_t skipped = is_loss ? kept_from - from : 0;
  const Status sent =
      log_.append(batches, step.copied_end,
                  [this, step, skipped](const auto& bytes) { on_appended(bytes, step, skipped); });
  if (!sent) on_error(sent.error().message);
  has_seen_batch_across_end_ = false;
  return sent.has_value();
}

void PartitionCopy::on_appended(const Result<std::size_t>& bytes, const CopyProgress::Step& step,
                                std::int64_t skipped_offsets) {
  if (!bytes) {
    on_error("the copies cannot be stored: " + bytes.error().message);
    return on_appended_({});
  }
  progress_.on_committed(step, context_.now());
  if (is_compared_) clear_problem();
  on_appended_({*bytes, skipped_offsets});
}

/// The source has compacted records away before they were copied. If the copy is far behind, one of
/// them may have been the tombstone or the marker for a record that the copy has.
void PartitionCopy::note_compacted_records() {
  const LocalReplica* const replica = log_.replica();
  if (replica == nullptr || log_.end() <= replica->log_start()) return;
  const storage::LogConfig& config = replica->log->config();
  if (config.compacts &&
      context_.shard.now.wall - progress_.caught_up_at() > config.delete_retention_ms)
    may_lack_tombstones_ = true;
}

void PartitionCopy::on_log_start(Offset start) {
  if (std::exchange(waits_for_space_, false)) {
    bound_needed_ = Need::kNothing;
    return progress_.on_source_start(start);
  }
  if (start <= fetch_offset()) {
    bound_needed_ = Need::kLogEnd;
    return;
  }
  bound_needed_ = Need::kNothing;
  log_.forget_last_batch();
  skip_to_ = start;
}

void PartitionCopy::on_log_end(Offset end) {
  progress_.on_source_end(end);
  is_source_end_outdated_ = false;
  const bool is_promoted = state_ == MirrorState::kPromoted;
  next_end_check_ = context_.now() + (is_promoted ? Duration(kPromotedCheckInterval)
                                                  : Duration(kPromotionCheckInterval));
  if (is_promoted) return clear_problem();
  if (!promotion_.sealed_end() && end < log_.end()) return on_shorter_source(end);
  shorter_since_.reset();
  if (bound_needed_ == Need::kLogEnd)
    return on_error("the source's leader does not serve the end of the copy yet");
  if (state_ != MirrorState::kPromoting) return;
  const PartitionPromotion::SourceEnd observed{
      .offset = end,
      .requested_at = requested_at_,
      .received_at = context_.now(),
      .has_all_partitions = route_ && route_->partition_count == partition_count_,
      .may_lack_tombstones = may_lack_tombstones_,
      .accepts_loss = accepts_loss_};
  if (promotion_.on_source_end(observed, log_, name())) next_report_ = {};
}

void PartitionCopy::on_shorter_source(Offset end) {
  if (!shorter_since_) shorter_since_ = context_.now();
  const std::string why = fmt::format(
      "the source has truncated or recreated {}: its log ends at offset {}, and the copy at {}",
      name(), end.value(), log_.end().value());
  if (context_.now() - *shorter_since_ >= kShorterSourceTime) return fail_topic(why);
  on_error(why);
}

// --- Reports ---

bool PartitionCopy::has_progress_to_report() const {
  if (may_lack_tombstones_ != recorded_.may_lack_tombstones) return true;
  const std::chrono::milliseconds gained(progress_.caught_up_at() - recorded_.caught_up_at);
  if (gained < kCaughtUpIntervalMin) return false;
  if (gained >= kCaughtUpIntervalMax) return true;
  const LocalReplica* const replica = log_.replica();
  return replica != nullptr && replica->log->config().compacts &&
         gained.count() >= replica->log->config().delete_retention_ms / 4;
}

std::optional<controller::MirrorReport> PartitionCopy::take_report() {
  using Kind = controller::MirrorReport::Kind;
  if (state_ == MirrorState::kPromoted || context_.now() < next_report_) return std::nullopt;
  controller::MirrorReport report{id_, epoch_, Kind::kProgress, attempt_};
  report.caught_up_at = progress_.caught_up_at();
  report.may_lack_tombstones = may_lack_tombstones_;
  if (!failure_.empty()) {
    report.kind = Kind::kFailed;
    report.reason = failure_;
  } else if (!promotion_.growth().empty()) {
    report.kind = Kind::kSourceGrew;
    report.reason = promotion_.growth();
  } else if (promotion_.sealed_end()) {
    report.kind = Kind::kSealed;
    report.end = *promotion_.sealed_end();
  } else if (!has_progress_to_report()) {
    return std::nullopt;
  }
  next_report_ = context_.now() + kMirrorReportInterval;
  return report;
}

CopyStats PartitionCopy::stats() const {
  CopyStats stats{topic_, id_.partition, state_};
  const LocalReplica* const replica = log_.replica();
  if (state_ == MirrorState::kPromoted) {
    stats.copied_end = recorded_.sealed_end;
  } else if (replica != nullptr) {
    stats.copied_end = replica->high_watermark;
    for (const auto& [first_offset, producer] : replica->log->producers().open_transactions())
      stats.open_transactions.push_back(producer);
  }
  progress_.fill(stats, context_.shard.now.wall);
  if (state_ == MirrorState::kPromoted) {
    stats.behind_ms = 0;
    if (is_source_end_outdated_ && stats.lag == 0) stats.lag = -1;
    return stats;
  }
  stats.problem = problem_;
  const auto waited = std::chrono::floor<std::chrono::seconds>(context_.now() - requested_at_);
  if (problem_.empty() && ticket_ != 0 &&
      waited >= kSilentSourceTime + requested_wait_ - kSourceFetchWait)
    stats.problem = fmt::format("the source has not responded for {} s", waited.count());
  if (state_ == MirrorState::kPromoting || state_ == MirrorState::kForcing)
    stats.waits_for = promotion_.waits_for();
  return stats;
}

}  // namespace millrace::broker
