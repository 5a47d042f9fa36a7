#pragma once

#include <map>
#include <optional>
#include <string>

#include "proto/kafka/errors/kafka_error.h"
#include "proto/kafka/messages/fetch.h"
#include "tests/sim/cluster/cluster_client.h"

namespace millrace::sim {

/// Reads one partition from its start on, for ever, and tells the oracle what it was given. What a
/// leader says of the partition's ends may not go back.
class Consumer {
 public:
  Consumer(const ClientSurroundings& around, Random random, PartitionIndex partition);

  /// Reads no more.
  void finish() { is_finishing_ = true; }
  /// Asks the leader to delete what lies below.
  void delete_records(Offset upto);
  /// From where it began, after what is under way.
  void read_again() { reads_again_ = true; }

  /// Where it reads next.
  [[nodiscard]] Offset position() const { return position_; }
  /// Whether it has everything, by what the leader said after it was asked at `since` or later.
  [[nodiscard]] bool is_at_end(MonotonicTime since) const { return at_end_ && *at_end_ >= since; }
  /// What it read, by base offset, and where that began.
  [[nodiscard]] const std::map<Offset, BatchNumber>& read() const { return read_; }
  [[nodiscard]] Offset start() const { return start_; }
  /// The last record that it read of each key, in a compacted topic.
  [[nodiscard]] const std::map<std::int64_t, Offset>& last_of_keys() const { return last_of_keys_; }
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
  Offset end_told_{0};  // the largest
  MonotonicTime asked_;
  std::optional<MonotonicTime> at_end_;  // when it asked for records that were not there
  std::map<Offset, BatchNumber> read_;
  std::map<std::int64_t, Offset> last_of_keys_;
  std::string last_error_;
  bool reads_again_ = false;
  bool is_finishing_ = false;
};

}  // namespace millrace::sim
