#include "storage/tier/merged_object.h"

#include <algorithm>

#include "storage/tier/index_codec.h"
#include "storage/tier/part_trailer.h"
#include "storage/tier/tier_block.h"

namespace millrace::storage {

namespace {

std::uint64_t position_of_blocks(const TierEntry& footer) {
  return footer.is_shared() ? footer.position - footer.shared_bytes : 0;
}

class MergedObjectBuilder {
 public:
  explicit MergedObjectBuilder(const MergePlan& plan) : plan_(plan) {
    next_.end = std::max(plan.start, plan.footers.front().begin);
    begin_block();
  }

  Status add_object(const TierEntry& footer, const SharedBytes& stored) {
    const std::uint64_t first = position_of_blocks(footer);
    const auto bytes_of = [&](const TierEntry& part) -> Result<SharedBytes> {
      if (part.position < first || part.position - first + part.stored_bytes > stored.size())
        return corrupt_part(part, "it lies outside of its partition's range");
      return stored.slice(part.position - first, part.stored_bytes);
    };
    ASSIGN_OR_RETURN(const SharedBytes index_bytes, bytes_of(footer));
    ASSIGN_OR_RETURN(const TierIndex index, decode_index(index_bytes, footer));
    for (const TierEntry& entry : index.entries_from(next_.end)) {
      ASSIGN_OR_RETURN(const SharedBytes block_bytes, bytes_of(entry));
      ASSIGN_OR_RETURN(const TierBlock block, decode_block(block_bytes, entry));
      add_block(entry, block);
    }
    return {};
  }

  DataObject finish() {
    end_block();
    TierEntry entry = summarize(TierPart::kFooter, footer_.entries);
    entry.name = plan_.name;
    entry.position = body_.size();
    body_.append(encode_index(footer_, entry));
    return {std::move(entry), std::move(body_), {}};
  }

 private:
  void begin_block() {
    next_ = {TierPart::kBlock, plan_.name, body_.size(), 0, next_.end, next_.end};
  }

  /// After an unclean election, a marker may have another offset than the earlier blocks say. Their
  /// lists are right only for their own batches.
  [[nodiscard]] bool continues_transactions(const TierEntry& entry, const TierBlock& block) const {
    return std::ranges::all_of(aborted_, [&](const AbortedTransaction& each) {
      return each.marker_offset < entry.begin || std::ranges::count(block.aborted, each) > 0;
    });
  }

  void add_block(const TierEntry& entry, const TierBlock& block) {
    if (batches_.size() + block.batches.size() > plan_.block_bytes ||
        !continues_transactions(entry, block))
      end_block();
    for (ByteView rest = block.batches.view(); !rest.empty();) {
      const kafka::BatchHeader header = kafka::read_batch_header(rest);
      if (header.end_offset() > next_.end) {
        const ByteView batch = rest.first(header.total_bytes());
        batches_.insert(batches_.end(), batch.begin(), batch.end());
        next_.max_timestamp = std::max(next_.max_timestamp, header.max_timestamp);
      }
      rest = rest.subspan(header.total_bytes());
    }
    aborted_.insert(aborted_.end(), block.aborted.begin(), block.aborted.end());
    next_.end = entry.end;
    next_.youngest_time = std::max(next_.youngest_time, entry.youngest_time);
  }

  void end_block() {
    if (batches_.empty()) return;
    // A transaction that spans several blocks is in each of them.
    std::ranges::sort(aborted_, {}, &AbortedTransaction::marker_offset);
    aborted_.erase(std::ranges::unique(aborted_).begin(), aborted_.end());
    next_.record_bytes = batches_.size();
    body_.append(
        encode_block({SharedBytes::own(std::exchange(batches_, {})), std::exchange(aborted_, {})},
                     next_, zstd_));
    footer_.entries.push_back(next_);
    begin_block();
  }

  const MergePlan& plan_;
  TierEntry next_;  // the block that is being filled, with these two:
  std::vector<std::uint8_t> batches_;
  std::vector<AbortedTransaction> aborted_;
  kafka::ZstdCompressor zstd_;
  TierIndex footer_;
  BytesChain body_;
};

}  // namespace

ObjectRequest request_for_records(const TierEntry& footer) {
  const std::uint64_t first = position_of_blocks(footer);
  return {.name = footer.name,
          .position = first,
          .bytes = footer.position - first + footer.stored_bytes};
}

Result<DataObject> build_merged_object(const MergePlan& plan) {
  MergedObjectBuilder builder(plan);
  for (std::size_t i = 0; i < plan.footers.size(); ++i)
    RETURN_IF_ERROR(builder.add_object(plan.footers[i], plan.stored[i]));
  DataObject object = builder.finish();
  // It is verified, because it becomes the only copy of the records.
  const SharedBytes stored = SharedBytes::own(object.body.flatten());
  object.body = BytesChain(stored);
  ASSIGN_OR_RETURN(
      const TierIndex footer,
      decode_index(stored.slice(object.entry.position, object.entry.stored_bytes), object.entry));
  for (const TierEntry& block : footer.entries)
    RETURN_IF_ERROR(decode_block(stored.slice(block.position, block.stored_bytes), block));
  return object;
}

}  // namespace millrace::storage
