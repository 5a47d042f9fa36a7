#include "node/assembly/readiness.h"

#include <nlohmann/json.hpp>

namespace millrace::node {

void Readiness::set_waiting(const std::string& subject, std::string reason) {
  const MutexLock lock(mutex_);
  reasons_[subject] = std::move(reason);
}

void Readiness::set_done(const std::string& subject) {
  const MutexLock lock(mutex_);
  reasons_.erase(subject);
}

bool Readiness::is_ready() const {
  const MutexLock lock(mutex_);
  return reasons_.empty();
}

void Readiness::set_warning(const std::string& subject, Warning warning) {
  const MutexLock lock(mutex_);
  if (warning) {
    warnings_[subject] = std::move(warning);
  } else {
    warnings_.erase(subject);
  }
}

std::string Readiness::to_json(const std::string& rollout) const {
  const MutexLock lock(mutex_);
  auto reasons = nlohmann::json::array();
  for (const auto& [subject, reason] : reasons_)
    reasons.push_back({{"subject", subject}, {"reason", reason}});
  if (!rollout.empty()) reasons.push_back({{"subject", "rollout"}, {"reason", rollout}});
  auto warnings = nlohmann::json::array();
  for (const auto& [subject, warning] : warnings_) {
    if (const auto reason = warning())
      warnings.push_back({{"subject", subject}, {"reason", *reason}});
  }
  return nlohmann::json{{"ready", reasons_.empty() && rollout.empty()},
                        {"reasons", std::move(reasons)},
                        {"warnings", std::move(warnings)}}
             .dump() +
         "\n";
}

}  // namespace millrace::node
