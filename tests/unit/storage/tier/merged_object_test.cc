#include "storage/tier/merged_object.h"

#include "proto/kafka/records/batch_builder.h"
#include "storage/tier/index_codec.h"
#include "storage/tier/tier_block.h"
#include "tests/support/catch.h"

namespace millrace::storage {
namespace {

/// Adds an object with one record, at the next offset.
void add_object(MergePlan& plan, std::vector<AbortedTransaction> aborted) {
  const Offset offset(std::ssize(plan.footers));
  kafka::BatchBuilder builder({.producer_id = kNoProducerId});
  builder.add(TimestampMs(1), as_bytes("k"), as_bytes("v"));
  std::vector<std::uint8_t> batch = BytesChain(builder.build()).flatten();
  store_be(batch.data(), offset.value());
  TierEntry block{TierPart::kBlock, to_string(offset), 0, 0, offset, offset + 1, batch.size()};
  kafka::ZstdCompressor zstd;
  BytesChain body =
      encode_block({SharedBytes::own(std::move(batch)), std::move(aborted)}, block, zstd);
  TierEntry footer{TierPart::kFooter, block.name, body.size(), 0, block.begin, block.end};
  body.append(encode_index({{block}}, footer));
  plan.footers.push_back(footer);
  plan.stored.push_back(SharedBytes::own(body.flatten()));
}

TEST_CASE("merged object: blocks that disagree about a marker's offset stay apart") {
  const AbortedTransaction aborted{ProducerId(1), Offset(0), Offset(9), Offset(0)};
  AbortedTransaction later = aborted;
  later.marker_offset = Offset(GENERATE(9, 5));
  MergePlan plan{.name = "merged", .start = Offset(0), .block_bytes = 1000};
  add_object(plan, {aborted});
  add_object(plan, {later});
  const DataObject object = build_merged_object(plan).value();
  const SharedBytes stored = SharedBytes::own(object.body.flatten());
  const TierIndex footer =
      decode_index(stored.slice(object.entry.position, object.entry.stored_bytes), object.entry)
          .value();
  REQUIRE(footer.entries.size() == (later == aborted ? 1 : 2));
  const TierEntry& last = footer.entries.back();
  REQUIRE(decode_block(stored.slice(last.position, last.stored_bytes), last)->aborted ==
          std::vector{later});

  plan.stored[1] = plan.stored[0];
  REQUIRE_ERROR(build_merged_object(plan), ErrorCode::kCorrupt);
}

}  // namespace
}  // namespace millrace::storage
