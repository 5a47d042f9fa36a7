#include "broker/groups/lag_tracker.h"

#include "broker/limits.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

struct Rounds {
  struct Round {
    int committed = 0;
    int log_start = 0;
    int written_by = 1'000;
    int markers = 0;
  };
  GroupLag ask(Round round) {
    now = {now.mono + kLagInterval, now.wall + 5'000};
    tracker.track("g", {}, Offset(round.committed));
    REQUIRE(tracker.take_requests().at(0).committed == std::vector{Offset(round.committed)});
    return answer(round);
  }
  GroupLag answer(Round round) {
    const storage::RecordForecast forecast{TimestampMs(round.written_by)};
    tracker.on_response({.log_start = Offset(round.log_start),
                         .high_watermark = Offset(100),
                         .unread = {{Offset(round.committed), forecast, round.markers}}},
                        now);
    return tracker.lag("g", {}, now.mono).value_or(GroupLag{.records = -1});
  }
  LagTracker tracker;
  Now now{{}, TimestampMs(0)};
};

}  // namespace

TEST_CASE("a group's summary adds the partitions of a topic, and says if one is unknown") {
  const TopicId first(Uuid({1}));
  const TopicId second(Uuid({2}));
  const std::vector<TopicPartitionId> ids{
      {first, PartitionIndex(0)}, {first, PartitionIndex(1)}, {second, PartitionIndex(0)}};
  LagTracker tracker;
  for (const TopicPartitionId& id : ids) {
    tracker.track("g", id, Offset(10));
    tracker.track("deleted", id, Offset(10));
  }
  tracker.take_requests();
  for (std::size_t i = 0; i < 2; ++i) {
    const storage::RecordForecast forecast{TimestampMs(i == 0 ? 1'000 : 4'000)};
    tracker.on_response({.id = ids[i],
                         .log_start = Offset(12),
                         .high_watermark = Offset(100),
                         .unread = {{Offset(10), forecast, 0}}},
                        {{}, TimestampMs(5'000)});
  }
  std::vector<GroupSummary> groups{{"f", "Empty"}, {"g", "Empty"}};
  tracker.add_lags(groups, {});
  REQUIRE(groups[0].lags.empty());
  REQUIRE(groups[1].lags ==
          std::vector<GroupSummary::TopicLag>{{first, true, 180, 4'000, 4}, {second, false}});
}

TEST_CASE("an offset may expire when it is at the log end or its next record is deleted") {
  Rounds rounds;
  const auto may_expire = [&](int committed) {
    return rounds.tracker.is_at_end_or_out_of_range("g", {}, Offset(committed), rounds.now.mono);
  };
  REQUIRE_FALSE(may_expire(100));
  rounds.ask({.committed = 100});
  REQUIRE(may_expire(100));
  REQUIRE_FALSE(may_expire(30));  // committed since
  rounds.ask({.committed = 30, .log_start = 30});
  REQUIRE_FALSE(may_expire(30));
  rounds.ask({.committed = 30, .log_start = 31});
  REQUIRE(may_expire(30));
}

TEST_CASE("the first unread record ages while the group is stuck") {
  Rounds rounds;
  REQUIRE(rounds.ask({.committed = 30}).records == 70);
  REQUIRE(rounds.ask({.committed = 30, .written_by = 9'000}).age_ms == 9'000);
  REQUIRE(rounds.ask({.committed = 31, .written_by = 9'000}).age_ms == 6'000);
  REQUIRE(rounds.ask({.committed = 32, .written_by = 99'000}).age_ms == 0);
  REQUIRE(rounds.ask({.committed = 120, .written_by = -1}).records == 0);
}

TEST_CASE("each record that is deleted unread is counted once") {
  Rounds rounds;
  REQUIRE(rounds.ask({.committed = 10}).lost_records == 0);
  REQUIRE(rounds.answer({.committed = 10, .log_start = 11}).lost_records == 0);  // not asked for
  REQUIRE(rounds.ask({.committed = 10, .log_start = 15}).lost_records_total == 5);
  REQUIRE(rounds.ask({.committed = 10, .log_start = 18}).lost_records == 8);
  const GroupLag after_reset = rounds.ask({.committed = 50, .log_start = 40});
  REQUIRE(after_reset.lost_records == 0);
  REQUIRE(after_reset.lost_records_total == 8);
}

TEST_CASE("transaction markers at the committed offset are neither lag nor lost records") {
  Rounds rounds;
  REQUIRE(rounds.ask({.committed = 99, .written_by = -1, .markers = 1}).records == 0);
  // Retention has deleted the marker, and a new leader does not know that it was one.
  const GroupLag lag = rounds.ask({.committed = 99, .log_start = 100, .written_by = -1});
  REQUIRE(lag.records == 0);
  REQUIRE(lag.lost_records == 0);
  REQUIRE(lag.lost_records_total == 0);
}

TEST_CASE("a lag is unknown when the leader is silent or the offset is gone") {
  Rounds rounds;
  rounds.ask({});
  REQUIRE(rounds.tracker.lag("g", {}, rounds.now.mono + kLagAgeMax));
  REQUIRE_FALSE(rounds.tracker.lag("g", {}, rounds.now.mono + kLagAgeMax + Duration(1)));
  REQUIRE(rounds.tracker.take_requests().empty());
  REQUIRE_FALSE(rounds.tracker.lag("g", {}, rounds.now.mono));
}

TEST_CASE("lag requests name each offset once, and at most kLagOffsetsMax") {
  LagTracker tracker;
  tracker.track("none", {}, kNoOffset);
  tracker.track("twin", {}, Offset(0));
  for (std::size_t i = 0; i <= kLagOffsetsMax; ++i)
    tracker.track(std::to_string(i), {}, Offset(static_cast<std::int64_t>(i)));
  const auto questions = tracker.take_requests();
  REQUIRE(questions.size() == 2);
  REQUIRE(questions[0].committed.size() == kLagOffsetsMax);
  REQUIRE(questions[1].committed.size() == 1);
}

}  // namespace millrace::broker
