#include "node/partitions/directory_host.h"

#include <filesystem>
#include <future>

#include "controller/controller.h"
#include "node/loops/system_clock.h"
#include "node/partitions/open_directory.h"
#include "tests/support/catch.h"
#include "tests/unit/node/metadata/one_node_cluster.h"
#include "tests/unit/node/real_files.h"
#include "tests/unit/node/temporary_directory.h"
#include "tests/unit/storage/runs.h"

namespace millrace::node {
namespace {

/// Only a failing test waits this long.
constexpr std::chrono::seconds kPatience(30);

/// Blocks the next sync of a directory whose path ends in a given text.
class BlockingFiles final : public RealFiles {
 public:
  void block_sync_of(std::string suffix) {
    suffix_ = std::move(suffix);
    is_armed_ = true;
  }
  Status sync_directory(const std::string& path) override {
    if (is_armed_ && path.ends_with(suffix_) && is_armed_.exchange(false)) {
      is_blocked.set_value();
      may_continue.get_future().wait();
    }
    return RealFiles::sync_directory(path);
  }

  std::promise<void> is_blocked;
  std::promise<void> may_continue;

 private:
  std::string suffix_;
  std::atomic<bool> is_armed_ = false;
};

/// A running directory with the topics "orders" and "scratch". The test's thread is its shard.
class HostedDirectory {
 public:
  HostedDirectory() {
    controller_.become_active(MonotonicTime());
    for (const auto& command : commands_of_a_start()) run(command);
    run(create_topic("orders", 1));
    run(create_topic("scratch", 1));
    Random random(3);
    auto directory =
        open_or_form(files, path, NodeId(1), true, random, TimestampMs(1), storage::run_in_order);
    REQUIRE_OK(directory);
    auto store = std::make_unique<PartitionStore>(
        files, std::move(*directory), clock_, pool_,
        PartitionStore::Options{NodeId(1), 1, &settings_, 4 << 20});
    auto opened = store->open_all(*image(), [](std::size_t, std::size_t) {});
    REQUIRE_OK(opened);
    for (auto& each : opened->logs[0]) logs[each.topic] = std::move(each.log);
    host = std::make_unique<DirectoryHost>(
        std::move(store), std::move(opened->writer), pool_,
        [this](const std::vector<storage::WriterEvent>& events) { on_events(events); },
        [](bool) {});
    host->start();
  }
  ~HostedDirectory() {
    (void)host->finish();
    pool_.stop();
  }
  HostedDirectory(const HostedDirectory&) = delete;
  HostedDirectory& operator=(const HostedDirectory&) = delete;

  void run(const controller::Command& command) {
    (void)controller_.step(1, command, MonotonicTime());
    REQUIRE(controller_.on_committed(controller_.speculative()->end_offset()).size() == 1);
  }
  [[nodiscard]] controller::ImagePtr image() const { return controller_.committed(); }

  /// Whether an append to "orders" becomes durable while the sync is blocked.
  bool appends_during_sync() {
    files.is_blocked.get_future().wait();
    storage::Log& log = *logs.at("orders");
    const bool is_appended = log.append_replicated(sim::make_run({{}}), TimestampMs(1)).has_value();
    host->write(log.take_ops());
    const auto outcome = has_record_.get_future().wait_for(kPatience);
    files.may_continue.set_value();
    return is_appended && outcome == std::future_status::ready;
  }

  const TemporaryDirectory temporary;
  const std::string path = temporary.path() + "/data";
  BlockingFiles files;
  std::map<std::string, std::unique_ptr<storage::Log>> logs;
  std::unique_ptr<DirectoryHost> host;
  std::atomic<int> truncations = 0;

 private:
  void on_events(const std::vector<storage::WriterEvent>& events) {
    for (const auto& event : events) {
      const auto* durable = std::get_if<storage::LogDurable>(&event);
      if (durable != nullptr && durable->end_offset == Offset(1)) has_record_.set_value();
      if (std::holds_alternative<storage::LogTruncated>(event)) ++truncations;
    }
  }

  controller::Controller controller_{controller::MetadataImage::empty(), Settings(), Random(1)};
  SystemClock clock_;
  Settings settings_;
  IoPool pool_{"io", 2};
  std::promise<void> has_record_;
};

}  // namespace

TEST_CASE("directory host: appends continue while a partition is created") {
  HostedDirectory directory;
  const auto before = directory.image();
  directory.run(create_topic("new", 3));
  directory.files.block_sync_of("/new-1");
  std::promise<NewLogs> made;
  directory.host->create(directory.image(), before, before->end_offset(),
                         [&](NewLogs logs) { made.set_value(std::move(logs)); });
  const bool has_appended = directory.appends_during_sync();
  REQUIRE(made.get_future().get().logs[0].size() == 3);
  REQUIRE(has_appended);
}

TEST_CASE("directory host: appends continue while a partition is deleted") {
  HostedDirectory directory;
  const TopicPartitionId id = directory.logs.at("scratch")->id();
  directory.logs.erase("scratch");
  directory.files.block_sync_of("/data");
  directory.host->release_partition(id);
  REQUIRE(directory.appends_during_sync());
  REQUIRE_OK(directory.host->finish());
  REQUIRE_FALSE(std::filesystem::exists(directory.path + "/scratch-0"));
}

TEST_CASE("directory host: appends continue while a log restarts") {
  HostedDirectory directory;
  storage::Log& log = *directory.logs.at("scratch");
  directory.files.block_sync_of("/scratch-0");
  log.restart_at(Offset(100));
  directory.host->write(log.take_ops());
  REQUIRE(directory.appends_during_sync());
  REQUIRE_OK(directory.host->finish());
  REQUIRE(directory.truncations == 1);
}

TEST_CASE("directory host: appends continue while a checkpoint writes the offset files") {
  HostedDirectory directory;
  storage::Log& log = *directory.logs.at("scratch");
  directory.files.block_sync_of("/data");
  REQUIRE_OK(log.append_replicated(sim::make_run({{}, {.base = 1}}), TimestampMs(1)));
  log.roll();
  log.save_and_shrink_index();
  directory.host->write(log.take_ops());
  REQUIRE(directory.appends_during_sync());
}

}  // namespace millrace::node
