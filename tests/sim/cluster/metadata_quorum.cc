#include "tests/sim/cluster/metadata_quorum.h"

#include "base/check.h"

namespace millrace::sim {
namespace {

using std::chrono::milliseconds;

/// A request times out after this. The real quorum waits longer for a connected but silent node;
/// simulated runs are short.
constexpr Duration kPatience = milliseconds(2'000);
constexpr Duration kQuorumTick = milliseconds(50);
/// The longest time without a controller during a failover.
constexpr Duration kLeaderlessMax = milliseconds(1'500);
/// The delay before a request that found no controller is retried.
constexpr Duration kAskAgain = milliseconds(100);

controller::CommandResult failure(ErrorCode code, std::string message) {
  controller::CommandResult result;
  result.error = Error{code, std::move(message)};
  return result;
}

}  // namespace

MetadataQuorum::MetadataQuorum(Scheduler& scheduler, Random random, Settings settings,
                               OnCommitted on_committed)
    : scheduler_(scheduler),
      random_(random),
      settings_(std::move(settings)),
      on_committed_(std::move(on_committed)),
      controller_(images_.back(), settings_, random_.fork()) {
  controller_.become_active(scheduler_.now());
  tick();
}

void MetadataQuorum::tick() {
  if (voters_ && controller_.is_active() && !voters_->keeps_leading(scheduler_.now())) move();
  take(controller_.tick(scheduler_.now()));
  scheduler_.after(kQuorumTick, [this] { tick(); });
}

bool MetadataQuorum::reaches(NodeId node) const {
  return !cut_from_.contains(node) &&
         (!voters_ || (controller_.is_active() && voters_->reaches(node)));
}

bool MetadataQuorum::is_leaderless_voter(NodeId node, Offset applied_end) const {
  if (voters_) return voters_->is_leaderless(node, applied_end, scheduler_.now());
  return !controller_.is_active() && applied_end == committed()->end_offset();
}

void MetadataQuorum::cut(NodeId node, bool to_quorum, bool from_quorum) {
  if (to_quorum) cut_to_.insert(node);
  if (from_quorum) cut_from_.insert(node);
}

bool MetadataQuorum::is_lost(NodeId node, const std::set<NodeId>& cuts) {
  return node != kNoNode && (cuts.contains(node) || random_.chance(lost_, 1000));
}

void MetadataQuorum::submit(NodeId from, controller::Command command, Done done) {
  const auto token = ++last_token_;
  asks_.emplace(token, Ask{from, std::move(command), std::move(done)});
  scheduler_.after(kPatience, [this, token] {
    answer(token, failure(ErrorCode::kTimedOut, "the quorum did not answer"));
  });
  if (!is_lost(from, cut_to_)) scheduler_.after(delay(), [this, token] { carry_out(token); });
}

void MetadataQuorum::carry_out(std::uint64_t token) {
  const auto ask = asks_.find(token);
  if (ask == asks_.end()) return;
  const NodeId from = ask->second.from;
  if (!controller_.is_active() || (voters_ && from != kNoNode && !voters_->is_connected(from))) {
    scheduler_.after(kAskAgain, [this, token] { carry_out(token); });
    return;
  }
  take(controller_.step(token, ask->second.command, scheduler_.now()));
}

void MetadataQuorum::take(controller::Controller::Output output) {
  if (output.append) {
    uncommitted_.push_back(std::move(*output.append));
    const Duration delay(random_.between(200'000, 8'000'000));
    scheduler_.at(commits_.arrival(scheduler_.now(), delay),
                  [this, reign = reign_] { commit_next(reign); });
  }
  reply(output.replies);
}

void MetadataQuorum::commit_next(std::uint64_t reign) {
  if (reign != reign_) return;
  if (!has_majority()) return scheduler_.after(kQuorumTick, [this, reign] { commit_next(reign); });
  uncommitted_.pop_front();
  auto replies = controller_.on_committed(images_.back()->end_offset() + 1);
  note(controller_.committed());
  reply(replies);
}

void MetadataQuorum::note(const controller::ImagePtr& image) {
  images_.push_back(image);
  if (voters_) voters_->on_committed(image->end_offset());
  on_committed_(*images_[images_.size() - 2], image);
}

void MetadataQuorum::reply(const std::vector<controller::Controller::Reply>& replies) {
  for (const auto& each : replies) {
    const auto ask = asks_.find(each.token);
    if (ask == asks_.end() || !has_majority() || is_lost(ask->second.from, cut_from_)) continue;
    scheduler_.after(delay(),
                     [this, token = each.token, result = each.result] { answer(token, *result); });
  }
}

void MetadataQuorum::answer(std::uint64_t token, controller::CommandResult result) {
  auto ask = asks_.extract(token);
  if (!ask.empty()) ask.mapped().done(std::move(result));
}

/// Some of the uncommitted entries reached a majority; the next controller starts with those.
void MetadataQuorum::move() {
  if (!controller_.is_active()) return;
  ++reign_;
  reply(controller_.resign());
  controller_ = controller::Controller(images_.back(), settings_, random_.fork());
  auto survivors = has_majority() ? random_.below(uncommitted_.size() + 1) : 0;
  for (const auto& records : std::exchange(uncommitted_, {})) {
    if (survivors == 0) break;
    --survivors;
    CHECK(controller_.apply(records));
    note(controller_.committed());
  }
  scheduler_.after(Duration(random_.between(0, kLeaderlessMax.count())), [this] { elect(); });
}

void MetadataQuorum::elect() {
  if (voters_ && !voters_->try_elect(random_, committed()->end_offset(), scheduler_.now()))
    return scheduler_.after(kAskAgain, [this] { elect(); });
  controller_.become_active(scheduler_.now());
}

}  // namespace millrace::sim
