#include "storage/writer/merge_appends.h"

#include <string>

#include "tests/support/catch.h"

namespace millrace::storage {
namespace {

/// Makes the consecutive appends of one log; each has one batch with one offset.
struct AppendSource {
  explicit AppendSource(std::int32_t partition)
      : log{{TopicId(Uuid({7})), PartitionIndex(partition)}, 0} {}

  AppendOp next(const std::string& bytes) {
    AppendOp op{log,
                segment,
                position,
                BytesChain(SharedBytes::own(std::vector<std::uint8_t>(bytes.begin(), bytes.end()))),
                {{position, 1}},
                Offset(++end),
                epoch,
                durability};
    position += static_cast<std::uint32_t>(bytes.size());
    return op;
  }

  LogRef log;
  std::shared_ptr<SegmentFiles> segment = std::make_shared<SegmentFiles>();
  std::uint32_t position = 0;
  std::int64_t end = 0;
  LeaderEpoch epoch{0};
  Durability durability = Durability::kFsync;
};

using WrittenTexts = std::vector<std::string>;

/// The bytes of each append after merging, and "-" for any other operation.
WrittenTexts texts_after_merging(std::vector<WriteOp> ops) {
  WrittenTexts texts;
  for (const WriteOp& op : merge_appends(std::move(ops))) {
    const auto* append = std::get_if<AppendOp>(&op);
    const auto bytes = append != nullptr ? append->bytes.flatten() : std::vector<std::uint8_t>{'-'};
    texts.emplace_back(bytes.begin(), bytes.end());
  }
  return texts;
}

TEST_CASE("a merged append has the checksums of all parts, and the end and epoch of the last") {
  AppendSource source(0);
  source.position = 100;
  std::vector<WriteOp> ops{source.next("ab")};
  source.epoch = LeaderEpoch(4);
  ops.emplace_back(source.next("c"));
  ops = merge_appends(std::move(ops));
  REQUIRE(ops.size() == 1);
  const auto& merged = std::get<AppendOp>(ops[0]);
  REQUIRE(merged.position == 100);
  REQUIRE(merged.sums == SumEntries{{100, 1}, {102, 1}});
  REQUIRE(merged.end_offset == Offset(2));
  REQUIRE(merged.epoch == LeaderEpoch(4));
}

TEST_CASE("appends are merged across other logs' operations and high watermarks") {
  AppendSource a(0);
  AppendSource b(1);
  REQUIRE(texts_after_merging({a.next("a"), b.next("x"), NoteHighWatermarkOp{a.log, Offset(0)},
                               a.next("b"), b.next("y"), FlushOp{b.log, Offset(2)}, a.next("c")}) ==
          WrittenTexts{"abc", "xy", "-", "-"});
}

TEST_CASE("an append is not merged across another operation of its log") {
  AppendSource a(0);
  REQUIRE(texts_after_merging({a.next("a"), FlushOp{a.log, Offset(1)}, a.next("b"), a.next("c")}) ==
          WrittenTexts{"a", "-", "bc"});
}

TEST_CASE("an append is not merged with one that it does not continue") {
  AppendSource source(0);
  const AppendOp first = source.next("a");
  SECTION("another generation") {
    ++source.log.generation;
  }
  SECTION("another segment") {
    source.segment = std::make_shared<SegmentFiles>();
  }
  SECTION("another position") {
    source.position = 0;
  }
  SECTION("another durability") {
    source.durability = Durability::kMemory;
  }
  REQUIRE(texts_after_merging({first, source.next("b")}) == WrittenTexts{"a", "b"});
}

TEST_CASE("appends are merged up to a size limit") {
  AppendSource a(0);
  const auto texts = texts_after_merging(
      {a.next(std::string(kMergedAppendBytesMax - 1, 'a')), a.next("b"), a.next("c"), a.next("d")});
  REQUIRE(texts.size() == 2);
  REQUIRE(texts[0].size() == kMergedAppendBytesMax);
  REQUIRE(texts[1] == "cd");
}

}  // namespace
}  // namespace millrace::storage
