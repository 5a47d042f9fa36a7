#include "broker/replication/isr_changes.h"

#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

using std::chrono::milliseconds;

constexpr IsrLimits kLimits{milliseconds(5000), milliseconds(1500)};

TEST_CASE("the leader wants the followers in the ISR that have all or nearly all records") {
  struct Row {
    const char* what;
    std::vector<NodeId> isr;
    std::int32_t isr_min;
    std::vector<FollowerStatus> followers;
    std::optional<std::vector<NodeId>> expected;
  };
  const NodeId one(1);
  const NodeId two(2);
  const NodeId three(3);
  const auto follower = [](NodeId id, int acked_end, int behind_ms, bool may_join = true) {
    return FollowerStatus{id, may_join, Offset(acked_end), milliseconds(behind_ms)};
  };
  const std::vector<Row> rows{
      {"all keep up", {one, two, three}, 2, {follower(two, 100, 0), follower(three, 90, 400)}, {}},
      {"one stalls and the others are enough",
       {one, two, three},
       2,
       {follower(two, 100, 0), follower(three, 90, 1600)},
       {{one, two}}},
      {"one stalls and is needed",
       {one, two},
       2,
       {follower(two, 90, 1600), follower(three, 0, 9000)},
       {}},
      {"one is needed and far behind",
       {one, two},
       2,
       {follower(two, 90, 5100), follower(three, 0, 9000)},
       {{one}}},
      {"one has caught up with the high watermark",
       {one, two},
       2,
       {follower(two, 100, 0), follower(three, 95, 0)},
       {{one, two, three}}},
      {"one is below the high watermark",
       {one, two},
       2,
       {follower(two, 100, 0), follower(three, 94, 100)},
       {}},
      {"one that caught up may not join yet",
       {one, two},
       2,
       {follower(two, 100, 0), follower(three, 100, 0, false)},
       {}},
      {"a detached one that has everything stays",
       {one, two},
       2,
       {follower(two, 100, 0, false), follower(three, -1, 9000, false)},
       {}},
  };
  for (const Row& row : rows) {
    INFO(row.what);
    const IsrMembership now{one, row.isr, row.isr_min, Offset(95), Offset(80)};
    REQUIRE(wanted_isr(now, row.followers, kLimits) == row.expected);
  }
}

TEST_CASE("a follower that lacks records of earlier leaders does not join") {
  const std::vector<NodeId> isr{NodeId(1)};
  const IsrMembership now{NodeId(1), isr, 1, Offset(50), Offset(80)};
  std::vector<FollowerStatus> followers{{NodeId(2), true, Offset(60), milliseconds(0)}};
  REQUIRE_FALSE(wanted_isr(now, followers, kLimits));
  followers[0].acked_end = Offset(80);
  REQUIRE(wanted_isr(now, followers, kLimits));
}

TEST_CASE("a follower with a slow disk is in the ISR only where it is needed") {
  const std::vector<NodeId> all{NodeId(1), NodeId(2), NodeId(3)};
  const std::vector<NodeId> fast{NodeId(1), NodeId(2)};
  const std::vector<NodeId> alone{NodeId(1)};
  std::vector<FollowerStatus> followers{{NodeId(2), true, Offset(100), milliseconds(0)},
                                        {NodeId(3), true, Offset(100), milliseconds(0), true}};
  const auto wanted = [&](const std::vector<NodeId>& isr, std::int32_t isr_min) {
    return wanted_isr({NodeId(1), isr, isr_min, Offset(95), Offset(80)}, followers, kLimits);
  };
  REQUIRE(wanted(all, 2) == fast);
  REQUIRE_FALSE(wanted(fast, 2));
  REQUIRE_FALSE(wanted(all, 3));
  followers[0].may_join = false;
  REQUIRE(wanted(alone, 2) == std::vector{NodeId(1), NodeId(3)});
}

}  // namespace
}  // namespace millrace::broker
