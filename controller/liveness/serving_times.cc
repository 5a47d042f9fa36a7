#include "controller/liveness/serving_times.h"

#include <utility>

namespace millrace::controller {

void ServingTimes::run(const MetadataImage& image, MonotonicTime now) {
  if (repeat_at_ && now >= *repeat_at_) repeat_at_ = last_check_ = std::nullopt;
  std::erase_if(serving_, [&](const auto& each) {
    const auto* broker = image.broker(each.first);
    return broker == nullptr || broker->fenced || broker->epoch != each.second.epoch;
  });
  for (const auto& [id, broker] : image.brokers()) {
    if (!broker.fenced) serving_.try_emplace(id, Serving{broker.epoch, now});
  }
}

std::optional<ServingTimes::Steady> ServingTimes::take_steady(MonotonicTime now) {
  if (last_check_ && now - *last_check_ < kPreferredElectionInterval) return std::nullopt;
  last_check_ = now;
  Steady steady;
  for (auto& [id, serving] : serving_) {
    if (now - serving.since < kSteadyAfter) continue;
    steady.brokers.insert(id);
    if (!std::exchange(serving.was_steady, true)) steady.has_new = true;
  }
  return steady;
}

}  // namespace millrace::controller
