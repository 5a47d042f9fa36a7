#include "cli/apply/plan_diff.h"

#include <fmt/format.h>

#include "cli/apply/config_values.h"
#include "cli/output/table.h"

namespace millrace::cli {

namespace {

std::string shown_config_value(const std::string& name, const std::optional<std::string>& value,
                               bool is_own) {
  if (!value) return "default";
  const std::string text = value->empty() ? "\"\"" : readable_config_value(name, *value);
  return is_own ? text : fmt::format("default ({})", text);
}

void add_topic_diff(const PlannedTopic& topic, bool accepts_loss, std::vector<DiffRow>& rows) {
  const DiffRow whole{topic.is_new() ? "create" : "update", "topic", topic.name};
  const auto add = [&](const std::string& key, std::string after) -> DiffRow& {
    DiffRow& row = rows.emplace_back(whole);
    row.key = key;
    row.after = std::move(after);
    return row;
  };
  if (topic.is_new()) rows.push_back(whole);
  if (topic.partitions) {
    DiffRow& row = add("partitions", std::to_string(*topic.partitions));
    if (!topic.is_new()) {
      row.before = std::to_string(topic.partitions_before);
      row.warning = "moves keys to other partitions, which breaks their order; cannot be undone";
    }
  }
  if (topic.replication_factor)
    add("replication-factor", std::to_string(*topic.replication_factor));
  for (const PlannedConfig& config : topic.configs) {
    const auto& effective = config.after ? config.after : config.before->inherited;
    DiffRow& row =
        add(config.name, shown_config_value(config.name, effective, config.after.has_value()));
    if (config.before)
      row.before = shown_config_value(config.name, config.before->value, config.before->is_own);
    row.deletes_records = !config.loss.empty();
    if (row.deletes_records)
      row.warning = fmt::format("{} {}{}", effective ? "deletes" : "may delete", config.loss,
                                accepts_loss ? "" : " (needs --accept-loss)");
  }
}

DiffRow quota_diff(const PlannedQuota& quota) {
  DiffRow row{quota.before ? "update" : "create", "quota", describe(quota.id.entity),
              std::string(name_of(quota.id.key))};
  if (!quota.after) row.action = "delete";
  if (quota.before) row.before = fmt::format("{}", *quota.before);
  if (quota.after) row.after = fmt::format("{}", *quota.after);
  return row;
}

char diff_sign(const std::string& action) {
  if (action == "create") return '+';
  return action == "delete" ? '-' : '~';
}

}  // namespace

std::vector<DiffRow> diff_rows(const ApplyPlan& plan) {
  std::vector<DiffRow> rows;
  rows.reserve(plan.added_acls.size());
  for (const AclEntry& acl : plan.added_acls) rows.push_back({"create", "acl", acl_sentence(acl)});
  for (const PlannedTopic& topic : plan.topics) add_topic_diff(topic, plan.accepts_loss, rows);
  for (const PlannedQuota& quota : plan.quotas) rows.push_back(quota_diff(quota));
  for (const AclEntry& acl : plan.removed_acls)
    rows.push_back({"delete", "acl", acl_sentence(acl)});
  return rows;
}

std::string diff_text(const std::vector<DiffRow>& rows) {
  std::string text;
  std::string last_heading;
  for (const DiffRow& row : rows) {
    std::string heading =
        fmt::format("{} {} {}\n", diff_sign(row.action), row.kind, printable(row.name));
    if (heading != last_heading) text += heading;
    last_heading = std::move(heading);
    if (row.before)
      text += fmt::format("-     {}: {}\n", printable(*row.key), printable(*row.before));
    if (row.after)
      text += fmt::format("+     {}: {}\n", printable(*row.key), printable(*row.after));
    if (row.warning) text += fmt::format("!     {}\n", *row.warning);
  }
  return text;
}

std::string diff_summary(const ApplyPlan& plan) {
  std::vector<std::string> parts;
  const auto add = [&](std::size_t count, const char* noun) {
    if (count > 0) parts.push_back(fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s"));
  };
  add(plan.topics.size(), "topic");
  add(plan.added_acls.size() + plan.removed_acls.size(), "ACL");
  add(plan.quotas.size(), "quota");
  return fmt::format("{}", fmt::join(parts, ", "));
}

}  // namespace millrace::cli
