#include "cli/copy/copy_progress.h"

#include <algorithm>

#include "security/web/json_text.h"

namespace millrace::cli {
namespace {

constexpr const char* kCopyFormatField = "millrace_copy";
constexpr int kCopyFormat = 1;

/// nlohmann's own comparison takes the largest unsigned numbers for negative ones.
bool is_number_up_to(const nlohmann::json& value, std::uint64_t max) {
  return value.is_number_unsigned() && value.get<std::uint64_t>() <= max;
}

}  // namespace

std::optional<CopyProgress> CopyProgress::parse(std::int64_t offset, const std::string& metadata) {
  nlohmann::json json = web::parse_object(metadata);
  if (json[kCopyFormatField] != kCopyFormat) return std::nullopt;
  CopyProgress progress;
  progress.position_ = offset;
  if (json["until"].is_number_integer())
    progress.plan.until = TimestampMs(json["until"].get<std::int64_t>());
  if (json["since"].is_number_integer())
    progress.plan.since = TimestampMs(json["since"].get<std::int64_t>());
  progress.has_gap = json["gap"] == true;
  progress.plan.identity = web::string_member(json, "identity");
  if (!is_number_up_to(json["partitions"], INT32_MAX)) return std::nullopt;
  progress.plan.partition_count = json["partitions"].get<std::int32_t>();
  for (const auto& each : json["behind"].items()) {
    if (!is_number_up_to(each.value(), INT64_MAX)) return std::nullopt;
    progress.behind_[each.key()] = each.value().get<std::int64_t>();
  }
  return progress;
}

std::string CopyProgress::metadata() const {
  nlohmann::json json{{kCopyFormatField, kCopyFormat},
                      {"identity", plan.identity},
                      {"partitions", plan.partition_count}};
  if (plan.until) json["until"] = plan.until->value();
  if (plan.since) json["since"] = plan.since->value();
  if (has_gap) json["gap"] = true;
  if (!behind_.empty()) json["behind"] = behind_;
  return json.dump();
}

std::int64_t CopyProgress::first_pending() const {
  std::int64_t first = position_;
  for (const auto& [origin, offset] : behind_) first = std::min(first, offset);
  return first;
}

bool CopyProgress::is_pending(std::int64_t offset, const std::string& origin) const {
  const auto found = behind_.find(origin);
  return offset >= (found == behind_.end() ? position_ : found->second);
}

void CopyProgress::on_blocked(std::int64_t offset, const std::string& origin) {
  if (blocked_.insert(origin).second) behind_[origin] = offset;
}

void CopyProgress::on_read(std::int64_t end) {
  position_ = std::max(position_, end);
  for (auto& [origin, offset] : behind_) {
    if (!blocked_.contains(origin)) offset = std::max(offset, end);
  }
  std::erase_if(behind_, [&](const auto& each) { return each.second >= position_; });
}

}  // namespace millrace::cli
