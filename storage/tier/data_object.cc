#include "storage/tier/data_object.h"

#include <algorithm>

#include "storage/tier/index_codec.h"
#include "storage/tier/tier_block.h"

namespace millrace::storage {

namespace {

constexpr std::size_t kSegmentsPerObjectMax = 256;

class DataObjectBuilder {
 public:
  explicit DataObjectBuilder(const UploadPlan& plan)
      : plan_(plan),
        producers_(plan.producers_max),
        epochs_(plan.previous.epochs),
        end_(plan.reads.front().from) {}

  Status restore_producers() {
    if (plan_.previous.producer_snapshot.empty()) return {};
    ASSIGN_OR_RETURN(ProducerSnapshot snapshot,
                     decode_producer_snapshot(plan_.previous.producer_snapshot.view()));
    producers_.markers().restore(std::move(snapshot.markers));
    for (auto& [id, entry] : snapshot.producers) {
      if (std::ranges::binary_search(plan_.unexpired_producers, id))
        producers_.restore(id, std::move(entry), plan_.now);
    }
    return {};
  }

  /// Adds nothing unless the read continues the object.
  Status add_segment(FileSystem& files, ReadPlan step) {
    step.max_bytes = plan_.object_bytes / kBlocksPerObject;
    while (step.from == end_ && end_ < step.limit && record_bytes_ < plan_.object_bytes) {
      ASSIGN_OR_RETURN(const ReadResult read, read_now(files, step));
      if (read.bytes.empty()) break;
      add_block(read);
      if (read.loaded) step.index = read.loaded;
      step.from = read.next;
      step.position = read.next_position;
    }
    return {};
  }

  Result<DataObject> finish() {
    if (footer_.entries.empty())
      return fail(ErrorCode::kNotFound, "the log has no batch at offset " + to_string(end_));
    TierEntry entry = summarize(TierPart::kFooter, footer_.entries);
    entry.name = plan_.name;
    entry.position = plan_.position + body_.size();
    if (plan_.position > 0) entry.shared_bytes = static_cast<std::uint32_t>(body_.size());
    body_.append(encode_index(footer_, entry));
    producers_.aborted() = {};  // the blocks have them
    TierEndState state{std::move(epochs_),
                       SharedBytes::own(encode_producer_snapshot(producers_, true, true)),
                       {},
                       plan_.previous.copied_at,
                       plan_.previous.compaction};
    for (const AbortedTransaction& each : plan_.aborted) {
      if (each.first_offset < end_ && each.marker_offset >= end_)
        state.aborted_producers.push_back(each.producer);
    }
    return DataObject{std::move(entry), std::move(body_), std::move(state)};
  }

 private:
  void add_block(const ReadResult& read) {
    TierBlock block{read.bytes.pieces().size() == 1 ? read.bytes.pieces().front()
                                                    : SharedBytes::own(read.bytes.flatten())};
    std::ranges::copy_if(plan_.aborted, std::back_inserter(block.aborted), [&](const auto& each) {
      return each.marker_offset >= end_ && each.first_offset < read.next;
    });
    TierEntry entry{TierPart::kBlock, plan_.name,          plan_.position + body_.size(), 0, end_,
                    read.next,        block.batches.size()};
    for (ByteView rest = block.batches.view(); !rest.empty();) {
      const kafka::BatchHeader header = kafka::read_batch_header(rest);
      entry.max_timestamp = std::max(entry.max_timestamp, header.max_timestamp);
      epochs_.assign(header.leader_epoch, header.base_offset);
      if (header.producer_id != kNoProducerId)
        producers_.update(header, plan_.now,
                          kafka::read_marker(header, rest.first(header.total_bytes())));
      rest = rest.subspan(header.total_bytes());
    }
    entry.youngest_time = entry.max_timestamp == kNoTimestamp ? plan_.now : entry.max_timestamp;
    body_.append(encode_block(block, entry, zstd_));
    end_ = entry.end;
    record_bytes_ += entry.record_bytes;
    footer_.entries.push_back(std::move(entry));
  }

  const UploadPlan& plan_;
  ProducerState producers_;
  LeaderEpochCache epochs_;
  Offset end_;
  std::uint64_t record_bytes_ = 0;
  kafka::ZstdCompressor zstd_;
  TierIndex footer_;
  BytesChain body_;
};

}  // namespace

Result<UploadPlan> plan_upload(Log& log, Offset from, Offset limit, UploadPlan plan) {
  const std::size_t reach = plan.object_bytes + plan.object_bytes / kBlocksPerObject;
  Offset end = from;
  std::uint64_t later_bytes = 0;  // the position in the first segment may be unknown
  while (end < limit && later_bytes < plan.object_bytes &&
         plan.reads.size() < kSegmentsPerObjectMax) {
    ASSIGN_OR_RETURN(std::optional<ReadPlan> read, log.plan_read(end, limit, reach));
    if (!read) break;
    if (!plan.reads.empty()) later_bytes += read->end;
    end = read->limit = std::min(limit, log.segments().holding(read->from).end_offset);
    plan.reads.push_back(std::move(*read));
  }
  if (plan.reads.empty() || plan.reads.front().from != from)
    return fail(ErrorCode::kNotFound, "no segment has offset " + to_string(from));
  plan.aborted = log.producers().aborted().overlapping(from, end);
  for (const auto& [id, entry] : log.producers().producers())
    plan.unexpired_producers.push_back(id);
  plan.producers_max = log.config().producers_max;
  return plan;
}

void abort_open_transactions(const Log& log, UploadPlan& plan) {
  const auto& open = log.producers().open_transactions();
  Offset marker = log.log_end();
  for (const auto& [first_offset, producer] : open) {
    plan.aborted.push_back({producer, first_offset, marker, open.begin()->first});
    marker = marker + 1;
  }
}

Result<DataObject> build_data_object(FileSystem& files, const UploadPlan& plan) {
  DataObjectBuilder builder(plan);
  RETURN_IF_ERROR(builder.restore_producers());
  for (const ReadPlan& read : plan.reads) RETURN_IF_ERROR(builder.add_segment(files, read));
  return builder.finish();
}

}  // namespace millrace::storage
