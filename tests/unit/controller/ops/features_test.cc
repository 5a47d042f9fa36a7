#include "controller/ops/features.h"

#include "controller/metadata/apply.h"
#include "tests/support/catch.h"

namespace millrace::controller {
namespace {

ImagePtr at_level(std::int16_t level, VersionRange first, VersionRange second) {
  BrokerRecord one;
  one.id = NodeId(1);
  one.versions = first;
  BrokerRecord two;
  two.id = NodeId(2);
  two.versions = second;
  return apply_records(*MetadataImage::empty(),
                       {FeatureRecord{std::string(kVersionFeature), level}, one, two})
      .value();
}

FeatureChange to(std::int16_t level) {
  return {std::string(kVersionFeature), level, FeatureUpgrade::kUpgrade};
}

}  // namespace

TEST_CASE("the version goes only up, and only to what everybody supports") {
  const auto image = at_level(2, {1, 4}, {2, 3});
  REQUIRE_OK(check_feature(*image, to(2), 4));
  REQUIRE_OK(check_feature(*image, to(3), 4));
  REQUIRE_ERROR(check_feature(*image, to(1), 4), ErrorCode::kInvalidRequest);
  REQUIRE_ERROR(check_feature(*image, to(3), 2), ErrorCode::kUnsupportedVersion);
  const auto refused = check_feature(*image, to(4), 4);
  REQUIRE_ERROR(refused, ErrorCode::kUnsupportedVersion);
  REQUIRE(refused.error().message ==
          "node 2 supports millrace.version 2 to 3, not 4; upgrade or unregister it first");
  REQUIRE_ERROR(check_feature(*image, {"kraft.version", 1, FeatureUpgrade::kUpgrade}, 4),
                ErrorCode::kInvalidRequest);
}

TEST_CASE("group.version is raised to 1 once the version allows it, and never lowered") {
  const auto group_level = [](std::int16_t level) {
    return FeatureChange{"group.version", level, FeatureUpgrade::kSafeDowngrade};
  };
  REQUIRE_ERROR(check_feature(*at_level(2, {}, {}), group_level(1), 3),
                ErrorCode::kUnsupportedVersion);
  const auto ready = at_level(3, {}, {});
  REQUIRE_OK(check_feature(*ready, group_level(1), 3));
  REQUIRE_ERROR(check_feature(*ready, group_level(2), 3), ErrorCode::kUnsupportedVersion);
  const auto raised = apply_records(*ready, {FeatureRecord{"group.version", 1}}).value();
  REQUIRE_ERROR(check_feature(*raised, group_level(0), 3), ErrorCode::kUnsupportedVersion);
}

TEST_CASE("share.version needs millrace.version 4, and is never lowered") {
  const auto share_level = [](std::int16_t level) {
    return FeatureChange{"share.version", level, FeatureUpgrade::kSafeDowngrade};
  };
  REQUIRE_ERROR(check_feature(*at_level(3, {}, {}), share_level(1), 4),
                ErrorCode::kUnsupportedVersion);
  const auto ready = at_level(4, {}, {});
  REQUIRE_OK(check_feature(*ready, share_level(1), 4));
  REQUIRE_ERROR(check_feature(*ready, share_level(3), 4), ErrorCode::kUnsupportedVersion);
  const auto raised = apply_records(*ready, {FeatureRecord{"share.version", 2}}).value();
  REQUIRE_ERROR(check_feature(*raised, share_level(1), 4), ErrorCode::kUnsupportedVersion);
}

TEST_CASE("a log that says nothing of it is at version 1") {
  REQUIRE(MetadataImage::empty()->version_level() == 1);
  REQUIRE(at_level(3, {}, {})->version_level() == 3);
  REQUIRE_ERROR(
      apply_records(*at_level(3, {}, {}), {FeatureRecord{std::string(kVersionFeature), 2}}),
      ErrorCode::kCorrupt);
}

}  // namespace millrace::controller
