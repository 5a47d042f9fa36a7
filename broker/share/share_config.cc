#include "broker/share/share_config.h"

#include "controller/metadata/group_settings.h"

namespace millrace::broker {

ShareConfig ShareConfig::from(const Settings& settings, const SettingMap& of_group) {
  const auto number = [&](std::string_view name) {
    return controller::number_of_group_setting(settings, of_group, name);
  };
  const auto text = [&](std::string_view name) {
    return controller::text_of_group_setting(settings, of_group, name);
  };
  const std::string reset = text(controller::kShareAutoOffsetReset);
  const std::string dead_letter_topic = text(controller::kDeadLetterTopic);
  return {std::chrono::milliseconds(number(controller::kShareLockDuration)),
          {static_cast<std::int16_t>(number(controller::kShareDeliveryCountLimit)),
           number(controller::kShareRecordLocksMax), !dead_letter_topic.empty()},
          text(controller::kShareIsolationLevel) == "read_committed",
          text(controller::kShareRenewEnable) == "true",
          reset == "earliest",
          controller::parse_reset_duration(reset),
          dead_letter_topic,
          text(controller::kDeadLetterCopyRecord) == "true"};
}

}  // namespace millrace::broker
