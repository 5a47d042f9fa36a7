#include "controller/metadata/group_settings.h"

#include "controller/metadata/apply.h"
#include "controller/metadata/codec.h"
#include "controller/metadata/snapshot.h"
#include "tests/support/catch.h"

namespace millrace::controller {
namespace {

ConfigRecord session_of(const std::string& group, std::optional<std::string> value) {
  return {std::nullopt, std::string(kGroupSessionTimeout), std::move(value), kNoNode, group};
}

TEST_CASE(
    "settings of a group: stored from version 3 on, hashed, in snapshots, and gone when deleted") {
  const MetadataTransaction records{session_of("a", "1"), session_of("b", "2"),
                                    session_of("a", "3"), session_of("b", std::nullopt)};
  REQUIRE(decode(encode(records)).value() == records);
  REQUIRE_FALSE(decode(encode(records), kConsumerGroupsVersion - 1));
  const auto image = apply_records(*MetadataImage::empty(), records).value();
  REQUIRE(image->group_configs() ==
          GroupConfigs{{"a", {{std::string(kGroupSessionTimeout), "3"}}}});
  REQUIRE(image->cluster_configs().empty());
  REQUIRE(image->state_hash() == computed_state_hash(*image));
  ImagePtr copy = MetadataImage::empty();
  for (const auto& entry : records_of(*image)) copy = apply_records(*copy, entry).value();
  REQUIRE(copy->group_configs() == image->group_configs());
}

}  // namespace
}  // namespace millrace::controller
