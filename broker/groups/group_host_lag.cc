#include "broker/groups/group_host.h"
#include "broker/limits.h"
#include "controller/metadata/codec.h"

/// How far the groups on this shard are behind, for metrics: the leaders of their partitions know.
namespace millrace::broker {

/// For one partition of __consumer_offsets in a tick, so that many groups do not hold up the loop.
void GroupHost::ask_for_lags() {
  Led* next = nullptr;
  for (auto& [id, led] : led_) {
    const bool is_due = logs_.is_loaded(id) && led.next_lags <= now_.mono;
    if (is_due && (next == nullptr || led.next_lags < next->next_lags)) next = &led;
  }
  if (next != nullptr) ask_for_lags(*next);
}

void GroupHost::ask_for_lags(Led& led) {
  led.next_lags = now_.mono + kLagInterval;
  for (const auto& [name, group] : led.groups->groups()) {
    for (const auto& [partition, committed] : group.offsets) {
      if (const auto* const topic = image_->topic(std::string_view(partition.first)))
        led.lags.note(name, {topic->id, partition.second}, committed.offset);
    }
  }
  const bool others_answer = image_->version_level() >= controller::kLagVersion;
  for (LagRequest& ask : led.lags.take_questions()) {
    const controller::Partition* const state = image_->partition(ask.id);
    if (state == nullptr || state->leader == kNoNode) continue;
    ask.leader_epoch = state->leader_epoch;
    ask.session = SessionNumber(self_.value());
    if (others_answer || state->leader == node_)
      output_.replica_messages.emplace_back(state->leader, std::move(ask));
  }
}

void GroupHost::on(const LagResponse& answer) {
  for (auto& [id, led] : led_) led.lags.on_answer(answer, now_);
}

std::vector<GroupStats> GroupHost::stats() const {
  std::vector<GroupStats> stats;
  for (const auto& [id, led] : led_) {
    const std::size_t first = stats.size();
    if (logs_.is_loaded(id)) led.groups->add_stats(stats);
    for (GroupStats& group : std::span(stats).subspan(first)) {
      for (auto& committed : group.offsets) {
        if (const auto* const topic = image_->topic(std::string_view(committed.topic)))
          committed.lag = led.lags.lag(group.id, {topic->id, committed.partition}, now_.mono);
      }
    }
  }
  return stats;
}

}  // namespace millrace::broker
