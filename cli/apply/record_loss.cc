#include "cli/apply/record_loss.h"

#include <algorithm>

#include "cli/apply/config_values.h"

namespace millrace::cli {

namespace {

/// A topic's effective settings before and after a change.
class ConfigTransition {
 public:
  ConfigTransition(const LiveTopic& live, const WantedTopic& wanted)
      : live_(live), wanted_(wanted) {}

  [[nodiscard]] std::string before(const std::string& name) const {
    const auto found = live_.configs.find(name);
    return found == live_.configs.end() ? "" : found->second.value;
  }

  [[nodiscard]] std::optional<std::string> after(const std::string& name) const {
    const auto wanted = wanted_.configs.find(name);
    const bool is_named = wanted != wanted_.configs.end();
    if (is_named && wanted->second.value) return wanted->second.value;
    const auto live = live_.configs.find(name);
    if (live == live_.configs.end()) return std::nullopt;
    return is_named && live->second.is_own ? live->second.inherited : live->second.value;
  }

  [[nodiscard]] bool had_policy(const std::string& policy) const {
    return config_list(before("cleanup.policy")).contains(policy);
  }
  [[nodiscard]] bool will_have_policy(const std::string& policy) const {
    return config_list(after("cleanup.policy").value_or(policy)).contains(policy);
  }
  [[nodiscard]] bool will_expire_records() const {
    return will_have_policy("delete") &&
           std::min(limit_after("retention.ms"), limit_after("retention.bytes")) < kUnlimited;
  }
  [[nodiscard]] bool shrinks(const std::string& name) const {
    return limit_after(name) < limit_of(before(name));
  }

 private:
  static constexpr std::int64_t kUnlimited = INT64_MAX;

  static std::int64_t limit_of(const std::string& text) {
    const std::int64_t number = config_number(text).value_or(-1);
    return number < 0 ? kUnlimited : number;
  }
  [[nodiscard]] std::int64_t limit_after(const std::string& name) const {
    return limit_of(after(name).value_or("0"));
  }

  const LiveTopic& live_;
  const WantedTopic& wanted_;
};

std::string loss_by_retention(const std::string& name, const ConfigTransition& change) {
  if (name == "cleanup.policy" && !change.had_policy("delete"))
    return "records beyond the retention, even the last of a key";
  if ((name == "retention.ms" || name == "retention.bytes") && change.shrinks(name))
    return "records beyond the new retention";
  const std::string groups = "millrace.retention.groups";
  const auto awaited = config_list(change.before(groups));
  if (awaited.empty() || !name.starts_with(groups)) return "";
  const bool waits_less =
      name == groups ? !std::ranges::includes(config_list(change.after(name).value_or("")), awaited)
                     : change.shrinks(name);
  return waits_less ? "records that a group has not read" : "";
}

std::string loss_by_compaction(const std::string& name, const ConfigTransition& change) {
  if (name == "cleanup.policy" && !change.had_policy("compact"))
    return "all but the last record of each key";
  if (name == "min.compaction.lag.ms" && change.shrinks(name)) return "overwritten records sooner";
  if (name == "delete.retention.ms" && change.shrinks(name)) return "tombstones sooner";
  return "";
}

}  // namespace

std::string describe_record_loss(const std::string& name, const LiveTopic& live,
                                 const WantedTopic& wanted, bool is_millrace) {
  const ConfigTransition change(live, wanted);
  // Millrace keeps uploaded records until retention deletes them.
  if (name == "remote.storage.enable" && !is_millrace && change.before(name) == "true" &&
      change.after(name) != "true")
    return "the records in remote storage";
  std::string loss;
  if (change.will_expire_records()) loss = loss_by_retention(name, change);
  if (loss.empty() && change.will_have_policy("compact")) loss = loss_by_compaction(name, change);
  return loss;
}

}  // namespace millrace::cli
