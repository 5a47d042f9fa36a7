#include "node/partitions/partition_store.h"

#include <filesystem>
#include <fstream>

#include "controller/controller.h"
#include "controller/metadata/apply.h"
#include "node/loops/system_clock.h"
#include "node/partitions/open_directory.h"
#include "storage/posix/posix_file_system.h"
#include "tests/support/catch.h"
#include "tests/unit/node/metadata/one_node_cluster.h"
#include "tests/unit/node/real_files.h"
#include "tests/unit/node/temporary_directory.h"

namespace millrace::node {
namespace {

namespace fs = std::filesystem;
constexpr std::size_t kShards = 3;

/// The metadata of one node, changed by commands.
struct Cluster {
  Cluster() {
    controller.become_active(MonotonicTime());
    for (const auto& command : commands_of_a_start()) run(command);
  }
  void run(const controller::Command& command) {
    (void)controller.step(1, command, MonotonicTime());
    const auto replies = controller.on_committed(controller.speculative()->end_offset());
    REQUIRE(replies.size() == 1);
    REQUIRE_FALSE(replies[0].result->error.has_value());
  }
  [[nodiscard]] const controller::MetadataImage& image() const { return *controller.committed(); }

  controller::Controller controller{controller::MetadataImage::empty(), Settings(), Random(1)};
};

/// A disk that takes no new file while it is full.
class FullFiles final : public RealFiles {
 public:
  bool full = false;

  Result<std::shared_ptr<storage::File>> open(const std::string& path,
                                              storage::OpenMode mode) override {
    if (full && mode == storage::OpenMode::kCreateReadWrite)
      return fail(ErrorCode::kNoSpace, "the test says so");
    return RealFiles::open(path, mode);
  }
};

/// One life of the directory.
struct Life {
  Life(const std::string& path, const Cluster& cluster, bool is_first = false) {
    Random random(3);
    auto directory =
        open_or_form(files, path, NodeId(1), true, random, TimestampMs(1), storage::run_in_order);
    REQUIRE_OK(directory);
    store = std::make_unique<PartitionStore>(
        files, std::move(*directory), clock, pool,
        PartitionStore::Options{NodeId(1), kShards, &settings, 4 << 20});
    if (is_first) REQUIRE_OK(store->expect_all(cluster.image()));
    auto result = store->open_all(cluster.image(), [this](std::size_t done, std::size_t all) {
      REQUIRE(done <= all);
      progress = done;
    });
    REQUIRE_OK(result);
    opened = std::move(*result);
  }
  ~Life() { pool.stop(); }

  SystemClock clock;
  Settings settings;
  FullFiles files;
  IoPool pool{"io", 2};
  std::unique_ptr<PartitionStore> store;
  PartitionStore::Opened opened;
  std::size_t progress = 0;
};

std::size_t count(const LogsByShard& logs) {
  std::size_t sum = 0;
  for (const auto& each : logs) sum += each.size();
  return sum;
}

}  // namespace

TEST_CASE("start makes the directories of all partitions and gives their logs to their shards") {
  const TemporaryDirectory temporary;
  const auto path = temporary.path() + "/data";
  Cluster cluster;
  cluster.run(create_topic("a", 5));
  for (int life = 0; life < 2; ++life) {
    const Life one(path, cluster);
    REQUIRE(one.opened.logs.size() == kShards);
    REQUIRE(count(one.opened.logs) == 5);
    REQUIRE(one.progress == 5);
    REQUIRE(one.opened.lost == 0);
    for (std::size_t shard = 0; shard < kShards; ++shard) {
      for (const auto& log : one.opened.logs[shard]) {
        REQUIRE(broker::shard_of(log.id, kShards).value() == shard);
        REQUIRE(fs::exists(path + "/a-" + to_string(log.id.partition)));
      }
    }
  }
}

TEST_CASE("a partition whose directory has vanished is lost, not made anew") {
  const TemporaryDirectory temporary;
  const auto path = temporary.path() + "/data";
  Cluster cluster;
  cluster.run(create_topic("a", 3));
  {
    const Life first(path, cluster);
  }
  fs::remove_all(path + "/a-1");
  const Life second(path, cluster);
  REQUIRE(second.opened.lost == 1);
  REQUIRE(count(second.opened.logs) == 2);
  REQUIRE_FALSE(fs::exists(path + "/a-1"));
}

TEST_CASE("what an exchanged disk was assigned is lost, not made anew") {
  const TemporaryDirectory temporary;
  const auto path = temporary.path() + "/data";
  Cluster cluster;
  {
    const Life before(path, cluster, true);  // as it registers for the first time
    REQUIRE(before.opened.lost == 0);
  }
  cluster.run(create_topic("a", 3));
  fs::remove_all(path);
  for (int life = 0; life < 2; ++life) {
    const Life after(path, cluster, true);
    REQUIRE(after.opened.lost == 3);
    REQUIRE(count(after.opened.logs) == 0);
  }
}

TEST_CASE("new partitions are made, and let go of when deleted") {
  const TemporaryDirectory temporary;
  const auto path = temporary.path() + "/data";
  Cluster cluster;
  {
    Life life(path, cluster);
    auto from = cluster.image().end_offset();
    cluster.run(create_topic("a", 2));
    const auto first = cluster.image().topic("a")->id;
    const auto made = life.store->create_new(cluster.image(), cluster.image(), from);
    REQUIRE(made.has_value());
    REQUIRE(count(made->logs) == 2);
    REQUIRE(made->is_complete);
    REQUIRE(fs::exists(path + "/a-0/partition.metadata"));

    // The same name again: its directory is taken until both partitions were let go of.
    cluster.run(delete_topic("a"));
    from = cluster.image().end_offset();
    cluster.run(create_topic("a", 2));
    REQUIRE_FALSE(life.store->create_new(cluster.image(), cluster.image(), from));
    life.store->delete_partitions({{first, PartitionIndex(0)}});
    REQUIRE_FALSE(life.store->create_new(cluster.image(), cluster.image(), from));
    life.store->delete_partitions({{first, PartitionIndex(1)}});
    const auto again = life.store->create_new(cluster.image(), cluster.image(), from);
    REQUIRE(again.has_value());
    REQUIRE(count(again->logs) == 2);
  }
  const Life next(path, cluster);
  REQUIRE(count(next.opened.logs) == 2);
  REQUIRE(next.opened.lost == 0);
}

TEST_CASE("a replica that left and comes back gets an empty directory") {
  const TemporaryDirectory temporary;
  const auto path = temporary.path() + "/data";
  Cluster cluster;
  cluster.run(create_topic("a", 1));
  const TopicPartitionId id{cluster.image().topic("a")->id, PartitionIndex(0)};
  const auto moved_to = [&](const controller::MetadataImage& before,
                            const std::vector<NodeId>& replicas) {
    auto state = *before.partition(id);
    state.replicas = replicas;
    state.directories.resize(state.replicas.size());
    return controller::apply_records(before, {controller::PartitionRecord{id, state}}).value();
  };
  Life life(path, cluster);
  const auto gone = moved_to(cluster.image(), {NodeId(2)});
  const auto back = moved_to(*gone, {NodeId(2), NodeId(1)});
  const auto from = gone->end_offset();

  // Who has not seen it leave has not let go of it: it stays as it is.
  const auto same = life.store->create_new(*back, cluster.image(), from);
  REQUIRE(same.has_value());
  REQUIRE(count(same->logs) == 0);

  REQUIRE_FALSE(life.store->create_new(*back, *gone, from));
  std::ofstream(path + "/a-0/old") << "of the replica that left";
  life.store->note_released(id);
  // Also after the shards have seen it return.
  REQUIRE_FALSE(life.store->create_new(*back, *back, from));
  life.store->delete_partitions({id});
  const auto made = life.store->create_new(*back, *gone, from);
  REQUIRE(made.has_value());
  REQUIRE(count(made->logs) == 1);
  REQUIRE_FALSE(fs::exists(path + "/a-0/old"));
}

TEST_CASE("a replica that leaves while its node is down is set aside, every time") {
  const TemporaryDirectory temporary;
  const auto path = temporary.path() + "/data";
  Cluster cluster;
  cluster.run(create_topic("a", 1));
  const TopicPartitionId id{cluster.image().topic("a")->id, PartitionIndex(0)};
  const auto place = [&](NodeId node) {
    auto state = *cluster.image().partition(id);
    state.replicas = {node};
    cluster.controller.resign();
    REQUIRE_OK(cluster.controller.apply({controller::PartitionRecord{id, state}}));
    cluster.controller.become_active(MonotonicTime());
  };
  for (int i = 0; i < 3; ++i) {
    place(NodeId(1));
    REQUIRE(count(Life(path, cluster).opened.logs) == 1);
    place(NodeId(2));
    REQUIRE(count(Life(path, cluster).opened.logs) == 0);
  }
  REQUIRE(fs::exists(path + "/a-0." + id.topic_id.to_string() + ".stray"));
}

TEST_CASE("partitions without space are made by a later call, and are not lost meanwhile") {
  const TemporaryDirectory temporary;
  const auto path = temporary.path() + "/data";
  Cluster cluster;
  cluster.run(create_topic("before", 1));
  {
    Life life(path, cluster);
    const auto create = [&](Offset from) {
      auto made = life.store->create_new(cluster.image(), cluster.image(), from);
      REQUIRE(made.has_value());
      return std::move(*made);
    };
    auto from = cluster.image().end_offset();
    cluster.run(create_topic("a", 2));
    life.files.full = true;
    REQUIRE_FALSE(create(from).is_complete);
    from = cluster.image().end_offset();
    cluster.run(create_topic("b", 1));
    const auto none = create(from);
    REQUIRE_FALSE(none.is_complete);
    REQUIRE(count(none.logs) == 0);
    life.files.full = false;
    const auto made = create(cluster.image().end_offset());
    REQUIRE(made.is_complete);
    REQUIRE(count(made.logs) == 3);
    REQUIRE(count(create(from).logs) == 0);  // nothing twice

    // Deleted before there was space.
    from = cluster.image().end_offset();
    cluster.run(create_topic("c", 1));
    life.files.full = true;
    REQUIRE_FALSE(create(from).is_complete);
    const TopicPartitionId gone{cluster.image().topic("c")->id, PartitionIndex(0)};
    cluster.run(delete_topic("c"));
    life.store->delete_partitions({gone});
    life.files.full = false;
    REQUIRE(create(cluster.image().end_offset()).is_complete);

    // Not even at the end of this life.
    from = cluster.image().end_offset();
    cluster.run(create_topic("d", 1));
    life.files.full = true;
    REQUIRE_FALSE(create(from).is_complete);
  }
  const Life next(path, cluster);
  REQUIRE(next.opened.lost == 0);
  REQUIRE(count(next.opened.logs) == 5);
}

TEST_CASE("space is kept for the next start, which may use it") {
  const TemporaryDirectory temporary;
  const auto path = temporary.path() + "/data";
  Cluster cluster;
  {
    const Life first(path, cluster);
    REQUIRE(fs::file_size(path + "/.reserve") >= storage::kReserveBytesMin);
    REQUIRE_OK(first.store->release_reserve());
    REQUIRE_FALSE(fs::exists(path + "/.reserve"));
  }
  const Life second(path, cluster);
  REQUIRE(fs::exists(path + "/.reserve"));
}

TEST_CASE("a directory of another node or with other files is refused and not touched") {
  const TemporaryDirectory temporary;
  auto files = storage::make_posix_file_system();
  Random random(1);
  const auto foreign = temporary.path() + "/foreign";
  fs::create_directory(foreign);
  fs::create_directory(foreign + "/photos");
  REQUIRE_ERROR(
      open_or_form(*files, foreign, NodeId(1), true, random, TimestampMs(1), storage::run_in_order),
      ErrorCode::kInvalidArgument);
  REQUIRE(fs::directory_iterator(foreign)->path().filename() == "photos");

  const auto ours = temporary.path() + "/ours";
  const auto opened =
      open_or_form(*files, ours, NodeId(1), true, random, TimestampMs(1), storage::run_in_order);
  REQUIRE_OK(opened);
  REQUIRE_ERROR(
      open_or_form(*files, ours, NodeId(2), true, random, TimestampMs(1), storage::run_in_order),
      ErrorCode::kInvalidArgument);
  REQUIRE_ERROR(
      open_or_form(*files, ours, NodeId(1), true, random, TimestampMs(1), storage::run_in_order),
      ErrorCode::kLocked);
}

}  // namespace millrace::node
