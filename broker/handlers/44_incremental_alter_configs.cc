#include "broker/handlers/44_incremental_alter_configs.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/handler_support/pending_alter_configs.h"
#include "broker/loggers.h"
#include "broker/requests/error_map.h"
#include "controller/metadata/broker_flags.h"

namespace millrace::broker {

namespace {

using Request = kafka::IncrementalAlterConfigsRequest;

bool is_known(std::int8_t operation) {
  return operation >= static_cast<std::int8_t>(controller::ConfigOperation::kSet) &&
         operation <= static_cast<std::int8_t>(controller::ConfigOperation::kSubtract);
}

/// Loggers are this node's own and take effect at once: all changes of a resource, or none.
Status alter_loggers(const ShardConfig& node, const Request::AlterConfigsResource& resource,
                     bool validate_only) {
  if (resource.resource_name != to_string(node.node_id)) {
    return fail(ErrorCode::kInvalidRequest,
                fmt::format("this is node {}; ask node {} for its loggers", node.node_id.value(),
                            resource.resource_name));
  }
  for (const bool only_check : {true, false}) {
    if (validate_only && !only_check) break;
    for (const auto& config : resource.configs) {
      const auto operation = static_cast<controller::ConfigOperation>(config.config_operation);
      const bool is_set = operation == controller::ConfigOperation::kSet && config.value;
      if (!is_set && operation != controller::ConfigOperation::kDelete)
        return fail(ErrorCode::kInvalidRequest, "a logger's level can only be set or deleted");
      RETURN_IF_ERROR(
          node.loggers->set(config.name, is_set ? config.value : std::nullopt, only_check));
    }
  }
  return {};
}

/// The controller does not know the path of this node's only log directory.
std::optional<std::string> value_to_store(const ShardConfig& node,
                                          const Request::AlterConfigsResource& resource,
                                          const Request::AlterableConfig& config) {
  const bool names_own_directory = config.name == controller::kCordonedSetting &&
                                   resource.resource_name == to_string(node.node_id) &&
                                   config.value == node.log_directory;
  return names_own_directory ? "*" : config.value;
}

/// Scripts make Kafka reload a certificate by setting its file to the path that it has already.
/// This node reloads changed files by itself, so there is nothing to do or to store.
bool is_certificate_reload(const ShardConfig& node, const Request::AlterConfigsResource& resource,
                           const Request::AlterableConfig& config) {
  if (resource.resource_type != kBrokerResource ||
      resource.resource_name != to_string(node.node_id))
    return false;
  const SettingSpec* const spec = find_listener_setting(config.name);
  const std::string_view key = spec != nullptr ? spec->name : std::string_view(config.name);
  if (key != "ssl.keystore.location" && key != "ssl.truststore.location") return false;
  const Settings& settings = *node.settings;
  return config.value ==
         (settings.is_set(config.name) ? settings.text(config.name) : settings.text(key));
}

}  // namespace

void start_incremental_alter_configs(HandlerContext& context, Call call, Request request) {
  const Access access = context.access(call);
  auto altering =
      std::make_unique<PendingAlterConfigs<kafka::IncrementalAlterConfigsResponse>>(call);
  altering->command.validate_only = request.validate_only;
  for (const auto& resource : request.resources) {
    if (resource.resource_type == kBrokerLoggerResource && context.config().loggers != nullptr) {
      if (!altering->append_result(access, resource.resource_type, resource.resource_name))
        continue;
      const auto altered = alter_loggers(context.config(), resource, request.validate_only);
      if (altered) continue;
      altering->response.responses.back().error_code = to_kafka(altered.error().code);
      altering->response.responses.back().error_message = altered.error().message;
      continue;
    }
    auto* const changes = altering->add(access, resource.resource_type, resource.resource_name);
    if (changes == nullptr) continue;
    const bool all_known =
        std::all_of(resource.configs.begin(), resource.configs.end(),
                    [](const auto& config) { return is_known(config.config_operation); });
    if (!all_known) {
      altering->refuse_last("operations are 0 set, 1 delete, 2 append and 3 subtract");
      continue;
    }
    const bool all_there =
        std::all_of(resource.configs.begin(), resource.configs.end(), [](const auto& config) {
          return config.value || config.config_operation ==
                                     static_cast<std::int8_t>(controller::ConfigOperation::kDelete);
        });
    if (!all_there) {
      altering->refuse_last("only the delete operation may have a null value");
      continue;
    }
    for (const auto& config : resource.configs) {
      if (is_certificate_reload(context.config(), resource, config)) continue;
      changes->push_back({config.name,
                          static_cast<controller::ConfigOperation>(config.config_operation),
                          value_to_store(context.config(), resource, config)});
    }
    altering->check_dead_letter_topic(access, context.metadata().image());
  }
  submit_or_reply(context, std::move(altering));
}

}  // namespace millrace::broker
