#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "cli/records/rdkafka.h"
#include "cli/records/read_limit.h"
#include "cli/records/record.h"

namespace millrace::cli {

/// Where `consume` gets its records: from partitions, or as a member of a group. One thread.
class RecordSource {
 public:
  /// What next() found.
  enum class Event : std::uint8_t { kRecord, kNothing, kAllAtEnd };

  virtual ~RecordSource() = default;

  /// Fills `record`, waiting at most `wait_ms`. kAllAtEnd comes when the last partition reached its
  /// end. Problems: errors that end reading, such as an offset out of range.
  virtual Answer<Event> next(Record& record, int wait_ms) = 0;
  /// Whether every partition has reached its ReadLimit, so that no record can follow.
  [[nodiscard]] virtual bool is_at_limit() const { return false; }
  /// Makes kAllAtEnd wait for the records that the leaders have now.
  virtual Answer<void> recheck_ends() { return {}; }
  /// All records so far have been written to the output.
  virtual void on_written() {}
  /// After the last record.
  virtual Answer<void> finish() { return {}; }
  /// After the command has stopped at the ends: adds warnings of what these hide.
  virtual void on_ends_reached() {}
  /// Returns what the user has to know of the records that were not read.
  std::vector<std::string> take_warnings() { return std::exchange(warnings_, {}); }
  /// Makes next() set Record::has_partial_headers, which takes time.
  void detect_partial_headers() { detects_partial_headers_ = true; }

 protected:
  void fill_record(const std::string& topic, const rd_kafka_message_t& message,
                   Record& record) const;
  void warn(std::optional<std::string> warning) {
    if (warning) warnings_.push_back(*std::move(warning));
  }

 private:
  std::vector<std::string> warnings_;  // a few for each partition
  bool detects_partial_headers_ = false;
};

/// Reads at most `records_max` records, and fewer if they are large. Waits only for the first one.
/// Returns the last event; `batch` is valid after a problem too.
Answer<RecordSource::Event> read_batch(RecordSource& source, long long records_max, int wait_ms,
                                       std::vector<Record>& batch);

/// For a record whose headers are about to be printed or copied.
Answer<void> check_whole_headers(const Record& record);

/// rd_configuration() for a consumer. `quick_end`: the caller waits for the ends of partitions.
Answer<RdConfiguration> rd_reader_configuration(const Globals& globals, RdTrouble& trouble,
                                                bool quick_end);

using RdPartitionList = std::unique_ptr<rd_kafka_topic_partition_list_t,
                                        decltype(&rd_kafka_topic_partition_list_destroy)>;
RdPartitionList rd_empty_partition_list();

/// Stops fetching a partition that has reached its ReadLimit.
void rd_pause(rd_kafka_t* handle, const std::string& topic, std::int32_t partition);
/// Whether librdkafka reconnects after the error. An authentication error also stands for a broker
/// that is overloaded or has stopped; check_reachable() reports refused credentials.
bool is_transient(rd_kafka_resp_err_t error);
/// Whether the error is that of the ListOffsets request with which librdkafka starts a partition.
bool is_failed_offset_lookup(const rd_kafka_message_t& error);
/// A problem when no node could be reached for `timeout`, or authentication has failed.
Answer<void> check_reachable(const RdTrouble& trouble, const std::string& topic,
                             std::chrono::milliseconds timeout);

/// The high watermark in the partition's last fetch response; negative before the first one.
std::int64_t rd_fetched_high_watermark(rd_kafka_t* handle, const std::string& topic,
                                       std::int32_t partition);

/// Sends ListOffsets for a timestamp, RD_KAFKA_OFFSET_BEGINNING or RD_KAFKA_OFFSET_END. The offset
/// is negative if all records are older than the timestamp.
Answer<std::int64_t> rd_list_offset(rd_kafka_t* handle, const std::string& topic,
                                    std::int32_t partition, std::int64_t timestamp,
                                    std::chrono::milliseconds timeout);

/// Whether the leader has records that no fetch response has shown.
Answer<bool> rd_has_unfetched(rd_kafka_t* handle, const std::string& topic, std::int32_t partition,
                              std::chrono::milliseconds timeout);

/// Says if an open transaction hides records of a partition that was read up to `end`.
std::optional<std::string> rd_open_transaction_warning(rd_kafka_t* handle, const std::string& topic,
                                                       std::int32_t partition, std::int64_t end,
                                                       std::chrono::milliseconds timeout);

}  // namespace millrace::cli
