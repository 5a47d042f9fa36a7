#include "broker/backup/backup_round.h"

#include <fmt/format.h>

#include "broker/coordination/coordinator_topics.h"
#include "broker/planted.h"
#include "broker/tier/store_check.h"

namespace millrace::broker {

namespace {

/// The shares of Options::wait_max after which the steps end.
constexpr int kOffsetsPercent = 40;
constexpr int kRepeatPercent = 50;
constexpr int kHighWatermarksPercent = 60;
/// Well within the time for which a leader refuses records after each request.
constexpr Duration kClosingInterval = std::chrono::milliseconds(2'500);
/// Only the markers of transactions can move the high watermarks of closed topics.
constexpr int kRepeatsMax = 10;
constexpr Duration kFirstStoreCheckTimeout = std::chrono::seconds(2);
/// Each waits 8 s for a leader of the quorum.
constexpr int kFailedCommandsMax = 100;

}  // namespace

void BackupRound::on_tick() {
  keep_topics_closed();
  switch (phase_) {
    case Phase::kStore:
      context_.needs_store = true;
      if (context_.can_use_store()) return begin();
      if (context_.store_error) io_.finish(unusable_store(*context_.store_error));
      return;
    case Phase::kOffsets:
      if (missing_offset_lists() == 0 || has_waited(kOffsetsPercent) ||
          planted(Bug::kOffsetsUploadedLast))
        begin_high_watermarks();
      return;
    case Phase::kHighWatermarks:
      return without_high_watermark_.empty() || has_waited(kHighWatermarksPercent)
                 ? request_uploads()
                 : request_high_watermarks();
    case Phase::kUploads:
      if (!has_seen_store_) return;
      return options_.deleted_topics.empty() ? check_uploads() : check_last_uploads();
    case Phase::kController:
      if (const JobIo::Done retry = std::exchange(retry_, nullptr)) retry();
      return;
    case Phase::kImage:
      return;
  }
}

std::string BackupRound::describe_wait() const {
  return phase_ == Phase::kController ? "the controller has not responded"
                                      : BackupJob::describe_wait();
}

void BackupRound::submit(controller::AlterBackups::Action action, const JobIo::Done& done) {
  phase_ = Phase::kController;
  controller::AlterBackups command{action, store_, context_.shard.now.wall, backup_,
                                   options_.deleted_topics};
  auto on_result = [this, action, done](const controller::CommandResult& result) {
    if (!result.error) {
      if (std::exchange(failed_commands_, 0) > 0) waiting_since_ = context_.now();
      return done();
    }
    // Otherwise the quorum's next leader would delete the topics without a backup.
    const ErrorCode code = result.error->code;
    if (options_.deleted_topics.empty() || ++failed_commands_ == kFailedCommandsMax ||
        (code != ErrorCode::kTimedOut && code != ErrorCode::kNotController))
      return io_.finish(fail(*result.error));
    retry_ = [this, action, done] { submit(action, done); };
  };
  context_.requests.submit(io_.scope(), {std::move(command)}, std::move(on_result));
}

void BackupRound::begin() {
  store_ = context_.store();
  first_image_ = context_.shard.metadata.shared_image();
  backup_ = {.ticket = context_.random.next(),
             .round = context_.backup_status().round + 1,
             .is_scheduled = options_.is_scheduled};
  submit(controller::AlterBackups::Action::kBegin, [this] {
    const controller::Backup* const begun =
        context_.image().backups().find_by_ticket(backup_.ticket);
    if (begun == nullptr)
      return io_.finish(fail(ErrorCode::kTimedOut, "the backup has expired before it was made"));
    backup_ = *begun;
    phase_ = Phase::kOffsets;
    check_store(/*is_last_attempt=*/options_.deleted_topics.empty());
  });
}

/// A backup in an emptied bucket would look complete. Before a deletion, one stalled request must
/// not cost the newest records, and both attempts end before the client's shortest wait.
void BackupRound::check_store(bool is_last_attempt) {
  storage::ObjectRequest request = store_request(store_);
  if (!is_last_attempt) request.timeout = kFirstStoreCheckTimeout;
  context_.io.send(io_.scope(), std::move(request), [this, is_last_attempt](const auto& response) {
    has_seen_store_ = response.has_value();
    if (response) return;
    if (response.error().code != ErrorCode::kNotFound)
      return is_last_attempt ? io_.finish(fail(response.error())) : check_store(true);
    if (context_.readable_store == store_) context_.readable_store = {};
    io_.finish(unusable_store(response.error()));
  });
}

void BackupRound::keep_topics_closed() {
  if (!next_closing_ || context_.now() < *next_closing_) return;
  next_closing_ = context_.now() + kClosingInterval;
  context_.requests.submit(
      io_.scope(),
      {controller::AlterBackups{.action = controller::AlterBackups::Action::kRequestUploads,
                                .topics = options_.deleted_topics}},
      [](const auto& /*result*/) {});
}

std::size_t BackupRound::missing_offset_lists() const {
  const controller::Topic* const topic = context_.image().topic(std::string_view(kOffsetsTopic));
  if (topic == nullptr) return 0;
  const auto is_new = [&](const auto& each) { return each.second.as_of >= backup_.number; };
  return topic->partitions.size() - static_cast<std::size_t>(std::ranges::count_if(
                                        context_.image().backups().offset_lists(), is_new));
}

std::vector<std::string> BackupRound::offset_list_names() const {
  std::vector<std::string> names;
  if (!options_.deleted_topics.empty() || planted(Bug::kOffsetsUploadedLast)) return names;
  for (const auto& [partition, list] : context_.image().backups().offset_lists())
    names.push_back(list.name);
  return names;
}

bool BackupRound::is_awaited(const TopicId& id) const {
  const controller::Topic* const topic = context_.image().topic(id);
  return topic != nullptr && topic->is_backed_up() &&
         (options_.deleted_topics.empty() || std::ranges::count(options_.deleted_topics, id) > 0);
}

void BackupRound::begin_high_watermarks() {
  phase_ = Phase::kHighWatermarks;
  offset_lists_ = offset_list_names();
  nonce_ = Offset(context_.random.between(INT64_MAX / 4, INT64_MAX / 2));
  for (const controller::Topic* topic : context_.image().topics()) {
    if (!is_awaited(topic->id)) continue;
    for (std::size_t i = 0; i < topic->partitions.size(); ++i)
      without_high_watermark_[{topic->id, PartitionIndex(static_cast<std::int32_t>(i))}] =
          topic->partitions[i].leader_epoch;
  }
  next_attempt_ = {};
  request_high_watermarks();
}

void BackupRound::request_high_watermarks() {
  if (context_.now() < next_attempt_) return;
  next_attempt_ = context_.now() + std::chrono::seconds(1);
  // Records with acks=1 are acknowledged above the high watermark: see awaits_final_end().
  const std::vector<Offset> offsets(next_closing_ ? 2 : 1, nonce_);
  std::erase_if(without_high_watermark_,
                [&](const auto& each) { return !is_awaited(each.first.topic_id); });
  for (const auto& [id, epoch] : without_high_watermark_) {
    const controller::Partition& state = *context_.image().partition(id);
    if (state.leader == kNoNode) continue;
    context_.shard.output.replica_messages.emplace_back(
        state.leader,
        LagRequest{id, state.leader_epoch, SessionNumber(context_.shard.index.value()), offsets});
  }
}

void BackupRound::on_lag(const LagResponse& response) {
  const auto found = without_high_watermark_.find(response.id);
  if (phase_ != Phase::kHighWatermarks || found == without_high_watermark_.end() ||
      response.leader_epoch < found->second || response.unread.empty() ||
      response.unread.front().committed != nonce_)
    return;
  without_high_watermark_.erase(found);
  awaited_ends_[response.id] = response.high_watermark;
}

void BackupRound::request_uploads() {
  if (!options_.deleted_topics.empty()) next_closing_ = context_.now() + kClosingInterval;
  submit(controller::AlterBackups::Action::kRequestUploads, [this] { phase_ = Phase::kUploads; });
}

Offset BackupRound::uploaded_end(const TopicPartitionId& id) const {
  if (!is_awaited(id.topic_id)) return Offset(INT64_MAX);
  const controller::TierState* const tier = context_.image().tier(id);
  if (tier == nullptr) return kNoOffset;
  return tier->tail && !options_.deleted_topics.empty() ? tier->tail->end : tier->end;
}

void BackupRound::check_uploads() {
  const auto is_uploaded = [&](const auto& each) {
    return uploaded_end(each.first) >= each.second;
  };
  while (!awaited_ends_.empty() && is_uploaded(*awaited_ends_.begin()))
    awaited_ends_.erase(awaited_ends_.begin());
  if (!awaited_ends_.empty() && !has_waited(100)) return;
  // Another backup has requested newer offsets meanwhile.
  if (offset_lists_ != offset_list_names() && !has_waited(kRepeatPercent))
    return begin_high_watermarks();
  store_image();
}

/// A tail may disappear again, so all partitions are checked in the image that is stored.
void BackupRound::check_last_uploads() {
  std::int64_t missing = 0;
  for (const auto& [id, end] : awaited_ends_) missing += end - std::min(end, uploaded_end(id));
  if (missing < std::exchange(missing_offsets_, missing)) waiting_since_ = context_.now();
  if (missing > 0) {
    if (has_waited(100)) store_image();
    return;
  }
  // The leaders have accepted records until they saw the first request. Before tails existed, they
  // accept those of transactions throughout.
  const int repeats_max = context_.has_shared_tiers() ? kRepeatsMax : 1;
  if (std::exchange(previous_ends_, awaited_ends_) == awaited_ends_ || ++repeats_ > repeats_max)
    return store_image();
  waiting_since_ = context_.now();
  begin_high_watermarks();
}

std::vector<std::string> BackupRound::gaps() const {
  const controller::MetadataImage& image = context_.image();
  std::vector<std::string> gaps;
  if (const std::size_t missing = missing_offset_lists(); missing > 0)
    gaps.push_back(fmt::format(
        "{} group coordinators have not uploaded their offsets, so those are older", missing));
  if (offset_lists_ != offset_list_names())
    gaps.emplace_back("the offsets of some groups are newer than the records");
  const auto add = [&](const TopicId& topic, const std::string& text) {
    if (image.topic(topic) != nullptr && gaps.size() < kNamedProblemsMax)
      gaps.push_back(image.topic(topic)->name + text);
  };
  for (const auto& [number, restore] : image.backups().restores()) {
    for (const auto& [source, topic] : restore.topics) {
      if (first_image_->topic(topic) == nullptr || first_image_->backups().is_restoring(topic))
        add(topic, ": it was being restored, and may lack the offsets of its groups");
    }
  }
  for (const auto& [id, epoch] : without_high_watermark_)
    add(id.topic_id,
        fmt::format("-{}: no leader has responded{}", id.partition.value(),
                    next_closing_ ? ", or its newest records are not replicated" : ""));
  for (const auto& [id, end] : awaited_ends_) {
    if (uploaded_end(id) >= end) continue;
    add(id.topic_id, fmt::format("-{}: offsets {} to {} are not uploaded; a transaction may be "
                                 "open, or the leader's log says why uploads are slow",
                                 id.partition.value(),
                                 std::max(uploaded_end(id), Offset(0)).value(), end.value() - 1));
  }
  return gaps;
}

void BackupRound::store_image() {
  phase_ = Phase::kImage;
  BackupImage backup{{store_, context_.shard.now.wall, backup_.number,
                      context_.image().end_offset(), backup_.ticket},
                     0,
                     context_.shard.metadata.shared_image(),
                     gaps(),
                     retention_defaults(context_.shard.metadata.settings())};
  for (const TopicId& id : options_.deleted_topics) backup.deleted_topics.push_back(id.to_string());
  if (context_.has_shared_tiers()) backup_.deleted_topics = backup.deleted_topic_names();
  if (!backup.gaps.empty()) backup.name.kind = storage::BackupKind::kPartial;
  if (!options_.deleted_topics.empty()) backup.name.kind = storage::BackupKind::kDeletion;
  io_.compute([backup] { return backup.encode(); },
              [this, backup](BytesChain body) { put_image(backup, std::move(body)); });
}

void BackupRound::put_image(const BackupImage& backup, BytesChain body) {
  if (body.size() > storage::kBackupObjectBytesMax)
    return io_.finish(
        fail(ErrorCode::kPolicyViolation,
             fmt::format("the metadata takes more than {} bytes", storage::kBackupObjectBytesMax)));
  backup_.name = backup.name.to_string();
  backup_.bytes = static_cast<std::uint32_t>(body.size());
  backup_.image_end = backup.name.image_end;
  backup_.time = backup.name.time;
  backup_.is_complete = backup.name.kind == storage::BackupKind::kComplete;
  backup_.topics_checksum = topics_checksum(*backup.image);
  response_.backups = {describe_backup(backup.name, backup.deleted_topic_names())};
  response_.gaps = backup.gaps;
  io_.send(
      {.operation = storage::ObjectOperation::kPut, .name = backup_.name, .body = std::move(body)},
      [this](const auto& /*response*/) {
        submit(controller::AlterBackups::Action::kFinish, [this] { io_.finish(); });
      });
}

}  // namespace millrace::broker
