#include "node/writer/writer_thread.h"

#include <filesystem>
#include <future>

#include "base/random.h"
#include "node/loops/loop.h"
#include "node/writer/run_all.h"
#include "proto/kafka/records/batch_builder.h"
#include "storage/log/log.h"
#include "storage/log_directory.h"
#include "storage/recovery.h"
#include "tests/support/catch.h"
#include "tests/unit/node/real_files.h"
#include "tests/unit/node/temporary_directory.h"

namespace millrace::node {
namespace {

constexpr TimestampMs kNow{1'790'000'000'000};

/// So many batches are too much for the journal and for one such segment, so their commit round
/// syncs the directory.
constexpr int kBatches = 4000;
const storage::LogConfig kSmallSegments{.segment_bytes = 200'000};

storage::AssignedPartition partition(std::int32_t index) {
  return {{TopicId(Uuid({1})), PartitionIndex(index)}, "t", 0};
}

kafka::ValidatedBatch batch_of(const std::string& value) {
  kafka::BatchBuilder builder;
  builder.add(kNow, std::nullopt, as_bytes(value));
  auto batch = kafka::validate_for_append(builder.build(), kNow, {});
  CHECK(batch.has_value());  // runs on a loop, where Catch must not be called
  return std::move(*batch);
}

/// One log on a loop, as a shard has it: only the loop's thread touches it.
struct OwnedLog {
  std::unique_ptr<storage::Log> log;
  std::int64_t acked = 0;  // durable end
  int writes_reported = 0;

  void handle(const storage::WriterEvent& event) {
    if (const auto* written = std::get_if<storage::LogWritten>(&event)) {
      log->on_written(*written);
      ++writes_reported;
    }
    if (const auto* durable = std::get_if<storage::LogDurable>(&event)) {
      log->on_durable(*durable);
      acked = log->durable_end().value();
    }
    log->check_invariants();
  }
};

/// Can hold up one sync of a directory, or refuse it for lack of space.
class SlowFiles final : public RealFiles {
 public:
  Status sync_directory(const std::string& path) override {
    if (refuses_next_sync.exchange(false)) return fail(ErrorCode::kNoSpace, "the test says so");
    if (is_full) {
      ++refused_syncs;
      return fail(ErrorCode::kNoSpace, "the test says so");
    }
    if (holds_next_sync.exchange(false)) {
      is_syncing.set_value();
      may_sync.get_future().wait();
    }
    return RealFiles::sync_directory(path);
  }

  std::atomic<bool> refuses_next_sync = false;
  std::atomic<bool> is_full = false;
  std::atomic<int> refused_syncs = 0;
  std::atomic<bool> holds_next_sync = false;
  std::promise<void> is_syncing;
  std::promise<void> may_sync;
};

/// A directory with its writer, and its logs spread over two loops.
struct Node {
  Node(const std::string& path, std::int32_t partitions, const storage::LogConfig& of_logs = {})
      : config(of_logs),
        files(std::make_unique<SlowFiles>()),
        logs(static_cast<std::size_t>(partitions)) {
    if (!storage::LogDirectory::identity_of(*files, path).value()) {
      REQUIRE_OK(storage::LogDirectory::format(*files, path,
                                               {"cluster", NodeId(1), DirectoryId(Uuid({2}))}));
    }
    auto opened = storage::LogDirectory::open(*files, path, "cluster", NodeId(1));
    REQUIRE_OK(opened);
    directory = std::move(*opened);
    std::vector<storage::AssignedPartition> assigned;
    for (std::int32_t i = 0; i < partitions; ++i) assigned.push_back(partition(i));
    REQUIRE_OK(directory->materialise(assigned, 0));
    std::vector<storage::OpenLog> open;
    for (std::int32_t i = 0; i < partitions; ++i) open.push_back(recover(path, i));
    auto core = std::make_unique<storage::DirectoryWriter>(
        *files, path, directory->create_journal(4 << 20, open).value());
    for (const auto& each : open) core->add_log(each);
    writer = std::make_unique<WriterThread>(
        "writer", std::move(core), pool,
        [this](std::vector<storage::WriterEvent> events) {
          for (auto& event : events) route(std::move(event));
        },
        [](const std::vector<TopicPartitionId>&) {});
    for (auto& loop : loops) loop.start();
    writer->start();
  }

  ~Node() {
    writer->finish();
    for (auto& loop : loops) loop.stop();
    pool.stop();
  }

  storage::OpenLog recover(const std::string& path, std::int32_t index) {
    const auto assigned = partition(index);
    storage::RecoveryInput input{
        assigned.id, path + "/" + assigned.directory_name(), {}, {}, {}, {}, kNow};
    for (const auto& found : directory->found()) {
      if (found.id == assigned.id) {
        input.recovery_point = found.recovery_point;
        input.recorded_end = found.recorded_end;
      }
    }
    auto state = storage::recover_log(*files, input);
    REQUIRE_OK(state);
    REQUIRE_FALSE(state->corruption.has_value());
    auto& owned = logs[static_cast<std::size_t>(index)];
    owned.log = std::make_unique<storage::Log>(std::move(*state), config);
    owned.acked = owned.log->durable_end().value();
    return {assigned.id, "t", input.directory, owned.log->durable_end(), owned.log->log_start()};
  }

  void route(storage::WriterEvent event) {
    if (std::holds_alternative<storage::DirectoryFenced>(event)) return;
    const auto index = static_cast<std::size_t>(std::visit(
        [](const auto& each) {
          if constexpr (requires { each.log; }) return each.log.id.partition.value();
          return 0;
        },
        event));
    loops[index % 2].post([this, index, event = std::move(event)] { logs[index].handle(event); });
  }

  void append(std::size_t index, int count) {
    loops[index % 2].post([this, index, count] {
      auto& log = *logs[index].log;
      for (int i = 0; i < count; ++i) {
        const auto text = std::to_string(log.log_end().value());
        CHECK(log.append(batch_of(text), LeaderEpoch(0), {}, kNow).has_value());
      }
      writer->submit(log.take_ops());
    });
  }

  std::int64_t acked(std::size_t index) {
    std::promise<std::int64_t> answer;
    loops[index % 2].post([&] { answer.set_value(logs[index].acked); });
    return answer.get_future().get();
  }

  const storage::LogConfig config;
  std::unique_ptr<SlowFiles> files;
  std::unique_ptr<storage::LogDirectory> directory;
  std::vector<OwnedLog> logs;
  std::array<Loop, 2> loops = {Loop("loop-0"), Loop("loop-1")};
  IoPool pool{"io", 4};
  std::unique_ptr<WriterThread> writer;
};

}  // namespace

TEST_CASE("random appends from two loops become durable and are found again") {
  const TemporaryDirectory temporary;
  const auto path = temporary.path() + "/data";
  constexpr std::size_t kPartitions = 8;
  Random random(7);
  std::array<std::int64_t, kPartitions> expected{};
  for (int life = 0; life < 3; ++life) {
    Node node(path, kPartitions);
    for (std::size_t i = 0; i < kPartitions; ++i) REQUIRE(node.acked(i) == expected[i]);
    for (int i = 0; i < 200; ++i) {
      const auto index = random.below(kPartitions);
      const auto count = static_cast<int>(random.below(5)) + 1;
      node.append(index, count);
      expected[index] += count;
    }
    for (std::size_t i = 0; i < kPartitions; ++i) {
      while (node.acked(i) < expected[i]) std::this_thread::yield();
    }
    REQUIRE(node.writer->finish());
    REQUIRE(node.writer->counters().rounds > 0);
    REQUIRE(node.writer->counters().checkpoints > 0);
  }
}

TEST_CASE("appends bypass the journal only while they take much of the disk's capacity") {
  constexpr std::uint64_t kVastCapacity = std::uint64_t{1} << 60;
  const std::uint64_t capacity = GENERATE_COPY(as<std::uint64_t>(), 0, 1, kVastCapacity);
  const TemporaryDirectory temporary;
  Node node(temporary.path() + "/data", 1);
  node.writer->set_capacity(capacity);
  std::int64_t end = 0;
  for (const int count : {1, 400}) {  // 400 batches have more than kScarceFileSyncBytesMin
    node.append(0, count);
    end += count;
    while (node.acked(0) < end) std::this_thread::yield();
  }
  REQUIRE(node.writer->finish());
  REQUIRE(node.writer->counters().journal_rounds == (capacity == 1 ? 1 : 2));
}

TEST_CASE("a busy volume postpones rounds, which then begin without a further append") {
  const TemporaryDirectory temporary;
  Node node(temporary.path() + "/data", 1);
  node.writer->set_capacity(1);
  constexpr std::int64_t kRounds = 5;
  const auto begin = std::chrono::steady_clock::now();
  for (std::int64_t end = 1; end <= kRounds; ++end) {
    node.append(0, 1);
    while (node.acked(0) < end) std::this_thread::yield();
  }
  // The append rate is known from the second round on.
  REQUIRE(std::chrono::steady_clock::now() - begin >= (kRounds - 2) * RoundPacer::kIntervalMax);
  REQUIRE(node.writer->counters().checkpoints == 0);  // the checkpoint timer did not begin a round
  node.append(0, 1);
  REQUIRE(node.acked(0) >= kRounds);  // the loop has submitted
  REQUIRE(node.writer->finish());
  REQUIRE(node.acked(0) == kRounds + 1);
}

TEST_CASE("gathered appends become durable without a further append, and at a stop") {
  const TemporaryDirectory temporary;
  Node node(temporary.path() + "/data", 1);
  node.writer->set_capacity(1);  // every sync makes the node short of disk operations
  std::int64_t end = 0;
  const auto append_twice = [&] {
    node.append(0, 2);
    end += 2;
    while (node.acked(0) < end) std::this_thread::yield();
  };
  while (node.writer->gather_interval() < AppendGatherer::kIntervalMax) append_twice();
  node.writer->set_capacity(0);  // the RoundPacer no longer delays anything
  for (int i = 0; i < 3; ++i) append_twice();
  node.append(0, 1);
  REQUIRE(node.acked(0) >= end);  // the loop has submitted
  REQUIRE(node.writer->finish());
  REQUIRE(node.acked(0) == end + 1);
}

TEST_CASE("finish commits what was submitted before it") {
  const TemporaryDirectory temporary;
  const auto path = temporary.path() + "/data";
  {
    Node node(path, 2);
    node.append(0, 50);
    node.append(1, 20);
    REQUIRE(node.acked(0) >= 0);  // the loops have submitted
    REQUIRE(node.acked(1) >= 0);
    REQUIRE(node.writer->finish());
    REQUIRE(node.acked(0) == 50);
    REQUIRE(node.acked(1) == 20);
  }
  Node again(path, 2);
  REQUIRE(again.acked(0) == 50);
}

TEST_CASE("finish returns although a restart and the checkpoints keep lacking space") {
  const TemporaryDirectory temporary;
  Node node(temporary.path() + "/data", 1);
  node.files->is_full = true;
  node.loops[0].post([&] {
    node.logs[0].log->restart_at(Offset(100));
    node.writer->submit(node.logs[0].log->take_ops());
  });
  while (node.files->refused_syncs < 3) std::this_thread::yield();
  auto finished = std::async(std::launch::async, [&] { return node.writer->finish(); });
  const auto outcome = finished.wait_for(std::chrono::seconds(20));
  node.files->is_full = false;
  REQUIRE(outcome == std::future_status::ready);
  REQUIRE(finished.get());
  REQUIRE(node.writer->shutdown_kind() == storage::CleanShutdown::kIncomplete);
}

TEST_CASE("tasks are run while a commit round waits for the disk") {
  const TemporaryDirectory temporary;
  Node node(temporary.path() + "/data", 1, kSmallSegments);
  node.files->holds_next_sync = true;
  node.append(0, kBatches);
  node.files->is_syncing.get_future().wait();

  node.append(0, 1);
  const auto acked_meanwhile = node.acked(0);  // the loop has submitted by then
  std::promise<void> ran;
  node.writer->post([&](storage::DirectoryWriter&) { ran.set_value(); });
  const auto outcome = ran.get_future().wait_for(std::chrono::seconds(60));
  node.files->may_sync.set_value();
  while (node.acked(0) <= kBatches) std::this_thread::yield();
  REQUIRE(outcome == std::future_status::ready);
  REQUIRE(acked_meanwhile == 0);
}

TEST_CASE("a task runs after the appends that came before it, and before later ones") {
  const TemporaryDirectory temporary;
  Node node(temporary.path() + "/data", 1);
  std::promise<void> all_queued;
  node.writer->post([&](storage::DirectoryWriter&) { all_queued.get_future().wait(); });
  std::vector<std::uint64_t> batches_written;
  for (int task = 0; task < 2; ++task) {
    node.append(0, 1);
    node.append(0, 1);
    node.acked(0);  // the loop has submitted
    node.writer->post([&](storage::DirectoryWriter& writer) {
      batches_written.push_back(writer.counters().bytes_written / batch_of("0").bytes.size());
    });
  }
  node.append(0, 1);
  node.acked(0);
  all_queued.set_value();
  REQUIRE(node.writer->finish());
  REQUIRE(batches_written == std::vector<std::uint64_t>{2, 4});
  REQUIRE(node.acked(0) == 5);
}

TEST_CASE("the appends that wait for one turn take one write for each log") {
  const TemporaryDirectory temporary;
  Node node(temporary.path() + "/data", 2);
  std::promise<void> is_blocked;
  std::promise<void> all_queued;
  node.writer->post([&](storage::DirectoryWriter&) {
    is_blocked.set_value();
    all_queued.get_future().wait();
  });
  is_blocked.get_future().wait();
  for (std::size_t i = 0; i < 8; ++i) {
    node.append(i % 2, 1);
    node.acked(i % 2);  // the loop has submitted
  }
  all_queued.set_value();
  REQUIRE(node.writer->finish());
  REQUIRE(node.acked(0) == 4);
  REQUIRE(node.logs[0].writes_reported == 1);
}

TEST_CASE("a commit round that lacked space is run again without a further operation") {
  const TemporaryDirectory temporary;
  Node node(temporary.path() + "/data", 1, kSmallSegments);
  node.files->refuses_next_sync = true;
  node.append(0, kBatches);
  while (node.acked(0) < kBatches) std::this_thread::yield();
  REQUIRE_FALSE(node.files->refuses_next_sync);
  REQUIRE(node.writer->finish());
}

TEST_CASE("work is shared with a pool that has no thread to spare") {
  IoPool pool("io", 1);
  std::promise<int> sum;
  pool.post([&] {
    std::atomic<int> total = 0;
    std::vector<Task> tasks;
    for (int i = 1; i <= 100; ++i) tasks.push_back([&total, i] { total += i; });
    run_all_on(pool)(std::move(tasks));
    sum.set_value(total);
  });
  REQUIRE(sum.get_future().get() == 5050);
  run_all_on(pool)({});
}

}  // namespace millrace::node
