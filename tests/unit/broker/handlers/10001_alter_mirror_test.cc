#include "broker/handlers/10001_alter_mirror.h"

#include "broker/limits.h"
#include "tests/unit/broker/mirror/mirror_fixture.h"

namespace millrace::broker {
namespace {

TEST_CASE("alter mirror: an invalid request is rejected with its cause") {
  MirrorFixture f;
  const auto rejects = [&](std::string_view cause, auto change) {
    const kafka::AlterMirrorRequest valid = f.request;
    change(f.request);
    REQUIRE(has_text(f.alter(MirrorAction::kCreate).error_message.value_or(""), cause));
    f.request = valid;
  };
  rejects("name", [](auto& r) { r.name = "../secrets"; });
  rejects("name", [](auto& r) { r.name.assign(controller::kMirrorNameBytesMax + 1, 'm'); });
  rejects("at least one pattern", [](auto& r) { r.topic_patterns.clear(); });
  rejects("all names are '.*'", [](auto& r) { r.group_patterns = {"*"}; });
  rejects("shorter ones",
          [](auto& r) { r.topic_patterns = {std::string(kPatternBytesMax + 1, 't')}; });
  rejects("one pattern can match",
          [](auto& r) { r.topic_patterns.assign(kMirrorPatternsMax + 1, "t"); });
  rejects("negative", [](auto& r) { r.max_bytes_per_second = -1; });
  rejects("the id of this cluster",
          [&](auto& r) { r.source_cluster_id = f.broker.image().full_cluster_id().to_string(); });
  REQUIRE(has_text(f.alter(MirrorAction::kPause).error_message.value_or(""), "no mirror 'old'"));
  for (std::size_t i = 0; i < controller::kMirrorsMax; ++i) {
    f.request.name = std::to_string(i);
    REQUIRE(f.alter(MirrorAction::kCreate).error_code == kOk);
  }
  rejects("exists already", [](auto& /*request*/) {});
  rejects("at most 32 mirrors", [](auto& r) { r.name = "more"; });
}

TEST_CASE("alter mirror: mirrors wait for millrace.version 4") {
  sim::BrokerHarness broker({.older_version = 3});
  kafka::AlterMirrorRequest request;
  request.name = "old";
  request.action = static_cast<std::int8_t>(MirrorAction::kCreate);
  const auto response = broker.ask<kafka::AlterMirrorResponse>(0, request);
  REQUIRE(response.error_code == KafkaError::kUnsupportedVersion);
  REQUIRE(has_text(response.error_message.value_or(""), "millrace.version"));
}

}  // namespace
}  // namespace millrace::broker
