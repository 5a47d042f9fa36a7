#include "controller/controller.h"

#include <fmt/format.h>

#include "base/check.h"
#include "controller/metadata/apply.h"
#include "controller/metadata/codec.h"
#include "controller/metadata/effective_settings.h"
#include "controller/ops/ops.h"
#include "controller/planted.h"

namespace millrace::controller {
namespace {

Controller::ResultPtr failure(Error error) {
  CommandResult result;
  result.error = std::move(error);
  return std::make_shared<const CommandResult>(std::move(result));
}

Error not_leading(bool changes) {
  // Who hears kNotController asks again; where something may have happened, that is for a person.
  return {changes ? ErrorCode::kTimedOut : ErrorCode::kNotController,
          changes ? "the leader of the quorum resigned before the change was committed: it may "
                    "or may not have happened; check, then retry at the quorum's leader"
                  : "this node does not lead the quorum; ask the one that does"};
}

Duration session_of(const Settings& settings) {
  return std::chrono::milliseconds(settings.get_long("broker.session.timeout.ms"));
}

bool is_refusal(ErrorCode code) {
  return code == ErrorCode::kNoSpace || code == ErrorCode::kInvalidArgument ||
         code == ErrorCode::kLimitReached || code == ErrorCode::kNotController;
}

}  // namespace

Controller::Controller(ImagePtr image, Settings settings, Random random)
    : committed_(std::move(image)), settings_(std::move(settings)), random_(random) {}

std::optional<Uuid> Controller::new_command_id() {
  if (committed_->version_level() < kZoneFaultsVersion) return std::nullopt;
  return Uuid::random(random_);
}

Status Controller::apply(const MetadataTransaction& records) {
  CHECK(!is_active());
  ASSIGN_OR_RETURN(committed_, apply_records(*committed_, records));
  recent_.add(committed_->end_offset() - 1, records);
  return {};
}

void Controller::install(ImagePtr image) {
  CHECK(!is_active());
  CHECK(image->end_offset() >= committed_->end_offset());
  committed_ = std::move(image);
  recent_ = RecentCommands(committed_->end_offset());
}

void Controller::become_active(MonotonicTime now, TimestampMs wall_now) {
  CHECK(!is_active());
  active_ = Active{committed_, {}, Liveness(session_of(settings_)), {}, {}, {}};
  active_->producer_ids_start = ProducerId(wall_now.value() * kProducerIdBlock);
  active_->liveness.run(now);
  for (const auto& [id, broker] : committed_->brokers()) active_->liveness.grant(id, now);
}

std::vector<Controller::Reply> Controller::resign() {
  if (!is_active()) return {};
  std::vector<Reply> replies;
  for (const auto& entry : active_->pending) {
    for (const auto& each : entry.waiting) {
      replies.push_back({each.reply.token, failure(not_leading(each.changes))});
    }
  }
  if (planted(Bug::kSpeculativeKept)) committed_ = active_->speculative;
  active_.reset();
  recent_.truncate(committed_->end_offset());
  return replies;
}

Context Controller::context_of(const MetadataImage& image, const Settings& settings,
                               MonotonicTime now) {
  return {image,
          settings,
          random_,
          active_->liveness,
          active_->serving,
          active_->unreadable,
          now,
          active_->producer_ids_start,
          voters_,
          voter_directories_};
}

Plan Controller::plan_command(const Command& command, MonotonicTime now) {
  const auto settings = effective_settings(settings_, *active_->speculative);
  const auto& known = planted(Bug::kPlannedOnCommitted) ? committed_ : active_->speculative;
  const auto context = context_of(*known, settings, now);
  auto planned = std::visit([&](const auto& body) { return plan(context, body); }, command.body);
  if (auto checked = check_record_versions(planned.records, known->version_level()); !checked)
    return {{}, {.error = std::move(checked).error()}};
  if (const auto* election = std::get_if<ElectLeaders>(&command.body);
      election != nullptr && election->is_unclean) {
    unclean_elections_ += planned.records.size();
  }
  if (command.id && !planned.records.empty() && known->version_level() >= kZoneFaultsVersion)
    planned.records.emplace_back(make_command_record(*command.id, planned.result));
  return planned;
}

Controller::Output Controller::step(std::uint64_t token, const Command& command,
                                    MonotonicTime now) {
  if (!is_active()) return {std::nullopt, {{token, failure(not_leading(false))}}};
  if (failed_) return {std::nullopt, {{token, failure(*failed_)}}};
  active_->liveness.run(now);
  const auto earlier = command.id && !planted(Bug::kRetryRunsAgain)
                           ? recent_.earlier_result(*command.id)
                           : std::nullopt;
  Plan planned = earlier ? Plan{{}, *earlier} : plan_command(command, now);
  Output output;
  const bool changes = !planned.records.empty();
  if (changes) {
    append(planned.records);
    output.append = std::move(planned.records);
  }
  if (planned.result.metadata_end == kNoOffset)
    planned.result.metadata_end = active_->speculative->end_offset();
  Reply reply{token, std::make_shared<CommandResult>(std::move(planned.result))};
  // Also an answer that changes nothing was found in what may not be committed yet.
  const bool at_once =
      planted(Bug::kAnsweredAtOnce) || (planted(Bug::kProducerIdsAtOnce) &&
                                        std::holds_alternative<AllocateProducerIds>(command.body));
  if (at_once || active_->pending.empty()) {
    output.replies.push_back(std::move(reply));
  } else {
    active_->pending.back().waiting.push_back({std::move(reply), changes || earlier.has_value()});
  }
  return output;
}

Controller::Output Controller::tick(MonotonicTime now) {
  if (!is_active() || failed_) return {};
  active_->liveness.run(now);
  active_->liveness.on_tick(now);
  const auto settings = effective_settings(settings_, *active_->speculative);
  auto records = plan_tick(context_of(*active_->speculative, settings, now));
  if (records.empty()) return {};
  count_timed_out(records, now);
  append(records);
  return {std::move(records), {}};
}

/// A broker that leaves is fenced as well, and was not silent.
void Controller::count_timed_out(const MetadataTransaction& records, MonotonicTime now) {
  for (const auto& record : records) {
    const auto* fence = std::get_if<BrokerFenceRecord>(&record);
    if (fence != nullptr && active_->liveness.is_expired(fence->id, now)) ++timed_out_heartbeats_;
  }
}

std::optional<MonotonicTime> Controller::next_deadline() const {
  if (!is_active() || failed_) return std::nullopt;
  const auto of_sessions = active_->liveness.next_run();
  const auto of_elections = active_->serving.repeat_at();
  return of_sessions && of_elections ? std::min(of_sessions, of_elections) : of_sessions;
}

void Controller::append(const MetadataTransaction& records) {
  auto next = apply_records(*active_->speculative, records);
  CHECK_MSG(next.has_value(), next.error().message);
  recent_.add(active_->speculative->end_offset(), records);
  active_->speculative = std::move(*next);
  active_->pending.push_back({active_->speculative, {}});
}

void Controller::on_other_entry() {
  CHECK(is_active());
  if (planted(Bug::kOtherEntriesNotCounted)) return;
  append({});
}

std::vector<Controller::Reply> Controller::on_committed(Offset end) {
  CHECK(is_active());
  CHECK(end <= active_->speculative->end_offset());
  std::vector<Reply> replies;
  auto& pending = active_->pending;
  while (!pending.empty() && pending.front().image->end_offset() <= end) {
    committed_ = std::move(pending.front().image);
    for (auto& each : pending.front().waiting) replies.push_back(std::move(each.reply));
    pending.pop_front();
  }
  return replies;
}

std::vector<Controller::Reply> Controller::on_append_failed(const Error& error) {
  CHECK(is_active());
  if (!is_refusal(error.code)) {
    failed_ = error;
    return answer_all(error);
  }
  CHECK(!active_->pending.empty());
  std::vector<Reply> replies;
  for (const auto& each : active_->pending.back().waiting) {
    replies.push_back({each.reply.token, failure(error)});
  }
  active_->pending.pop_back();
  active_->speculative = active_->pending.empty() ? committed_ : active_->pending.back().image;
  recent_.truncate(active_->speculative->end_offset());
  return replies;
}

std::vector<Controller::Reply> Controller::answer_all(const Error& error) {
  const auto result = failure(error);
  std::vector<Reply> replies;
  for (const auto& entry : active_->pending) {
    for (const auto& each : entry.waiting) replies.push_back({each.reply.token, result});
  }
  active_->pending.clear();
  active_->speculative = committed_;
  return replies;
}

std::string Controller::describe() const {
  auto text = fmt::format("controller {} committed {}", is_active() ? "active" : "standby",
                          committed_->end_offset().value());
  if (is_active()) {
    std::size_t waiting = 0;
    for (const auto& entry : active_->pending) waiting += entry.waiting.size();
    text += fmt::format(" speculative {} waiting {}", active_->speculative->end_offset().value(),
                        waiting);
  }
  if (failed_) text += " failed: " + to_string(*failed_);
  return text;
}

}  // namespace millrace::controller
