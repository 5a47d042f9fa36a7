#include <fmt/format.h>

#include <algorithm>

#include "proto/kafka/records/assemble_batch.h"
#include "proto/kafka/records/batch_builder.h"
#include "proto/kafka/records/transaction_marker.h"
#include "tests/support/scripted_source/scripted_source.h"

namespace millrace::sim {
namespace {

constexpr TimestampMs kFirstSourceTimestamp{1'700'000'000'000};

}  // namespace

const SourcePartition::Batch& SourcePartition::append(const SourceBatchSpec& spec) {
  kafka::BatchOptions options;
  if (spec.producer >= 0) {
    options.producer_id = ProducerId(spec.producer);
    options.producer_epoch = ProducerEpoch(0);
    options.base_sequence = Sequence(next_sequences[spec.producer]);
    options.transactional = spec.is_transactional;
    next_sequences[spec.producer] += spec.records;
  }
  kafka::BatchBuilder builder(options);
  for (std::int32_t i = 0; i < spec.records; ++i) {
    const std::string key = fmt::format("{}.{}.{}", epoch.value(), written_batches, i);
    const std::string value = key + std::string(spec.value_bytes, 'v');
    builder.add(kFirstSourceTimestamp + written_batches, as_bytes(key), as_bytes(value));
  }
  return append_bytes(builder.build().view());
}

const SourcePartition::Batch& SourcePartition::append_marker(std::int64_t producer,
                                                             bool is_commit) {
  const kafka::TransactionMarker marker{{ProducerId(producer), ProducerEpoch(0)}, is_commit, epoch};
  return append_bytes(kafka::build_marker(marker, kFirstSourceTimestamp + written_batches).view());
}

const SourcePartition::Batch& SourcePartition::append_bytes(ByteView batch) {
  std::vector<std::uint8_t> bytes(batch.begin(), batch.end());
  kafka::BatchHeader header = kafka::read_batch_header(bytes);
  header.base_offset = end;
  header.leader_epoch = epoch;
  kafka::write_batch_header(header, bytes);
  end = header.end_offset();
  ++written_batches;
  return batches.emplace_back(Batch{header, SharedBytes::own(std::move(bytes))});
}

void SourcePartition::compact(Offset offset, bool leaves_header) {
  const auto batch = std::ranges::find_if(batches, [&](const Batch& each) {
    return each.header.base_offset <= offset && offset < each.header.end_offset();
  });
  if (batch == batches.end()) return;
  if (!leaves_header && std::next(batch) != batches.end()) {
    batches.erase(batch);
    return;
  }
  batch->header.record_count = 0;
  batch->bytes = SharedBytes::own(kafka::assemble_batch(batch->header, {}));
  batch->header = kafka::read_batch_header(batch->bytes.view());
}

void SourcePartition::delete_records(Offset offset) {
  start = std::max(start, offset);
  end = std::max(end, start);
  std::erase_if(batches, [&](const Batch& each) { return each.header.end_offset() <= start; });
}

void SourcePartition::truncate(Offset offset) {
  for (; !batches.empty() && batches.back().header.end_offset() > offset; batches.pop_back())
    end = batches.back().header.base_offset;
  start = std::min(start, end);
  elect();
}

}  // namespace millrace::sim
