#include "broker/backup/backup_host.h"

#include <fmt/format.h>

#include "broker/backup/backup_listing.h"
#include "broker/backup/backup_round.h"
#include "broker/backup/restore_job.h"
#include "broker/backup/store_jobs.h"
#include "broker/backup/sweep.h"
#include "controller/metadata/backup_schedule.h"

namespace millrace::broker {

namespace {

using std::chrono::milliseconds;

std::unique_ptr<BackupJob> make_backup_job(TierContext& context, BackupRequest message) {
  using enum kafka::BackupAction;
  const auto action = static_cast<kafka::BackupAction>(message.request.action);
  if (action == kList) return std::make_unique<BackupListing>(context, message.request.store);
  if (action == kListStores && message.request.validate_only)
    return std::make_unique<StoreTest>(context);
  if (action == kListStores) return std::make_unique<BackupListing>(context, std::nullopt);
  if (action == kAdoptStore)
    return std::make_unique<StoreAdoption>(context,
                                           Uuid::parse(message.request.store).value_or(Uuid()));
  if (action == kResetStore)
    return std::make_unique<StoreReset>(context, message.request.validate_only);
  if (action != kBackUp)
    return std::make_unique<RestoreJob>(context, std::move(message.request),
                                        std::move(message.call));
  // The rest of the timeout is for the image.
  return std::make_unique<BackupRound>(
      context, BackupRound::Options{milliseconds(message.request.timeout_ms) * 3 / 4});
}

bool has_unfinished_round(const controller::BackupCatalog& catalog) {
  return std::ranges::any_of(catalog.all(), [&](const auto& each) {
    return each.second.is_scheduled && each.second.round == catalog.status().round &&
           !each.second.is_stored();
  });
}

}  // namespace

void BackupHost::on_message(BackupMessage&& message) {
  if (auto* const request = std::get_if<BackupRequest>(&message)) return start(std::move(*request));
  if (const auto* const request = std::get_if<BackupBeforeDeletion>(&message))
    return deletions_.add(*request);
  if (const auto* const request = std::get_if<DeleteAfterBackup>(&message))
    return deletions_.take_over(*request);
  const ReplyAddress& address = std::get<CancelBackupRequest>(message).reply_to;
  std::erase_if(requested_, [&](const RequestedJob& each) {
    return each.reply_to.shard == address.shard && each.reply_to.token == address.token;
  });
}

void BackupHost::start(BackupRequest request) {
  RequestedJob requested{nullptr, request.reply_to,
                         context_.now() + milliseconds(request.request.timeout_ms)};
  if (!context_.shard.metadata.is_there())
    return reply(requested, fail(ErrorCode::kShuttingDown, "the node is starting; try again"));
  if (!context_.shard.config.tier)
    return reply(requested, fail(ErrorCode::kInvalidConfig, kNoBucket));
  if (requested_.size() >= kBackupJobsMax)
    return reply(requested,
                 fail(ErrorCode::kPolicyViolation,
                      fmt::format("this node runs {} backups or restores already; try again later",
                                  kBackupJobsMax)));
  requested.job = make_backup_job(context_, std::move(request));
  requested_.emplace_back(std::move(requested)).job->start();
}

void BackupHost::reply(const RequestedJob& requested, const Status& outcome) {
  context_.shard.output.send(
      requested.reply_to.shard,
      BackupResponse{requested.reply_to.token, response_of(requested.job.get(), outcome)});
}

void BackupHost::on_lag(const LagResponse& response) {
  if (scheduled_) scheduled_->on_lag(response);
  deletions_.on_lag(response);
  for (const RequestedJob& each : requested_) each.job->on_lag(response);
}

void BackupHost::on_tick() {
  if (!context_.shard.metadata.is_there()) return;
  deletions_.on_tick();
  if (!context_.shard.config.tier) return;
  offsets_.on_tick();
  if (context_.shard.index != ShardIndex(0)) return;
  std::erase_if(requested_, [&](const RequestedJob& each) {
    if (!each.job->outcome()) each.job->on_tick();
    if (!each.job->outcome() && context_.now() < each.deadline) return false;
    reply(each, each.job->outcome().value_or(fail(
                    ErrorCode::kTimedOut, "the timeout has passed: " + each.job->describe_wait())));
    return true;
  });
  if (scheduled_) scheduled_->outcome() ? end_scheduled_backup() : scheduled_->on_tick();
  if (sweep_ && sweep_->outcome()) {
    const Status outcome = *std::exchange(sweep_, nullptr)->outcome();
    if (!outcome)
      context_.io.report("a sweep has failed, so unused objects may stay in the bucket",
                         outcome.error());
  }
  advance_schedule();
}

void BackupHost::advance_schedule() {
  const controller::BackupStatus& status = context_.backup_status();
  if (seen_round_ == status.round && context_.now() < next_attempt_) return;
  const controller::BackupSchedule schedule(context_.shard.metadata.settings());
  if (seen_round_ != status.round) {
    const std::int64_t age_ms = seen_round_ ? 0 : context_.shard.now.wall - status.round_time;
    round_seen_at_ =
        context_.now() - milliseconds(std::clamp<std::int64_t>(age_ms, 0, schedule.interval_ms));
    seen_round_ = status.round;
  }
  next_attempt_ = context_.now() + milliseconds(context_.random.between(100, 500));
  const Duration waited = context_.now() - round_seen_at_;
  const Duration timeout = milliseconds(schedule.timeout_ms());
  if (scheduled_ || !context_.can_use_store() ||
      (status.round > 0 && waited < milliseconds(schedule.interval_ms)) ||
      (waited < timeout && has_unfinished_round(context_.image().backups())))
    return;
  sweeps_afterwards_ = (status.round + 1) % schedule.sweep_rounds() == 0;
  scheduled_ = std::make_unique<BackupRound>(context_, BackupRound::Options{timeout, true});
  scheduled_->start();
}

void BackupHost::end_scheduled_backup() {
  const std::unique_ptr<BackupJob> job = std::move(scheduled_);
  if (const Status& outcome = *job->outcome(); !outcome) {
    if (outcome.error().code != ErrorCode::kAlreadyExists)
      context_.io.report("a backup has failed", outcome.error());
    return;
  }
  if (const auto gaps = job->take_response().gaps; !gaps.empty())
    context_.io.report("a backup is partial; millrace backup verify names all that it lacks",
                       {ErrorCode::kTimedOut, gaps.front()});
  if (!sweeps_afterwards_ || sweep_ || !context_.can_use_store()) return;
  sweep_ = std::make_unique<Sweep>(context_);
  sweep_->start();
}

void BackupHost::add_counters(ShardCounters& counters) const {
  if (!context_.shard.metadata.is_there()) return;
  const controller::BackupStatus& status = context_.backup_status();
  counters.backup_age_ms = status.age_ms(status.complete_time, context_.shard.now.wall);
  counters.sweep_age_ms = status.age_ms(status.sweep_time, context_.shard.now.wall);
  counters.backup_interval_ms = status.interval_ms;
}

}  // namespace millrace::broker
