#include "cli/apply/spec_export.h"

#include <fmt/format.h>

#include <array>
#include <charconv>

#include "base/settings/settings_table.h"
#include "cli/apply/apply_plan.h"
#include "cli/apply/config_values.h"
#include "cli/output/yaml.h"
#include "cli/quota/quota_requests.h"

namespace millrace::cli {

namespace {

Json exported_config_value(const std::string& name, const std::string& value) {
  const std::string text = readable_config_value(name, canonical_config_value(name, value));
  if (text == "default") return Json::array({text});  // alone, the word would remove the setting
  if (text == "true" || text == "false") return text == "true";
  const auto number = config_number(text);
  return number && std::to_string(*number) == text ? Json(*number) : Json(text);
}

Json exported_topic(const std::string& name, const LiveTopic& topic) {
  Json item{{"name", name},
            {"partitions", topic.partitions},
            {"replication-factor", topic.replication_factor}};
  for (const auto& [key, config] : topic.configs) {
    // Throttled replicas belong to a reassignment, and name this cluster's nodes.
    if (config.is_own && !key.ends_with(".throttled.replicas"))
      item["config"][key] = exported_config_value(key, config.value);
  }
  return item;
}

Json exported_acls(const std::set<AclEntry>& acls) {
  std::map<AclEntry, std::vector<std::string>> grouped;
  for (AclEntry acl : acls) {
    const std::int8_t operation = std::exchange(acl.operation, std::int8_t{0});
    grouped[acl].push_back(word_of(operation_words(), operation));
  }
  Json items = Json::array();
  for (const auto& [acl, operations] : grouped) {
    Json& item = items.emplace_back();
    item["principal"] = acl.principal;
    item[word_of(permission_words(), acl.permission)] =
        operations.size() == 1 ? Json(operations.front()) : Json(operations);
    item[word_of(resource_words(), acl.resource_type)] =
        is_cluster_acl(acl) ? Json(true) : Json(acl.resource_name);
    if (acl.pattern_type != kLiteralPattern)
      item["pattern"] = word_of(pattern_words(), acl.pattern_type);
    if (acl.host != "*") item["host"] = acl.host;
  }
  return items;
}

/// Avoids exponents, which quotas do not take.
Json exported_quota_value(double value) {
  if (Json number = quota_number(value); number.dump().find('e') == std::string::npos)
    return number;
  std::array<char, 400> digits{};  // enough for every double
  return std::string(
      digits.data(),
      std::to_chars(digits.begin(), digits.end(), value, std::chars_format::fixed).ptr);
}

Json exported_quotas(const std::map<controller::QuotaId, double>& quotas) {
  std::map<controller::QuotaEntity, Json> grouped;
  for (const auto& [id, value] : quotas)
    grouped[id.entity][std::string(name_of(id.key))] = exported_quota_value(value);
  Json items = Json::array();
  for (const auto& [entity, limits] : grouped) {
    Json& item = items.emplace_back();
    for (const controller::EntityType& type : controller::kEntityTypes) {
      const controller::EntityPart& part = entity.*type.part;
      if (part.kind == controller::EntityPart::Kind::kNamed)
        item[std::string(type.name)] = part.name;
      if (part.kind == controller::EntityPart::Kind::kDefault)
        item[fmt::format("default-{}", type.name)] = true;
    }
    item["config"] = limits;
  }
  return items;
}

}  // namespace

std::string exported_spec(const LiveCluster& live) {
  Json file;
  for (const auto& [name, topic] : live.topics)
    file["topics"].push_back(exported_topic(name, topic));
  if (live.acls) file["acls"] = exported_acls(*live.acls);
  if (live.quotas) file["quotas"] = exported_quotas(*live.quotas);
  if (file.empty()) file["topics"] = Json::array();
  return yaml_text(file);
}

std::vector<std::string> inherited_retention_warnings(const LiveCluster& live) {
  std::vector<std::string> warnings;
  for (const std::string key : {"cleanup.policy", "retention.ms", "retention.bytes"}) {
    const std::string_view usual = find_setting(key, SettingScope::kTopic)->fallback;
    for (const auto& [name, topic] : live.topics) {
      const auto config = topic.configs.find(key);
      if (config == topic.configs.end() || config->second.is_own || config->second.value == usual)
        continue;
      warnings.push_back(
          fmt::format("topics such as {} inherit {}={} from this cluster; the file does not carry "
                      "that to another one",
                      name, key, readable_config_value(key, config->second.value)));
      break;
    }
  }
  return warnings;
}

}  // namespace millrace::cli
