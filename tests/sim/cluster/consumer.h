#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "proto/kafka/errors/kafka_error.h"
#include "proto/kafka/messages/fetch.h"
#include "tests/sim/cluster/cluster_client.h"

namespace millrace::sim {

/// Reads one partition continuously from its start, and reports each batch to the oracle. Checks
/// that the offsets which leaders return for the ends of the log never decrease.
class Consumer {
 public:
  Consumer(const ClientSurroundings& around, Random random, PartitionIndex partition);

  /// Stops reading.
  void finish() { is_finishing_ = true; }
  /// Sends DeleteRecords to the leader, for the records below `upto`.
  void delete_records(Offset upto);
  /// Reads again from the start, once the request in flight has finished.
  void read_again() { reads_again_ = true; }

  /// The next offset to fetch.
  [[nodiscard]] Offset position() const { return position_; }
  /// Whether a fetch that was sent at `since` or later showed that the consumer has read
  /// everything.
  [[nodiscard]] bool is_at_end(MonotonicTime since) const { return at_end_ && *at_end_ >= since; }
  /// The batches read, by base offset. start() is the offset at which reading began.
  [[nodiscard]] const std::map<Offset, BatchNumber>& read() const { return read_; }
  [[nodiscard]] Offset start() const { return start_; }
  /// The offset of the last record read for each key, in a compacted topic.
  [[nodiscard]] const std::map<std::int64_t, Offset>& last_of_keys() const { return last_of_keys_; }
  /// Whether more than one node has responded to its fetches without an error.
  [[nodiscard]] bool has_switched_nodes() const { return fetched_from_.size() > 1; }
  [[nodiscard]] std::string describe() const;

 private:
  void go_on(Duration pause);
  void begin_anew();
  void next();
  void ask_for_start();
  void ask_for_end();
  void ask_by_time();
  void fetch();
  void on_fetched(const std::optional<kafka::FetchResponse>& response);
  void take(const kafka::FetchResponse::PartitionData& data);
  void note_keys(const kafka::BatchHeader& header, ByteView batch);
  void note_end(Offset end, std::string_view said_by);
  template <class Answer>
  void list_offset(std::int64_t timestamp, Answer answer);

  ClusterClient client_;
  const TopicPartitionId id_;
  std::optional<ClusterClient::Leader> leader_;
  bool knows_start_ = false;
  Offset start_{0};
  Offset position_{0};
  Offset end_told_{0};  // the highest end offset that a leader has returned
  MonotonicTime asked_;
  std::optional<MonotonicTime> at_end_;  // send time of the fetch that found the end
  std::map<Offset, BatchNumber> read_;
  std::map<std::int64_t, Offset> last_of_keys_;
  std::set<NodeId> fetched_from_;
  std::string last_error_;
  bool reads_again_ = false;
  bool is_finishing_ = false;
};

}  // namespace millrace::sim
