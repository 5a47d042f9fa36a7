#include <map>

#include "tests/unit/controller/ops/three_brokers.h"

/// Producer ids are unique, even if the cluster has lost its record of the ids that it gave out.
namespace millrace::controller {
namespace {

/// The blocks of producer ids that were allocated, across losses of the metadata, by their first
/// id.
class Blocks {
 public:
  void add(const CommandResult& given) {
    REQUIRE(!given.error);
    const auto first = given.first_producer_id;
    const auto after = blocks_.lower_bound(first);
    REQUIRE((after == blocks_.end() || after->first.value() >= first.value() + given.producer_ids));
    REQUIRE((after == blocks_.begin() ||
             std::prev(after)->first.value() + std::prev(after)->second <= first.value()));
    blocks_.emplace(first, given.producer_ids);
  }

 private:
  std::map<ProducerId, std::int64_t> blocks_;
};

}  // namespace

TEST_CASE("a cluster that is restored from a backup gives out no producer id again") {
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    CAPTURE(seed);
    Random random(seed);
    Blocks blocks;
    auto image = ThreeBrokers::image(1, 2);
    auto backup = image;
    TimestampMs wall{1'800'000'000'000};
    for (int life = 0; life < 12; ++life) {
      Controller controller(image, {}, Random(seed));
      controller.become_active({}, wall);
      const AllocateProducerIds command{NodeId(1), image->broker(NodeId(1))->epoch};
      const auto count = static_cast<std::int64_t>(random.below(20));
      for (std::int64_t i = 0; i < count; ++i) {
        controller.step(1, Command{command}, {});
        const auto replies = controller.on_committed(controller.speculative()->end_offset());
        blocks.add(*replies.at(0).result);
      }
      wall = TimestampMs(wall.value() + count + static_cast<std::int64_t>(random.below(3'000)));
      if (random.chance(1, 3)) backup = controller.committed();
      image = random.chance(1, 3) ? backup : controller.committed();
    }
  }
}

TEST_CASE("producer ids go on from the last one where the clock was set back") {
  Blocks blocks;
  auto image = ThreeBrokers::image(1, 2);
  for (const std::int64_t wall : {1'800'000'000'000L, 1'700'000'000'000L, 0L}) {
    Controller controller(image, {}, Random(1));
    controller.become_active({}, TimestampMs(wall));
    const AllocateProducerIds command{NodeId(1), image->broker(NodeId(1))->epoch};
    controller.step(1, Command{command}, {});
    const auto replies = controller.on_committed(controller.speculative()->end_offset());
    blocks.add(*replies.at(0).result);
    REQUIRE(replies[0].result->first_producer_id >= image->next_producer_id());
    image = controller.committed();
  }
}

}  // namespace millrace::controller
