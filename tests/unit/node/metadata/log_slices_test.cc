#include "node/metadata/log_slices.h"

#include "controller/metadata/apply.h"
#include "tests/support/catch.h"

namespace millrace::node {
namespace {

TEST_CASE("log slices: each shard gets a limited number of logs, and fewer in a reassignment") {
  const bool is_reassigned = GENERATE(false, true);
  const std::size_t limit = is_reassigned ? kReassignedLogsPerSliceMax : kLogsPerSliceMax;
  const TopicPartitionId id{TopicId(Uuid({1})), PartitionIndex(0)};
  controller::Partition state;
  state.replicas = {NodeId(1), NodeId(2)};
  state.directories = {DirectoryId(), DirectoryId()};
  state.isr = {state.leader = NodeId(1)};
  state.adding = is_reassigned ? 0b10 : 0;
  const auto image = controller::apply_records(
      *controller::MetadataImage::empty(),
      {controller::TopicRecord{id.topic_id, "a"}, controller::PartitionRecord{id, state}});
  REQUIRE_OK(image);
  LogsByShard logs(3);
  for (std::size_t i = 0; i < 2 * limit; ++i) logs[0].push_back({id, "a", nullptr});
  logs[1].push_back({id, "a", nullptr});

  const auto slice = take_slice(logs, **image);
  REQUIRE(slice);
  REQUIRE(slice->at(0).size() == limit);
  REQUIRE(slice->at(1).size() == 1);
  REQUIRE(slice->at(2).empty());
  REQUIRE_FALSE(take_slice(logs, **image));
  REQUIRE(logs[0].size() == limit);
  REQUIRE(logs[1].empty());
}

}  // namespace
}  // namespace millrace::node
