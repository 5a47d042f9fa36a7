#include "base/cluster_id.h"

#include "tests/support/catch.h"

namespace millrace {
namespace {

TEST_CASE("a cluster id in the canonical form is its own Uuid") {
  const auto id = ClusterId::parse("4L6g3nShT-eMCtK--X86sw");
  REQUIRE(*id == ClusterId{*Uuid::parse("4L6g3nShT-eMCtK--X86sw")});
}

TEST_CASE("any other cluster id keeps its text, and gets its Uuid from SHA-256") {
  const std::string text = GENERATE("MkU3OEVBNTcwNTJENDM2Qk", "ciWo7IWazngRchmPES6q5A==", "-x",
                                    "AAAAAAAAAAAAAAAAAAAAAA", "größe 1");
  REQUIRE(ClusterId::parse(text)->to_string() == text);
  REQUIRE_FALSE(ClusterId::parse(text)->uuid.is_zero());
  REQUIRE(ClusterId::parse("abc")->uuid.to_string() == "ungWv48Bz-pBQUDeXa4iIw");
}

TEST_CASE("a cluster id that meta.properties could not hold is refused") {
  const std::string text =
      GENERATE(std::string(), std::string("a\nb"), std::string(" a"), std::string("a "),
               std::string("\xFF"), std::string(kClusterIdBytesMax + 1, 'a'));
  REQUIRE_ERROR(ClusterId::parse(text), ErrorCode::kInvalidArgument);
}

}  // namespace
}  // namespace millrace
