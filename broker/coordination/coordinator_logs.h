#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/coordination/log_records.h"
#include "broker/coordination/questions.h"
#include "broker/shard_output.h"
#include "controller/metadata/image.h"
#include "proto/kafka/errors/kafka_error.h"

namespace millrace::broker {

/// The partitions of one internal topic that this shard leads, as logs of coordinators: loads each
/// one before its coordinator answers, appends for it, and tells when it has to resign. To the
/// partitions it is one more client, by the same messages. Owned by a host of coordinators.
///
/// A new leader asks for the end of what is committed, which it knows when everything that earlier
/// leaders left is committed, and reads the log up to there.
///
/// Invariants:
///  1. The host hears nothing of an earlier leader epoch after on_resigned().
///  2. An append waits until its outcome is known or the leadership ends, however long that takes.
class CoordinatorLogs {
 public:
  /// What the coordinators are told. They may call back.
  class Host {
   public:
    virtual ~Host() = default;
    /// Start from an empty coordinator, in place of any that was there.
    virtual void on_reset(const TopicPartitionId& id, LeaderEpoch epoch) = 0;
    /// Answer with read_from(), now or later.
    virtual void on_end_known(const TopicPartitionId& id) = 0;
    /// The next batch of the log; records below `from` have been seen. After an error loading
    /// starts again.
    virtual Status on_batch(const TopicPartitionId& id, const kafka::BatchHeader& header,
                            ByteView batch, Offset from) = 0;
    virtual void on_loaded(const TopicPartitionId& id) = 0;
    /// Without an error the records are committed; with one they are not, and will not be while
    /// this node coordinates.
    virtual void on_outcome(const TopicPartitionId& id, std::uint64_t number,
                            const std::optional<Error>& error) = 0;
    virtual void on_resigned(const TopicPartitionId& id) = 0;
  };

  /// Records that are stored together or not at all.
  struct Append {
    std::uint64_t number = 0;  // for Host::on_outcome
    std::vector<KeyedRecord> records;
    std::size_t bytes_before = 0;  // of earlier appends whose outcome is not known
    /// The transaction whose marker decides whether the records count.
    std::optional<TransactionalWrite> transaction{};
  };

  /// `topic` and `host` outlive it.
  CoordinatorLogs(std::string_view topic, ShardIndex self, std::size_t shard_count,
                  TokenOwner tokens, Host& host, ShardOutput& output)
      : topic_(topic),
        self_(self),
        shard_count_(shard_count),
        questions_(tokens),
        host_(host),
        output_(output) {}

  void begin(Now now) { now_ = now; }
  void on_metadata(controller::ImagePtr image, NodeId node);
  /// See ReplicaSurroundings.
  void set_isolated(bool is_isolated) { is_isolated_ = is_isolated; }

  /// The coordinator has everything up to `saved` from elsewhere.
  void read_from(const TopicPartitionId& id, const StoredEnd& saved);
  /// Requires: the partition is loaded.
  void append(const TopicPartitionId& id, const Append& append);

  void on(const OffsetLookupResponse& answer);
  void on(const ShardFetchResponse& answer);
  void on(const AppendResponse& answer);
  void on_tick();

  /// What a request for this partition's coordinator is refused with; kNone: it may be answered.
  [[nodiscard]] kafka::KafkaError refusal(const TopicPartitionId& id) const;
  [[nodiscard]] bool is_loaded(const TopicPartitionId& id) const;
  [[nodiscard]] bool is_loading(const TopicPartitionId& id) const {
    return led_.contains(id) && !is_loaded(id);
  }
  [[nodiscard]] std::size_t loading_count() const;
  /// The partitions that have a replica on this shard, whether it leads or not.
  [[nodiscard]] std::set<TopicPartitionId> hosted() const;

  /// For the operator; the host may add its own.
  void warn(const TopicPartitionId& id, std::string message, std::string reason) {
    output_.warnings.push_back(
        {std::string(topic_), id.partition, std::move(message), std::move(reason)});
  }

 private:
  /// One partition in one leader epoch.
  struct Led {
    LeaderEpoch epoch;
    bool is_loaded = false;
    bool is_unreadable = false;  // the last attempt to load it met corruption or a disk error
    StoredEnd read;              // what the coordinator has of the log
    bool fits_log = true;        // it is of this log, and not of another one
    Offset purged_end{0};        // of the log when it was read from its start
    Offset end;                  // committed when the reading began
    std::optional<MonotonicTime> ask_again;  // after an error
  };
  struct Asked {
    TopicPartitionId id;
    LeaderEpoch epoch;
    std::uint64_t append = 0;
  };

  [[nodiscard]] std::optional<LeaderEpoch> led_in(const TopicPartitionId& id) const;
  ReplyAddress ask_about(const TopicPartitionId& id, const Led& led, std::uint64_t append = 0);
  void ask_end(const TopicPartitionId& id, Led& led);
  void retry_later(const TopicPartitionId& id, Led& led, const Error& error);
  void begin_anew(const TopicPartitionId& id, Led& led, Offset from);
  void read_on(const TopicPartitionId& id, Led& led);

  const std::string_view topic_;
  const ShardIndex self_;
  const std::size_t shard_count_;
  Questions<Asked> questions_;
  Host& host_;
  ShardOutput& output_;
  Now now_{};
  controller::ImagePtr image_;
  NodeId node_ = kNoNode;
  bool is_isolated_ = false;
  std::map<TopicPartitionId, Led> led_;
};

}  // namespace millrace::broker
