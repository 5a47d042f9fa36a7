#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "base/random.h"
#include "base/settings/settings.h"
#include "broker/shard_message.h"
#include "controller/metadata/image.h"
#include "node/disk/disk_operations.h"
#include "node/writer/sync_meter.h"
#include "storage/log_directory.h"
#include "storage/writer/directory_writer.h"
#include "tests/sim/cluster/scheduler.h"
#include "tests/support/sim_file_system.h"

namespace millrace::sim {

/// The log directory of one simulated broker process: the real directory, recovery and writer,
/// called in the same order as by node/partitions and node/writer, with syncs that take time.
///
/// Owner: the BrokerProcess.
class DirectoryActor {
 public:
  struct Options {
    NodeId node;
    std::string cluster_id;
    std::size_t shards = 1;
    const Settings* settings = nullptr;
    const Duration* sync_max = nullptr;  // the disk's current longest sync time
  };
  struct Exits {
    /// Runs the task after the delay, unless the process has ended by then.
    std::function<void(Duration, Scheduler::Task)> post;
    std::function<void(std::vector<storage::WriterEvent>)> deliver;
    std::function<MonotonicTime()> now;
  };
  /// By shard.
  using Logs = std::vector<std::vector<broker::OpenedLog>>;

  static constexpr const char* kPath = "/data";

  DirectoryActor(SimFileSystem& disk, Random random, Options options, Exits exits)
      : disk_(disk), random_(random), options_(std::move(options)), exits_(std::move(exits)) {}

  /// Recovers the logs that the image assigns to this broker. An error is fatal to the process.
  Result<Logs> open(const controller::MetadataImage& image, TimestampMs now);
  /// The assigned partitions that open() found missing, or corrupt in their durable part.
  [[nodiscard]] const std::set<TopicPartitionId>& lost() const { return lost_; }
  /// Describes what is wrong with the first lost partition.
  [[nodiscard]] const std::string& loss() const { return loss_; }
  /// The metadata now records the lost replicas, so create_missing() may recreate them.
  void allow_rebuild() { may_rebuild_ = true; }
  /// Creates the missing directories of the partitions that the image assigns to this broker.
  Result<Logs> create_missing(const controller::MetadataImage& image, TimestampMs now);

  /// Whether `image` assigns a replica to this broker again that `published`, the shards' image,
  /// has removed. The replica's old directory must be deleted first.
  [[nodiscard]] bool is_leaving(const controller::MetadataImage& image,
                                const controller::MetadataImage& published) const;
  /// The shard has destroyed this log.
  void release_partition(const TopicPartitionId& id);

  void write(storage::WriteOp op);
  /// Blocks the writer in its next write until `time` has passed, before any commit round begins.
  void hang(Duration time);
  /// Stands for the real writer's timer.
  void checkpoint_if_idle() {
    if (!round_out_ && !job_out_) begin_checkpoint();
  }
  [[nodiscard]] std::optional<node::PendingDiskOperation> pending_operation() const;
  /// Everything that was written is durable.
  [[nodiscard]] bool is_idle() const {
    return held_.empty() && writer_->idle() && writer_->quiet();
  }
  [[nodiscard]] bool is_fenced() const { return writer_->fenced().has_value(); }
  /// Runs the last checkpoint first. Requires: is_idle().
  Status mark_clean();
  [[nodiscard]] const node::SyncMeter& sync_meter() const { return sync_meter_; }

 private:
  Result<std::unique_ptr<storage::Log>> recover(const controller::MetadataImage& image,
                                                const storage::AssignedPartition& partition,
                                                bool is_known, TimestampMs now);
  void add(Logs& logs, const storage::AssignedPartition& partition,
           std::unique_ptr<storage::Log> log);
  void work();
  void run_round(Duration delay, std::shared_ptr<std::unique_ptr<storage::CommitRound>> round);
  bool begin_file_changes();
  void begin_checkpoint();
  void deliver();
  Duration sync_time() { return Duration(random_.between(100'000, options_.sync_max->count())); }

  SimFileSystem& disk_;
  Random random_;
  const Options options_;
  const Exits exits_;
  std::unique_ptr<storage::LogDirectory> directory_;
  std::unique_ptr<storage::DirectoryWriter> writer_;
  std::set<TopicPartitionId> open_;
  std::set<TopicPartitionId> lost_;
  std::string loss_;
  bool may_rebuild_ = false;
  std::uint64_t rounds_ = 0;
  node::SyncMeter sync_meter_;
  bool is_hung_ = false;
  std::vector<storage::WriteOp> held_;  // delayed by the hang, since held_since_
  MonotonicTime held_since_;
  bool round_out_ = false;
  bool job_out_ = false;              // a checkpoint or a batch of file changes
  std::function<void()> finish_job_;  // waits until no round is running
};

}  // namespace millrace::sim
