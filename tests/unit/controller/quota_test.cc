#include "controller/metadata/quota.h"

#include <limits>

#include "tests/support/catch.h"
#include "tests/support/contains.h"

namespace millrace::controller {
namespace {

using enum QuotaKey;

const EntityPart kAnn = EntityPart::of("ann");
const EntityPart kApp = EntityPart::of("app");
const EntityPart kDefault = EntityPart::of(std::nullopt);

TEST_CASE("quotas: the most specific one applies, in Kafka's order") {
  const std::vector<QuotaEntity> order{{kAnn, kApp},        {kAnn, kDefault},       {kAnn},
                                       {kDefault, kApp},    {kDefault, kDefault},   {kDefault},
                                       {.client_id = kApp}, {.client_id = kDefault}};
  Quotas quotas{{{{kApp, kAnn}, kProducerByteRate}, 1}, {{{kAnn, kApp}, kConsumerByteRate}, 1}};
  for (const QuotaEntity& entity : order) quotas.insert({{entity, kProducerByteRate}, 5});
  for (const QuotaEntity& entity : order) {
    CAPTURE(describe(entity));
    REQUIRE(find_client_quota(quotas, kProducerByteRate, "ann", "app")->first.entity == entity);
    quotas.erase({entity, kProducerByteRate});
  }
  REQUIRE(find_client_quota(quotas, kProducerByteRate, "ann", "app") == nullptr);
}

TEST_CASE("quotas: an address has its own rate, or else the default") {
  Quotas quotas{{{{.ip = EntityPart::of("10.0.0.1")}, kConnectionCreationRate}, 5}};
  REQUIRE(find_connection_rate(quotas, "10.0.0.2") == std::nullopt);
  quotas.insert({{{.ip = kDefault}, kConnectionCreationRate}, 7});
  REQUIRE(find_connection_rate(quotas, "10.0.0.1") == 5);
  REQUIRE(find_connection_rate(quotas, "10.0.0.2") == 7);
}

TEST_CASE("quotas: an invalid alteration is refused with its reason") {
  constexpr double kInfinite = std::numeric_limits<double>::infinity();
  const std::pair<QuotaAlteration, const char*> cases[] = {
      {{{kAnn}, {{kProducerByteRate, 0}}}, "above 0"},
      {{{kAnn}, {{kRequestPercentage, -1}}}, "above 0"},
      {{{kAnn}, {{kRequestPercentage, kInfinite}}}, "above 0"},
      {{{kAnn}, {{kRequestPercentage, std::numeric_limits<double>::quiet_NaN()}}}, "above 0"},
      {{{kAnn}, {{kConsumerByteRate, 1.5}}}, "whole number"},
      {{{kAnn}, {{kConsumerByteRate, 1}, {kConsumerByteRate, {}}}}, "named twice"},
      {{{kAnn}, {{kConnectionCreationRate, 1}}}, "only to an ip"},
      {{{.ip = kDefault}, {{kProducerByteRate, 1}}}, "only to a user"},
      {{{.ip = kDefault}, {{kConnectionCreationRate, 3e9}}}, "at most 2147483647"},
      {{{.ip = EntityPart::of("localhost")}, {}}, "not an IP address"},
      {{{.user = kAnn, .ip = kDefault}, {}}, "cannot also name"},
      {{{}, {}}, "needs a user"},
      {{{EntityPart::of("")}, {}}, "1 to 1000 bytes"},
      {{{EntityPart::of("\xff")}, {}}, "UTF-8"},
      {{{EntityPart::of(std::string(kQuotaNameBytesMax + 1, 'a'))}, {}}, "1 to 1000 bytes"}};
  for (const auto& [alteration, reason] : cases) {
    const Status checked = check_quota_alteration(alteration);
    REQUIRE_ERROR(checked, ErrorCode::kInvalidRequest);
    REQUIRE_CONTAINS(checked.error().message, reason);
  }
  REQUIRE_OK(check_quota_alteration({{kAnn, kDefault}, {{kRequestPercentage, 0.5}}}));
}

}  // namespace
}  // namespace millrace::controller
