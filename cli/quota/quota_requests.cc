#include "cli/quota/quota_requests.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "base/ip_address.h"
#include "cli/text/quantity.h"
#include "proto/kafka/messages/alter_client_quotas.h"
#include "proto/kafka/messages/describe_client_quotas.h"

namespace millrace::cli {
namespace {

using controller::EntityPart;
using controller::EntityType;
using controller::kEntityTypes;
using controller::QuotaEntity;

std::optional<std::string> name_or_default(const EntityPart& part) {
  return part.kind == EntityPart::Kind::kNamed ? std::optional(part.name) : std::nullopt;
}

Json entity_part_json(const EntityPart& part) {
  return part.is_present() ? Json(name_or_default(part).value_or("<default>")) : Json();
}

}  // namespace

std::vector<Option> quota_entity_options() {
  return {
      {.names = "--user", .value = "NAME", .text = "a user, without User: in front"},
      {.names = "--default-user",
       .text = "each user that has no quota of its own",
       .kind = ValueKind::kFlag},
      {.names = "--client-id", .value = "ID", .text = "a client id"},
      {.names = "--default-client-id",
       .text = "each client id that has no quota of its own",
       .kind = ValueKind::kFlag},
      {.names = "--ip", .value = "ADDRESS", .text = "an IP address"},
      {.names = "--default-ip",
       .text = "each address that has no quota of its own",
       .kind = ValueKind::kFlag},
  };
}

Answer<QuotaEntity> chosen_entity(const Invocation& invocation) {
  QuotaEntity entity;
  for (const EntityType& type : kEntityTypes) {
    const std::string named = fmt::format("--{}", type.name);
    const std::string by_default = fmt::format("--default-{}", type.name);
    if (invocation.has(named) && invocation.has(by_default))
      return problem(
          usage_problem(named, fmt::format("give {} or {}, not both", named, by_default)));
    if (invocation.has(named) || invocation.has(by_default))
      entity.*type.part = EntityPart::of(invocation.text(named));
  }
  if (auto address = canonical_ip_address(entity.ip.name)) entity.ip.name = *std::move(address);
  return entity;
}

Answer<controller::QuotaKey> quota_key_named(const std::string& name) {
  const auto key = controller::parse_quota_key(name);
  if (!key) return problem(usage_problem(name, key.error().message));
  return *key;
}

Answer<controller::QuotaChange> parse_quota_change(const std::string& name, std::string_view text) {
  CLI_LET(key, quota_key_named(name));
  const std::string argument = fmt::format("{}={}", name, text);
  const bool is_bytes = key == controller::QuotaKey::kProducerByteRate ||
                        key == controller::QuotaKey::kConsumerByteRate;
  if (is_bytes && text.ends_with("/s")) text.remove_suffix(2);
  if (const auto number = read_decimal(text)) return controller::QuotaChange{key, number};
  if (const auto bytes = is_bytes ? read_bytes(text) : std::nullopt)
    return controller::QuotaChange{key, std::round(*bytes)};
  return problem(
      usage_problem(argument, fmt::format("{}: {} takes a number above 0{}", argument, name,
                                          is_bytes ? ", or a size such as 10MB or 1GiB" : "")));
}

Answer<void> check_alteration(const controller::QuotaAlteration& alteration) {
  if (alteration.entity == QuotaEntity()) {
    return problem(usage_problem("--user", "the command names no user, client id or address",
                                 "give --user, --client-id or --ip, or --default-user, "
                                 "--default-client-id or --default-ip"));
  }
  const Status checked = controller::check_quota_alteration(alteration);
  if (!checked) return problem(usage_problem(describe(alteration.entity), checked.error().message));
  return {};
}

Answer<std::vector<QuotaItem>> describe_quotas(Client& client, const QuotaEntity& filter,
                                               bool is_exact) {
  kafka::DescribeClientQuotasRequest request;
  request.strict = is_exact;
  for (const EntityType& type : kEntityTypes) {
    const EntityPart& part = filter.*type.part;
    if (!part.is_present()) continue;
    const std::int8_t match_type = part.kind == EntityPart::Kind::kNamed ? 0 : 1;
    request.components.push_back({std::string(type.name), match_type, name_or_default(part), {}});
  }
  CLI_LET(response,
          client.ask<kafka::DescribeClientQuotasResponse>([&](std::int16_t) { return request; }));
  if (response.error_code != kafka::KafkaError::kNone || !response.entries) {
    return problem(refused_by_node(response.error_code, response.error_message.value_or(""),
                                   describe(filter), "cannot list quotas"));
  }
  std::vector<QuotaItem> quotas;
  for (const auto& entry : *response.entries) {
    QuotaEntity entity;
    for (const auto& part : entry.entity) {
      if (const auto type = controller::parse_entity_type(part.entity_type))
        entity.*type->part = EntityPart::of(part.entity_name);
    }
    for (const auto& value : entry.values) quotas.push_back({entity, value.key, value.value});
  }
  std::ranges::sort(quotas, {},
                    [](const QuotaItem& each) { return std::tie(each.entity, each.key); });
  return quotas;
}

Answer<void> alter_quotas(Client& client, const controller::QuotaAlteration& alteration,
                          bool validate_only) {
  kafka::AlterClientQuotasRequest request;
  request.validate_only = validate_only;
  auto& entry = request.entries.emplace_back();
  for (const EntityType& type : kEntityTypes) {
    const EntityPart& part = alteration.entity.*type.part;
    if (part.is_present())
      entry.entity.push_back({std::string(type.name), name_or_default(part), {}});
  }
  for (const auto& [key, value] : alteration.changes)
    entry.ops.push_back({std::string(name_of(key)), value.value_or(0), !value, {}});
  CLI_LET(response, client.change<kafka::AlterClientQuotasResponse>(
                        [&](std::int16_t) { return request; },
                        [](const auto& each) {
                          return !each.entries.empty() && each.entries.front().error_code ==
                                                              kafka::KafkaError::kNotController;
                        }));
  const std::string target = describe(alteration.entity);
  for (const auto& result : response.entries) {
    if (result.error_code == kafka::KafkaError::kNone) continue;
    return problem(refused_by_node(result.error_code, result.error_message.value_or(""), target,
                                   "cannot change the quotas of " + target));
  }
  return {};
}

Json quota_number(double value) {
  constexpr double kExactMax = 1e15;
  if (value == std::floor(value) && std::abs(value) < kExactMax)
    return static_cast<std::int64_t>(value);
  return value;
}

Json quota_json(const QuotaItem& quota, const char* result) {
  Json json{{"user", entity_part_json(quota.entity.user)},
            {"client_id", entity_part_json(quota.entity.client_id)},
            {"ip", entity_part_json(quota.entity.ip)},
            {"key", quota.key},
            {"value", quota_number(quota.value)}};
  if (result != nullptr) json["result"] = result;
  return json;
}

Shape quota_shape(const std::string& result_text) {
  Shape shape;
  shape.fields = {{"user", FieldType::kString, "a user, or <default>", true},
                  {"client_id", FieldType::kString, "a client id, or <default>", true},
                  {"ip", FieldType::kString, "an IP address, or <default>", true},
                  {"key", FieldType::kString, "what is limited, such as producer_byte_rate"},
                  {"value", FieldType::kNumber, "the limit on each node"}};
  shape.columns = {{"USER", "user"},
                   {"CLIENT-ID", "client_id"},
                   {"IP", "ip"},
                   {"QUOTA", "key"},
                   {"VALUE", "value"}};
  shape.name = "key";
  if (result_text.empty()) return shape;
  shape.fields.push_back({"result", FieldType::kString, result_text});
  shape.columns.push_back({"RESULT", "result"});
  return shape;
}

}  // namespace millrace::cli
