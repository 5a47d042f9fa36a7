#include "broker/mirror/partition_promotion.h"

#include "tests/unit/broker/mirror/mirror_fixture.h"

namespace millrace::broker {
namespace {

using std::chrono::seconds;

TEST_CASE("mirror: a promotion makes the topic writable, but not for a copied producer id") {
  MirrorFixture f;
  f.at_source().append({.records = 2, .producer = 7});
  f.create();
  REQUIRE(has_text(f.alter(MirrorAction::kDelete).error_message.value_or(""), "is not promoted"));
  f.promote();
  REQUIRE(f.topic().state == "promoted");
  REQUIRE(f.produce().base_offset == Offset(2));
  f.at_source().append({5});
  f.pass(2 * kPromotedCheckInterval);
  REQUIRE(f.partition().lag == 5);
  REQUIRE(f.end() == Offset(3));
  f.run(MirrorAction::kDelete);
  f.broker.restart(true);
  const auto colliding = f.produce({.records = 2, .producer = 7});
  REQUIRE(colliding.error_code == KafkaError::kPolicyViolation);
  REQUIRE(has_text(colliding.error_message.value_or(""), "restart the producer"));
  REQUIRE(f.produce({.producer = 8}).base_offset == Offset(3));
}

TEST_CASE("mirror: a write at the source cancels the promotion of all its topics") {
  MirrorFixture f;
  f.source.create_topic("t2");
  f.create();
  f.run(MirrorAction::kPromote);
  f.source.partition("t2").append();
  f.pass(2 * kPromotionQuietTime);
  REQUIRE(f.topic().state == "copying");
  REQUIRE(has_text(f.topic().reason, "t2-0 has grown from offset 0 to 1"));
}

TEST_CASE("mirror: a promotion waits for uncommitted records and open transactions") {
  MirrorFixture f;
  f.at_source().append({.producer = 7, .is_transactional = true});
  f.at_source().append();
  f.at_source().uncommitted = 1;
  f.create();
  f.promote();
  REQUIRE(f.partition().waits_for == "1 more offsets");
  f.at_source().uncommitted = 0;
  f.pass();
  REQUIRE(has_text(f.partition().waits_for, "producer 7 has open from offset 0"));

  f.source.is_down = true;
  f.run(MirrorAction::kForcePromotion);
  REQUIRE(f.topic().state == "promoted");
  const auto read = f.fetch_committed();
  REQUIRE(read.last_stable_offset == Offset(3));
  REQUIRE(read.aborted_transactions.value().at(0).producer_id == ProducerId(7));

  REQUIRE(f.partition().lag == -1);  // the source may have taken records before it was lost

  // The abort marker has the offset of a record that was never copied.
  f.at_source().append();
  f.source.is_down = false;
  f.pass(2 * kPromotedCheckInterval);
  REQUIRE(f.partition().copied_end == Offset(2));
  REQUIRE(f.partition().lag == 1);
}

TEST_CASE("mirror: a compacted topic that was behind for too long needs --accept-loss") {
  MirrorFixture f;
  f.source.topics["t"].configs = {{"cleanup.policy", "compact"}, {"delete.retention.ms", "20000"}};
  f.at_source().append();
  f.create();
  f.run(MirrorAction::kPause);
  f.at_source().append();
  f.at_source().append();
  f.at_source().compact(Offset(1));
  const bool is_late = GENERATE(false, true);
  f.pass(seconds(is_late ? 30 : 5));
  f.run(MirrorAction::kResume);
  f.pass();
  REQUIRE(f.topic().may_lack_tombstones == is_late);
  REQUIRE((f.alter(MirrorAction::kPromote).error_code == KafkaError::kPolicyViolation) == is_late);
  f.request.accepts_loss = true;
  f.promote();
  REQUIRE(f.topic().state == "promoted");
}

}  // namespace
}  // namespace millrace::broker
