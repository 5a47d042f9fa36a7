#pragma once

#include <vector>

#include "cli/command.h"
#include "cli/context.h"
#include "controller/metadata/quota.h"

/// What the commands that set, list and delete quotas share.
namespace millrace::cli {

/// One quota. The key is text, because a Kafka cluster may have keys of its own.
struct QuotaItem {
  controller::QuotaEntity entity;
  std::string key;
  double value = 0;
};

/// --user, --client-id and --ip, and a flag for the default of each.
std::vector<Option> quota_entity_options();
/// The result has no parts if no option is given. Problems: a name together with its default.
Answer<controller::QuotaEntity> chosen_entity(const Invocation& invocation);
/// Problems: the name is none of Kafka's quota keys.
Answer<controller::QuotaKey> quota_key_named(const std::string& name);
/// Parses a number or, for a byte rate, a size such as 10MB.
Answer<controller::QuotaChange> parse_quota_change(const std::string& name, std::string_view text);
/// Problems: the cluster would refuse the alteration.
Answer<void> check_alteration(const controller::QuotaAlteration& alteration);

/// Returns the quotas whose entity has the parts of `filter` and, with `is_exact`, no others.
Answer<std::vector<QuotaItem>> describe_quotas(Client& client,
                                               const controller::QuotaEntity& filter,
                                               bool is_exact);
Answer<void> alter_quotas(Client& client, const controller::QuotaAlteration& alteration,
                          bool validate_only);

/// Writes a whole number without a decimal point.
Json quota_number(double value);
/// `result` may be null.
Json quota_json(const QuotaItem& quota, const char* result);
/// `result_text` describes the field "result"; if it is empty, there is no such field.
Shape quota_shape(const std::string& result_text);

}  // namespace millrace::cli
