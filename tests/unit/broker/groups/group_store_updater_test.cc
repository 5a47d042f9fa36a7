#include "broker/groups/group_store_updater.h"

#include <algorithm>
#include <map>
#include <memory>

#include "base/random.h"
#include "tests/support/catch.h"
#include "tests/support/memory_store.h"
#include "tests/support/shard_messages.h"
#include "tests/unit/broker/groups/group_batches.h"

namespace millrace::broker {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using Records = std::map<std::string, std::string>;

const TopicPartitionId kId{TopicId(Uuid({7})), PartitionIndex(0)};

/// A partition of __consumer_offsets with one record in each batch. It is compacted, and a new
/// leader may truncate it.
class CompactedLog {
 public:
  explicit CompactedLog(std::int64_t start) : start_(start), end_(start) {}

  void append(std::string key, std::optional<std::string> value) {
    batches_.push_back({end_++, epoch_, std::move(key), std::move(value)});
  }
  void compact(bool purges_deletions) {
    std::erase_if(batches_, [&](const Batch& old) {
      return std::any_of(batches_.begin(), batches_.end(), [&](const Batch& each) {
        return each.key == old.key && each.offset > old.offset;
      });
    });
    compacted_end_ = end_;
    if (!purges_deletions) return;
    std::erase_if(batches_, [](const Batch& each) { return !each.value; });
    purged_end_ = end_;
  }
  void elect_leader(std::int64_t records_lost) {
    end_ = std::max(compacted_end_, end_ - records_lost);
    std::erase_if(batches_, [&](const Batch& each) { return each.offset >= end_; });
    std::erase_if(epoch_starts_, [&](const auto& each) { return each.second >= end_; });
    epoch_starts_[++epoch_] = end_;
  }

  [[nodiscard]] ShardFetchResponse answer(const ShardFetchRequest& ask) const {
    const PartitionFetch& asked = ask.parts.at(0);
    ShardFetchResponse answer{ask.reply_to.token, {}};
    PartitionFetchResult& part = answer.parts.emplace_back();
    part.log_start = Offset(start_);
    part.compaction.purged_end = Offset(purged_end_);
    const std::int64_t from = asked.offset.value();
    if (from < start_ || from > end_) {
      part.error = Error{ErrorCode::kOffsetOutOfRange, "not in the log"};
    } else if (!has(asked.last_fetched_epoch, from)) {
      part.diverging = storage::LeaderEpochCache::EpochEnd{LeaderEpoch(epoch_), Offset(end_)};
    } else {
      constexpr std::size_t kBatchesMax = 3;
      for (const Batch& each : batches_) {
        if (each.offset < from) continue;
        part.has_more = part.records.pieces().size() == kBatchesMax;
        if (part.has_more) break;
        part.records.append(batch_of({{each.key, each.value}}, each.offset, each.epoch));
      }
    }
    return answer;
  }

  /// The state of a coordinator that loads the store and then replays the rest of the log.
  [[nodiscard]] Records read_on(const GroupStoreDone& loaded) const {
    const bool is_usable = loaded.stored.end >= Offset(std::max(start_, purged_end_)) &&
                           loaded.stored.end <= Offset(end_) &&
                           has(loaded.stored.epoch, loaded.stored.end.value());
    Records records;
    for (const auto& [key, value] : loaded.records) {
      if (is_usable) records[std::string(as_text(key.view()))] = as_text(value.view());
    }
    for (const Batch& each : batches_) {
      if (is_usable && Offset(each.offset) < loaded.stored.end) continue;
      if (each.value) {
        records[each.key] = *each.value;
      } else {
        records.erase(each.key);
      }
    }
    return records;
  }
  [[nodiscard]] Offset end() const { return Offset(end_); }

 private:
  struct Batch {
    std::int64_t offset;
    std::int32_t epoch;
    std::string key;
    std::optional<std::string> value;
  };

  /// Whether `epoch` is one of this log that reaches `end`.
  [[nodiscard]] bool has(LeaderEpoch epoch, std::int64_t end) const {
    if (epoch == kNoLeaderEpoch) return true;
    const auto next = epoch_starts_.upper_bound(epoch.value());
    return epoch_starts_.contains(epoch.value()) &&
           end <= (next == epoch_starts_.end() ? end_ : next->second);
  }

  std::vector<Batch> batches_;
  std::int64_t start_;
  std::int64_t end_;
  std::int64_t compacted_end_ = start_;
  std::int64_t purged_end_ = 0;
  std::int32_t epoch_ = 0;
  std::map<std::int32_t, std::int64_t> epoch_starts_{{0, start_}};
};

/// A GroupStoreUpdater with its store and its partition.
class Node {
 public:
  explicit Node(std::int64_t log_start = 0) : log(log_start) { start(); }

  void start() {
    updater_ = std::make_unique<GroupStoreUpdater>(ShardIndex(0), output_);
    updater_->on_hosted({kId});
  }
  /// The process ends: what the store has not flushed is gone.
  void crash() {
    store.crash();
    start();
  }
  /// As after corruption or a failed write: the store's owner discards the store, and reports that
  /// only in the result of the job that failed.
  void break_store() { is_store_broken_ = true; }

  void pass(Duration time) {
    for (const MonotonicTime end = now_ + time; now_ < end; now_ += milliseconds(100)) {
      updater_->on_tick(now_);
      settle();
    }
  }
  [[nodiscard]] GroupStoreDone load() {
    auto done = run_store_job(store, {1, kId, GroupStoreJob::Load()});
    REQUIRE_FALSE(done.error);
    return done;
  }

  CompactedLog log;
  sim::MemoryStore store;

 private:
  void settle() {
    for (bool is_busy = true; is_busy;) {
      is_busy = false;
      for (auto& [to, message] : std::exchange(output_.messages, {})) {
        is_busy = true;
        updater_->on(log.answer(*body_if<ShardFetchRequest>(message)), now_);
      }
      for (const GroupStoreJob& job : std::exchange(output_.group_store_jobs, {})) {
        is_busy = true;
        updater_->on(run(job), now_);
      }
    }
  }
  GroupStoreDone run(const GroupStoreJob& job) {
    if (!std::exchange(is_store_broken_, false)) return run_store_job(store, job);
    store = {};
    GroupStoreDone done;
    done.token = job.token;
    done.error = Error{ErrorCode::kIo, "injected"};
    return done;
  }

  ShardOutput output_;
  std::unique_ptr<GroupStoreUpdater> updater_;
  MonotonicTime now_{seconds(1)};
  bool is_store_broken_ = false;
};

}  // namespace

TEST_CASE("a store of groups that is recreated gets the whole log again") {
  Node node;
  for (int i = 0; i < 20; ++i) node.log.append("old-" + std::to_string(i), "1");
  node.pass(seconds(5));
  REQUIRE(node.load().records.size() == 20);
  SECTION("the updater learns it from its own job") {
    node.break_store();
    node.log.append("new", "1");
  }
  SECTION("another partition's job has found the corruption, and records follow") {
    node.store = {};
    node.log.append("new", "1");
  }
  SECTION("another partition's job has found the corruption, and nothing is written") {
    node.store = {};
  }
  node.pass(seconds(30));
  const auto loaded = node.load();
  REQUIRE(loaded.stored.end == node.log.end());
  REQUIRE(loaded.records.size() == static_cast<std::size_t>(node.log.end().value()));
}

TEST_CASE("whatever happens to a store of groups, a coordinator finds what the log says") {
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    CAPTURE(seed);
    Random random(seed);
    Node node(random.chance(1, 4) ? 50 : 0);
    for (int step = 0; step < 300; ++step) {
      const std::string key = "key-" + std::to_string(random.below(12));
      switch (random.below(24)) {
        case 0:
          node.break_store();
          break;
        case 1:
          node.store = {};
          break;
        case 2:
          node.crash();
          break;
        case 3:
          node.log.compact(random.chance(1, 2));
          break;
        case 4:
          node.log.elect_leader(random.between(0, 5));
          break;
        case 5:
        case 6:
          node.store.flush();
          break;
        default:
          node.log.append(key,
                          random.chance(1, 3) ? std::nullopt : std::optional(std::to_string(step)));
      }
      node.pass(milliseconds(random.between(0, 1'500)));
      REQUIRE(node.log.read_on(node.load()) == node.log.read_on({}));
    }
    node.log.append("last", "1");
    node.pass(seconds(40));
    REQUIRE(node.load().stored.end == node.log.end());
  }
}

}  // namespace millrace::broker
