#include "tests/unit/controller/ops/three_brokers.h"

namespace millrace::controller {
namespace {

constexpr const char* kOffsets = "__consumer_offsets";

NewTopic offsets_topic(const char* cleanup = nullptr) {
  NewTopic topic{.name = kOffsets, .partitions = 1, .replication_factor = 1};
  if (cleanup != nullptr) topic.configs.emplace_back("cleanup.policy", cleanup);
  return topic;
}

AlterConfigs with_cleanup(ConfigOperation operation, std::optional<std::string> value) {
  return {{{ConfigResource::kTopic, kOffsets, {{"cleanup.policy", operation, std::move(value)}}}}};
}

}  // namespace

TEST_CASE("the topic of committed offsets stays compacted when it is created or altered") {
  ThreeBrokers f;
  const auto cleanup = [&] {
    return f.controller.committed()->topic(kOffsets)->configs.at("cleanup.policy");
  };
  const auto refused = f.run(CreateTopics{{offsets_topic("delete")}}).items.at(0).error;
  REQUIRE(refused->code == ErrorCode::kInvalidConfig);
  REQUIRE(refused->message.find("consumer groups have committed") != std::string::npos);
  REQUIRE(!f.run(CreateTopics{{offsets_topic()}}).items.at(0).error);
  REQUIRE(cleanup() == "compact");
  const auto set = with_cleanup(ConfigOperation::kSet, "compact,delete");
  REQUIRE(f.run(set).items.at(0).error->code == ErrorCode::kInvalidConfig);
  REQUIRE(!f.run(with_cleanup(ConfigOperation::kDelete, std::nullopt)).items.at(0).error);
  REQUIRE(cleanup() == "compact");
}

}  // namespace millrace::controller
