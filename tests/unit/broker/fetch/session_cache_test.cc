#include "broker/fetch/session_cache.h"

#include "broker/shard_message.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

constexpr std::uint64_t kRequest = 1;

MonotonicTime at(std::int64_t second) {
  return MonotonicTime(std::chrono::seconds(1'000 + second));
}

void put_range(FetchSession& session, std::int32_t first, std::int32_t end) {
  for (std::int32_t index = first; index < end; ++index)
    session.put(session.topic({"t"}), PartitionIndex(index), {}, 100);
}

struct Cache {
  Cache(std::size_t sessions_max, std::size_t partitions_max)
      : cache(ShardIndex(0), output, Random(1), sessions_max, partitions_max) {}

  FetchSession& create(std::int32_t partitions) {
    FetchSession& session = cache.create(++last_token, kRequest);
    put_range(session, 0, partitions);
    cache.add_owner(session, ShardIndex(1));
    return session;
  }
  std::int32_t open(std::int32_t partitions, std::int64_t second) {
    FetchSession& session = create(partitions);
    const std::int32_t id = cache.try_keep(session, false, at(second));
    cache.release(session);
    return id;
  }
  Status resume(std::int32_t id, std::int32_t epoch, std::int64_t second, bool by_id = false) {
    ASSIGN_OR_RETURN(FetchSession* const session,
                     cache.resume(id, epoch, by_id, kRequest, at(second)));
    cache.release(*session);
    return {};
  }
  /// The number of WatchCancel messages since the last call.
  std::size_t take_cancellations() { return std::exchange(output.messages, {}).size(); }

  ShardOutput output;
  SessionCache cache;
  std::uint64_t last_token = 100;
};

TEST_CASE("session cache: a cache full of busy sessions keeps no new one") {
  Cache c(2, 100);
  REQUIRE(c.open(1, 0) != c.open(1, 1));
  REQUIRE(c.take_cancellations() == 0);
  REQUIRE(c.open(1, 119) == 0);
  REQUIRE(c.take_cancellations() == 1);
  REQUIRE(c.cache.size() == 2);
  REQUIRE(c.cache.evictions() == 0);
}

TEST_CASE("session cache: the least recently used session is evicted") {
  Cache c(2, 100);
  const std::int32_t first = c.open(1, 0);
  const std::int32_t second = c.open(1, 1);
  REQUIRE_OK(c.resume(first, 1, 60));
  REQUIRE(c.open(1, 121) != 0);
  REQUIRE(c.take_cancellations() == 1);
  REQUIRE_ERROR(c.resume(second, 1, 121), ErrorCode::kFetchSessionIdNotFound);
  REQUIRE(c.cache.evictions() == 1);
  REQUIRE(c.open(1, 122) == 0);  // the first was used at 60
  REQUIRE_OK(c.resume(first, 2, 122));
}

TEST_CASE("session cache: the partitions of all sessions have a limit") {
  Cache c(10, 5);
  REQUIRE(c.open(6, 0) == 0);
  const std::int32_t id = c.open(4, 0);
  REQUIRE(c.open(2, 1) == 0);
  REQUIRE(c.cache.partition_count() == 4);
  FetchSession& session = *c.cache.resume(id, 1, false, kRequest, at(1)).value();
  put_range(session, 0, 5);
  REQUIRE(c.cache.try_resize(session));
  REQUIRE(c.cache.partition_count() == 5);
  session.remove({"t"}, PartitionIndex(0));
  session.remove({"t"}, PartitionIndex(0));
  REQUIRE(c.cache.try_resize(session));
  REQUIRE(c.cache.partition_count() == 4);
  put_range(session, 0, 6);
  REQUIRE_FALSE(c.cache.try_resize(session));
  REQUIRE(c.cache.size() == 0);
  REQUIRE(c.cache.partition_count() == 0);
}

TEST_CASE("session cache: epochs follow each other") {
  Cache c(2, 100);
  const std::int32_t id = c.open(1, 0);
  REQUIRE_OK(c.resume(id, 1, 1));
  REQUIRE_ERROR(c.resume(id, 1, 1), ErrorCode::kInvalidFetchSessionEpoch);
  REQUIRE_ERROR(c.resume(id, 3, 1), ErrorCode::kInvalidFetchSessionEpoch);
  REQUIRE_ERROR(c.resume(id, 2, 1, true), ErrorCode::kFetchSessionTopicIdError);
  REQUIRE_OK(c.resume(id, 2, 1));
  c.cache.close(id);
  c.cache.close(id);
  REQUIRE_ERROR(c.resume(id, 3, 1), ErrorCode::kFetchSessionIdNotFound);
  REQUIRE(c.cache.partition_count() == 0);
}

TEST_CASE("session cache: a session serves one request at a time, even if it is closed") {
  Cache c(2, 100);
  const std::int32_t id = c.open(1, 0);
  FetchSession& session = *c.cache.resume(id, 1, false, kRequest, at(1)).value();
  REQUIRE_ERROR(c.resume(id, 2, 1), ErrorCode::kInvalidFetchSessionEpoch);
  c.cache.close(id);
  const WatchFired fired{session.token(), {{0, 10}}};
  REQUIRE(c.cache.on_watch_fired(fired) == kRequest);
  REQUIRE(session.changed_bytes() == 10);
  REQUIRE(c.take_cancellations() == 0);
  c.cache.release(session);
  REQUIRE(c.take_cancellations() == 1);
  REQUIRE(c.cache.on_watch_fired(fired) == 0);
}

TEST_CASE("session cache: the sessions of connections have limits of their own") {
  Cache c(1, 100);
  const auto try_open_for = [&](std::uint64_t connection) {
    FetchSession& session = c.create(1);
    const bool is_kept = c.cache.try_keep_for(session, ConnectionId(connection), at(0));
    c.cache.release(session);
    return is_kept;
  };
  REQUIRE(try_open_for(1));
  REQUIRE_FALSE(try_open_for(2));
  REQUIRE(c.open(1, 0) != 0);
  c.cache.on_connection_closed(ConnectionId(1));
  REQUIRE(c.cache.resume_for(ConnectionId(1), kRequest, at(0)) == nullptr);
  REQUIRE(try_open_for(2));
}

TEST_CASE("session cache: a session that has shrunk gives up its free slots and their watches") {
  Cache c(2, 100);
  const std::int32_t id = c.open(100, 0);
  FetchSession& session = *c.cache.resume(id, 1, false, kRequest, at(1)).value();
  for (std::int32_t index = 0; index < 98; ++index) session.remove({"t"}, PartitionIndex(index));
  REQUIRE(c.cache.try_resize(session));
  REQUIRE(c.take_cancellations() == 1);
  REQUIRE(session.begin_read() == std::vector<SlotIndex>{0, 1});
  REQUIRE(session.slot(1).partition == PartitionIndex(99));
  session.remove({"t"}, PartitionIndex(98));
  REQUIRE(session.begin_read() == std::vector<SlotIndex>{1});
}

}  // namespace
}  // namespace millrace::broker
