#include "broker/handlers/33_alter_configs.h"

#include <algorithm>

#include "broker/handler_support/pending_alter_configs.h"

namespace millrace::broker {

void start_alter_configs(HandlerContext& context, Call call, kafka::AlterConfigsRequest request) {
  const Access access = context.access(call);
  auto altering = std::make_unique<PendingAlterConfigs<kafka::AlterConfigsResponse>>(call);
  altering->command.replace_all = true;
  altering->command.validate_only = request.validate_only;
  for (const auto& resource : request.resources) {
    auto* const changes = altering->add(access, resource.resource_type, resource.resource_name);
    if (changes == nullptr) continue;
    const bool all_there = std::all_of(resource.configs.begin(), resource.configs.end(),
                                       [](const auto& config) { return config.value; });
    if (!all_there) {
      altering->refuse_last("a setting has a null value; omit the setting to use its default");
      continue;
    }
    for (const auto& config : resource.configs) {
      changes->push_back({config.name, controller::ConfigOperation::kSet, config.value});
    }
    altering->check_dead_letter_topic(access, context.metadata().image());
  }
  submit_or_reply(context, std::move(altering));
}

}  // namespace millrace::broker
