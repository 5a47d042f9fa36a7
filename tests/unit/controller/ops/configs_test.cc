#include "controller/metadata/codec.h"
#include "tests/unit/controller/ops/three_brokers.h"

namespace millrace::controller {

TEST_CASE("millrace.conditions needs the version at which every leader checks conditions") {
  const auto version = GENERATE(as<std::int16_t>(), kConditionsVersion - 1, kConditionsVersion);
  ThreeBrokers cluster({}, 3, 1, version);
  NewTopic topic;
  topic.name = "new";
  topic.configs = {{"millrace.conditions", "true"}};
  const AlterConfig existing{
      ConfigResource::kTopic, "t", {{"millrace.conditions", ConfigOperation::kSet, "true"}}};
  for (const CommandResult& result :
       {cluster.run(CreateTopics{{topic}}), cluster.run(AlterConfigs{{existing}})}) {
    const std::optional<Error>& error = result.items.at(0).error;
    REQUIRE(error.has_value() == (version < kConditionsVersion));
    if (error) REQUIRE_SAME_CODE(error->code, ErrorCode::kUnsupportedVersion);
  }
}

}  // namespace millrace::controller
