#include "node/kafka_listener/admission.h"

#include "node/assembly/listener_options.h"
#include "tests/support/catch.h"

namespace millrace::node {
namespace {

using namespace std::chrono_literals;

const MonotonicTime kStart(1h);

AdmissionLimits limits_of(const SettingMap& values, SettingSource source = SettingSource::kFile) {
  Settings settings;
  for (const auto& [name, value] : values) REQUIRE_OK(settings.set(name, value, source));
  return admission_limits_of(settings, {{"IN", "PLAINTEXT"}, {"OUT", "PLAINTEXT"}}, 100);
}

/// Connects until a connection is refused. Returns how many were admitted, and the limit.
std::pair<int, std::string> fill(Admission& admission, const char* listener, const char* ip,
                                 MonotonicTime now = kStart) {
  for (int admitted = 0;; ++admitted) {
    if (const auto refusal = admission.admit(listener, ip, now)) return {admitted, refusal->limit};
  }
}

TEST_CASE("admission: connections are limited by address, by listener and in all") {
  Admission admission(limits_of({{"max.connections", "9"},
                                 {"listener.name.out.max.connections", "3"},
                                 {"max.connections.per.ip", "2"},
                                 {"max.connections.per.ip.overrides",
                                  "10.0.0.1:50, [::1]:1,10.0.0.9:0,a.name:7,10.0.0.2"}}),
                      1s);
  using Filled = std::pair<int, std::string>;
  REQUIRE(fill(admission, "IN", "10.0.0.2") == Filled{2, "max.connections.per.ip"});
  REQUIRE(fill(admission, "IN", "::1") == Filled{1, "max.connections.per.ip.overrides"});
  REQUIRE(fill(admission, "IN", "10.0.0.9").first == 0);
  REQUIRE(fill(admission, "OUT", "10.0.0.1") == Filled{3, "listener.name.out.max.connections"});
  REQUIRE(fill(admission, "IN", "10.0.0.1") == Filled{3, "max.connections"});
  admission.leave("OUT", "10.0.0.1");
  REQUIRE(fill(admission, "OUT", "10.0.0.1").first == 1);
}

TEST_CASE("admission: an altered limit leaves connections with which to raise it again") {
  const auto limits =
      limits_of({{"listener.name.in.max.connections", "1"}}, SettingSource::kDynamicCluster);
  REQUIRE(limits.by_listener.at("IN").connections_max == 10);
  REQUIRE(limits.node.connections_max == 100);
}

TEST_CASE("admission: a listener above its rate waits, at most a second for each connection") {
  Admission admission(limits_of({{"listener.name.out.max.connection.creation.rate", "10"}}), 1s);
  for (int i = 0; i < 11; ++i) REQUIRE_FALSE(admission.admit("OUT", "10.0.0.1", kStart));
  REQUIRE(admission.accept_delay("OUT", kStart) == 100ms);
  REQUIRE(admission.accept_delay("IN", kStart) == 0s);
  admission.set_limits(limits_of({{"max.connection.creation.rate", "0"}}));
  REQUIRE_FALSE(admission.admit("OUT", "10.0.0.1", kStart));
  REQUIRE(admission.accept_delay("IN", kStart) == 1s);
}

TEST_CASE("admission: each address has its own connection_creation_rate") {
  Admission admission(limits_of({}), 1s);
  const controller::QuotaId id{{.ip = controller::EntityPart::of(std::nullopt)},
                               controller::QuotaKey::kConnectionCreationRate};
  admission.set_quotas(std::make_shared<const controller::Quotas>(controller::Quotas{{id, 4}}));
  REQUIRE(fill(admission, "IN", "10.0.0.1") ==
          std::pair<int, std::string>(4, "connection_creation_rate"));
  REQUIRE(fill(admission, "IN", "10.0.0.2").first == 4);
  admission.sweep(kStart + 500ms);
  REQUIRE(fill(admission, "OUT", "10.0.0.1", kStart + 500ms).first == 2);
}

}  // namespace
}  // namespace millrace::node
