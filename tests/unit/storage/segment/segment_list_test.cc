#include "storage/segment/segment_list.h"

#include "tests/support/catch.h"
#include "tests/support/log_driver.h"

namespace millrace::storage {
namespace {

/// Returns `count` closed segments of one unwritten record each, and an empty active one.
SegmentList closed_segments(int count) {
  SegmentList list(std::vector{make_empty_segment("/d", Offset(0))});
  kafka::BatchHeader header = sim::make_batch({.records = 1}).header;
  for (int i = 0; i < count; ++i) {
    header.base_offset = Offset(i);
    list.begin_append(TimestampMs(1));
    list.add_batch(header, 0, 4096);
    list.roll("/d");
  }
  return list;
}

TEST_CASE("a pinned segment list removes nothing, and the active segment always stays") {
  SegmentList list = closed_segments(3);
  list.on_written(Offset(3));
  list.set_pinned(true);
  REQUIRE(list.remove_below(Offset(2)).empty());
  list.set_pinned(false);
  REQUIRE(list.remove_below(Offset(2)).size() == 2);
  REQUIRE(list.local_start() == Offset(2));
  REQUIRE(list.remove_below(Offset(9)).size() == 1);
  list.check_invariants();
}

TEST_CASE("unwritten appends cannot be read, and are undone with the segments rolled after them") {
  SegmentList list = closed_segments(3);
  list.on_written(Offset(1));
  REQUIRE(list.plan_read({}, 0, Offset(0), Offset(3), 1000).end == list[0].bytes);
  REQUIRE(list.plan_read({}, 1, Offset(1), Offset(3), 1000).end == 0);
  list.undo_unwritten(Offset(1));
  REQUIRE(list.size() == 2);
  REQUIRE(list.bytes() == list[0].bytes);
  REQUIRE(list.active().end_offset == Offset(1));
}

TEST_CASE("the least recently used index is released, and a pinned one is kept") {
  SegmentList list = closed_segments(4);
  list.on_written(Offset(4));
  const auto save = [&](int base) { list.on_saved(Offset(base), list[0].bytes); };
  save(0);
  list.pin_index(0, list[0].index);
  save(1);
  save(2);
  list.plan_read({}, 1, Offset(1), Offset(4), 1000);
  save(3);
  for (std::size_t i = 0; i < list.size(); ++i) REQUIRE((list[i].index == nullptr) == (i == 2));
}

}  // namespace
}  // namespace millrace::storage
