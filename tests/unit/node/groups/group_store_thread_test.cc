#include "node/groups/group_store_thread.h"

#include <sys/resource.h>

#include <condition_variable>
#include <csignal>
#include <filesystem>
#include <fstream>

#include "base/random.h"
#include "node/loops/system_clock.h"
#include "storage/kv/rocks_store.h"
#include "tests/support/catch.h"
#include "tests/unit/broker/groups/group_batches.h"
#include "tests/unit/node/temporary_directory.h"

namespace millrace::node {
namespace {

using broker::GroupStoreDone;
using broker::GroupStoreJob;
using Change = storage::KeyValueStore::Change;

struct Directory {
  TemporaryDirectory around;
  std::string path = around.path() + "/kv";
};

std::map<std::string, std::string> all(const storage::KeyValueStore& store,
                                       std::string_view prefix = "") {
  std::map<std::string, std::string> found;
  REQUIRE_OK(store.scan(
      prefix, [&](auto key, auto value) { found.emplace(std::string(key), std::string(value)); }));
  return found;
}

TEST_CASE("the store of keys and values keeps what was flushed") {
  const Directory directory;
  using Pairs = std::map<std::string, std::string>;
  {
    auto store = std::move(storage::RocksStore::open(directory.path).value());
    REQUIRE_OK(store->write({{"a1", "x"}, {"a2", "y"}, {"b", "z"}, {"a1", std::nullopt}}));
    REQUIRE(all(*store) == Pairs{{"a2", "y"}, {"b", "z"}});
    REQUIRE(store->get("a1").value() == std::nullopt);
    REQUIRE(store->get("b").value() == "z");
    REQUIRE_OK(
        store->write({{std::string("\xFF\xFF", 2), "last"}, {std::string("a\xFF", 2), "w"}}));
    REQUIRE(all(*store, "a").size() == 2);
    REQUIRE_OK(store->erase("a"));
    REQUIRE(all(*store) == Pairs{{"b", "z"}, {"\xFF\xFF", "last"}});
    REQUIRE_OK(store->flush());
  }
  const auto store = std::move(storage::RocksStore::open(directory.path).value());
  REQUIRE(all(*store) == Pairs{{"b", "z"}, {"\xFF\xFF", "last"}});
}

TEST_CASE("the last change of a key in one write counts") {
  const Directory directory;
  const auto store = std::move(storage::RocksStore::open(directory.path).value());
  REQUIRE_OK(store->write({{"c", "old"}}));
  REQUIRE_OK(store->write(
      {{"b", "1"}, {"a", std::nullopt}, {"c", "1"}, {"b", "2"}, {"a", "3"}, {"c", std::nullopt}}));
  REQUIRE(all(*store) == std::map<std::string, std::string>{{"a", "3"}, {"b", "2"}});
}

/// What the thread has answered.
class Answers {
 public:
  GroupStoreThread::Deliver deliver() {
    return [this](broker::ShardIndex, GroupStoreDone done) {
      const std::lock_guard lock(mutex_);
      answers_.push_back(std::move(done));
      came_.notify_one();
    };
  }
  GroupStoreDone next() {
    std::unique_lock lock(mutex_);
    REQUIRE(came_.wait_for(lock, std::chrono::seconds(30), [&] { return !answers_.empty(); }));
    GroupStoreDone done = std::move(answers_.front());
    answers_.erase(answers_.begin());
    return done;
  }

 private:
  std::mutex mutex_;
  std::condition_variable came_;
  std::vector<GroupStoreDone> answers_;
};

/// A store with its thread, as a process has it.
class Store {
 public:
  explicit Store(const std::string& path) : thread_(path, operations_, answers_.deliver()) {
    thread_.start();
  }

  GroupStoreDone run(decltype(GroupStoreJob::work) work) {
    thread_.submit(broker::ShardIndex(0), {1, {}, std::move(work)});
    return answers_.next();
  }

 private:
  SystemClock clock_;
  DiskOperations operations_{clock_};
  Answers answers_;
  GroupStoreThread thread_;
};

/// While this object lives, no file can grow beyond `bytes`: writes fail as on a full disk.
class FileSizeLimit {
 public:
  explicit FileSizeLimit(rlim_t bytes) : handler_(std::signal(SIGXFSZ, SIG_IGN)) {
    CHECK(getrlimit(RLIMIT_FSIZE, &before_) == 0);
    const rlimit limit{bytes, before_.rlim_max};
    CHECK(setrlimit(RLIMIT_FSIZE, &limit) == 0);
  }
  ~FileSizeLimit() {
    CHECK(setrlimit(RLIMIT_FSIZE, &before_) == 0);
    (void)std::signal(SIGXFSZ, handler_);
  }
  FileSizeLimit(const FileSizeLimit&) = delete;
  FileSizeLimit& operator=(const FileSizeLimit&) = delete;

 private:
  void (*handler_)(int);
  rlimit before_{};
};

/// Batches of 1 MiB that cannot be compressed, until `count` are in the store or one fails.
GroupStoreDone fill(Store& store, int count) {
  Random random(1);
  std::string value(1 << 20, ' ');
  GroupStoreDone done;
  for (int i = 0; i < count && !done.error; ++i) {
    for (char& byte : value) byte = static_cast<char>(random.next());
    const auto batch = broker::batch_of({{"key-" + std::to_string(i), value}}, i, 3);
    done = store.run(GroupStoreJob::Apply{done.stored, batch});
  }
  return done;
}

TEST_CASE("a group store that cannot be written is discarded, not written again") {
  const Directory directory;
  const bool fails_at_the_end = GENERATE(false, true);
  {
    const FileSizeLimit limit(1 << 20);
    Store store(directory.path);
    if (fails_at_the_end) {
      REQUIRE_FALSE(fill(store, 3).error);  // in memory; the end of the thread flushes it
    } else {
      const auto done = fill(store, 100);
      REQUIRE(done.is_store_broken());
      REQUIRE(store.run(GroupStoreJob::ReadEnd()).error);  // it is not tried again at once
    }
  }
  {
    Store store(directory.path);
    REQUIRE(store.run(GroupStoreJob::Load()).stored == broker::StoredEnd());
    REQUIRE_FALSE(fill(store, 3).error);
  }
  Store store(directory.path);
  const auto done = store.run(GroupStoreJob::Load());
  REQUIRE(done.stored == broker::StoredEnd{Offset(3), LeaderEpoch(3)});
  REQUIRE(done.records.size() == 3);
}

TEST_CASE("after corruption of a group store no records are added behind a gap") {
  const Directory directory;
  GroupStoreDone filled;
  {
    Store store(directory.path);
    filled = fill(store, 3);
  }
  for (const auto& file : std::filesystem::directory_iterator(directory.path)) {
    if (file.path().extension() != ".sst") continue;
    std::fstream bytes(file.path(), std::ios::in | std::ios::out | std::ios::binary);
    bytes.seekp(static_cast<std::streamoff>(file.file_size() / 2));
    bytes.put('?').put('!');
  }
  Store store(directory.path);
  REQUIRE(store.run(GroupStoreJob::ReadEnd()).stored == filled.stored);
  REQUIRE(store.run(GroupStoreJob::Load()).is_store_broken());
  const auto batch = broker::batch_of({{"later", "1"}}, 3, 3);
  REQUIRE(store.run(GroupStoreJob::Apply{filled.stored, batch}).stored == broker::StoredEnd());
  REQUIRE(store.run(GroupStoreJob::Load()).records.empty());
}

TEST_CASE("a corrupt group store is rebuilt") {
  const Directory directory;
  {
    auto store = std::move(storage::RocksStore::open(directory.path).value());
    REQUIRE_OK(store->write({{"a", "x"}}));
    REQUIRE_OK(store->flush());
  }
  const bool is_missing = GENERATE(false, true);
  std::vector<std::filesystem::path> manifests;
  for (const auto& file : std::filesystem::directory_iterator(directory.path)) {
    if (file.path().filename().string().starts_with("MANIFEST")) manifests.push_back(file.path());
  }
  for (const auto& path : manifests) {
    if (is_missing) {
      std::filesystem::remove(path);
    } else {
      std::ofstream(path, std::ios::trunc) << "something else";
    }
  }
  Store store(directory.path);
  const auto done = store.run(GroupStoreJob::ReadEnd());
  REQUIRE_FALSE(done.error);
  REQUIRE(done.stored == broker::StoredEnd());
}

}  // namespace
}  // namespace millrace::node
