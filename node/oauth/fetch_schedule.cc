#include "node/oauth/fetch_schedule.h"

#include <algorithm>
#include <functional>

namespace millrace::node {

void KeyFetchSchedule::on_fetched(bool has_succeeded, MonotonicTime now) {
  if (has_succeeded) backoff_.reset();
  earliest_fetch_ = now + kKeyFetchIntervalMin;
  next_fetch_ = std::max(earliest_fetch_,
                         now + (has_succeeded ? options_.refresh_interval : backoff_.next()));
  std::erase_if(missing_since_,
                [&](const auto& each) { return now - each.second >= kMissingKeyMemory; });
}

bool KeyFetchSchedule::request_fetch(const std::string& key_id, MonotonicTime now) {
  const auto missing = missing_since_.find(std::hash<std::string>()(key_id));
  if (missing != missing_since_.end() && now - missing->second < kMissingKeyMemory) return false;
  next_fetch_ = std::min(next_fetch_, earliest_fetch_);
  return true;
}

void KeyFetchSchedule::on_key_missing(const std::string& key_id, MonotonicTime now) {
  if (missing_since_.size() < kMissingKeysMax)
    missing_since_[std::hash<std::string>()(key_id)] = now;
}

}  // namespace millrace::node
