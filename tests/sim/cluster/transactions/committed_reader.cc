#include "tests/sim/cluster/transactions/committed_reader.h"

#include <fmt/format.h>

#include <set>

#include "broker/coordination/log_records.h"
#include "tests/sim/cluster/transactions/transactional_producer.h"

namespace millrace::sim {

CommittedReader::CommittedReader(const ClientSurroundings& around, Random random,
                                 TransactionOracle& oracle, PartitionIndex partition)
    : client_(around, random), oracle_(oracle), partition_(partition) {
  fetch();
}

void CommittedReader::fetch() {
  const auto& brokers = client_.around().brokers;
  if (node_ == kNoNode) node_ = brokers[client_.random().below(brokers.size())];
  kafka::FetchRequest request;
  request.max_wait_ms = 500;
  request.min_bytes = 1;
  request.isolation_level = 1;
  request.topics.emplace_back().topic = std::string(kTransactionalTopic);
  auto& asked = request.topics[0].partitions.emplace_back();
  asked.partition = partition_;
  asked.fetch_offset = next_;
  asked.partition_max_bytes = static_cast<std::int32_t>(client_.random().between(1, 3'000));
  client_.ask<kafka::FetchResponse>(node_, 12, request, [this](const auto& response) {
    const auto* const data = response ? &response->responses.at(0).partitions.at(0) : nullptr;
    if (data != nullptr && data->error_code == kafka::KafkaError::kNone) {
      take(*data);
    } else {
      node_ = kNoNode;
    }
    const std::chrono::milliseconds pause(client_.random().between(1, 60));
    client_.around().scheduler.after(pause, [this] { fetch(); });
  });
}

void CommittedReader::take(const kafka::FetchResponse::PartitionData& data) {
  const auto& listed = *data.aborted_transactions;
  auto next_listed = listed.begin();
  std::set<ProducerId> aborted;
  const auto visit = [&](const kafka::BatchHeader& header, ByteView batch) {
    for (; next_listed != listed.end() && next_listed->first_offset <= header.last_offset();
         ++next_listed)
      aborted.insert(next_listed->producer_id);
    const auto marker = kafka::read_marker(header, batch);
    if (marker && !marker->is_commit) aborted.erase(header.producer_id);
    if (aborted.contains(header.producer_id)) return Status();
    return broker::visit_records(
        header, batch, next_,
        [&](ByteView key, std::optional<ByteView> value) { see(key, *value); });
  };
  const auto read = broker::visit_batches(*data.records, next_, visit);
  CHECK_MSG(read, to_string(read.error()));
  next_ = read->end;
  is_at_end_ = next_ == data.high_watermark;
}

void CommittedReader::see(ByteView key, ByteView value) {
  const TransactionNumber number = std::stoll(std::string(as_text(value)));
  oracle_.on_seen(number);
  if (!as_text(key).starts_with("once")) {
    view_.last_of_producer[std::stoi(std::string(as_text(key)))] = number;
  } else if (!view_.transactions.insert(number).second) {
    oracle_.violate(
        fmt::format("T2: transaction {} is twice in partition {}", number, partition_.value()));
  }
}

std::string CommittedReader::describe() const {
  return fmt::format("read_committed of partition {} at {}, node {}", partition_.value(),
                     next_.value(), node_.value());
}

}  // namespace millrace::sim
