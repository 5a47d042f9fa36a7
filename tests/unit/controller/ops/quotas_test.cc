#include "tests/unit/controller/ops/three_brokers.h"

namespace millrace::controller {
namespace {

QuotaAlteration byte_rate(std::string user, std::optional<double> value) {
  return {{EntityPart::of(std::move(user))}, {{QuotaKey::kProducerByteRate, value}}};
}

struct QuotaCluster : ThreeBrokers {
  QuotaCluster() : ThreeBrokers({}, 3, 1, kQuotasVersion) {}
  [[nodiscard]] const Quotas& quotas() const { return *controller.committed()->quotas(); }
};

TEST_CASE("quotas wait for the cluster's version") {
  ThreeBrokers cluster({}, 3, 1, 3);
  require_refused(cluster.run(AlterQuotas{{byte_rate("a", 1)}}), ErrorCode::kUnsupportedVersion,
                  "need millrace.version 4, the cluster is at 3");
}

TEST_CASE("each entity's quotas are altered by themselves, and only changes are written") {
  QuotaCluster cluster;
  const auto result = cluster.run(
      AlterQuotas{{byte_rate("a", 5), byte_rate("b", 0), byte_rate("c", 1), byte_rate("c", 2)}});
  REQUIRE_FALSE(result.items.at(0).error);
  for (const std::size_t item : {1U, 2U, 3U}) REQUIRE(result.items.at(item).error);
  REQUIRE(cluster.quotas().size() == 1);
  cluster.run(AlterQuotas{{byte_rate("a", 5), byte_rate("absent", std::nullopt)}});
  cluster.run(AlterQuotas{{byte_rate("a", 6)}, /*validate_only=*/true});
  REQUIRE(cluster.entries == 1);
  REQUIRE(cluster.quotas().begin()->second == 5);
  cluster.run(AlterQuotas{{byte_rate("a", std::nullopt)}});
  REQUIRE(cluster.quotas().empty());
}

TEST_CASE("a cluster has a limited number of quotas, which can still be changed") {
  QuotaCluster cluster;
  while (cluster.quotas().size() < kQuotasMax) {
    AlterQuotas command;
    for (std::size_t i = 0; i < 1'000; ++i)
      command.entities.push_back(byte_rate(std::to_string(cluster.quotas().size() + i), 1));
    REQUIRE_FALSE(cluster.run(command).error);
  }
  const auto result = cluster.run(AlterQuotas{{byte_rate("new", 1), byte_rate("0", 2)}});
  REQUIRE(result.items.at(0).error->code == ErrorCode::kPolicyViolation);
  REQUIRE_FALSE(result.items.at(1).error);
}

}  // namespace
}  // namespace millrace::controller
