#include "health/lag.h"

#include "tests/support/catch.h"

namespace millrace::health {
namespace {

PartitionLag known(int partition, std::int64_t records, std::int64_t seconds) {
  return {{"orders", PartitionIndex(partition)}, true, records, seconds};
}
const PartitionLag kNeverCommitted{{"changelog", PartitionIndex(0)}, false, {}, {}};
const PartitionLag kWithoutLeader{{"orders", PartitionIndex(9)}, true, {}, {}};

}  // namespace

TEST_CASE("the lag of a partition counts records, their age, and those that are deleted") {
  const NamedPartition id{"orders", PartitionIndex(0)};
  ClusterSnapshot cluster;
  const auto lag_at = [&](int committed) {
    return partition_lag(cluster, id, Offset(committed), TimestampMs(9000));
  };
  REQUIRE_FALSE(lag_at(4).records.has_value());
  cluster.log_starts[id] = {Offset(10), Offset(10)};
  cluster.log_ends[id] = {Offset(21), Offset(20)};
  cluster.record_times[{id, Offset(10)}] = TimestampMs(2000);
  REQUIRE(lag_at(4).records == 17);
  REQUIRE(lag_at(4).deleted == 6);
  REQUIRE(lag_at(4).seconds == 7);
  REQUIRE_FALSE(lag_at(15).seconds.has_value());
  REQUIRE(lag_at(20).records == 0);  // only a transaction marker follows
  REQUIRE(lag_at(20).seconds == 0);
  REQUIRE_FALSE(lag_at(-1).has_commit);
}

TEST_CASE("the lag of a group is that of the partitions where it is known") {
  const auto sum = sum_of({known(0, 5, 10), kNeverCommitted, known(1, 2, 40), kWithoutLeader});
  REQUIRE(sum.records == 7);
  REQUIRE(sum.seconds == 40);
  REQUIRE(sum.without_commit == 1);
  REQUIRE(sum.without_end == 1);
  REQUIRE(sum.unknown() == 2);
}

TEST_CASE("a group's lag is unknown if no partition's is known, and 0 without partitions") {
  const auto unknown = sum_of({kNeverCommitted});
  REQUIRE_FALSE(unknown.records.has_value());
  REQUIRE_FALSE(unknown.seconds.has_value());
  REQUIRE(unknown.unknown() == 1);
  const auto nothing = sum_of({});
  REQUIRE(nothing.records == 0);
  REQUIRE(nothing.seconds == 0);
  REQUIRE(nothing.unknown() == 0);
}

TEST_CASE("an age that is not known does not hide the others") {
  const auto sum =
      sum_of({known(0, 5, 10), {{"orders", PartitionIndex(1)}, true, 3, std::nullopt}});
  REQUIRE(sum.records == 8);
  REQUIRE(sum.seconds == 10);
  REQUIRE(sum.unknown() == 0);
}

}  // namespace millrace::health
