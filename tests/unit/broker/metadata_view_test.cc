#include "broker/metadata_view.h"

#include <algorithm>

#include "controller/metadata/apply.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

constexpr NodeId kSelf{2};
constexpr std::string_view kListener = "PLAINTEXT";

/// Nodes 1 to 3; those in `fenced` are, and node 1 has no such listener.
controller::ImagePtr image(const std::vector<NodeId>& fenced) {
  controller::MetadataTransaction records;
  for (std::int32_t i = 1; i <= 3; ++i) {
    controller::BrokerRecord broker;
    broker.id = NodeId(i);
    broker.endpoints = {{i == 1 ? "OTHER" : std::string(kListener), "node.test", 9092}};
    records.push_back(broker);
    const bool is_fenced = std::find(fenced.begin(), fenced.end(), NodeId(i)) != fenced.end();
    records.push_back(controller::BrokerFenceRecord{NodeId(i), is_fenced});
  }
  return controller::apply_records(*controller::MetadataImage::empty(), records).value();
}

TEST_CASE("metadata view: whom a client shall send changes to") {
  struct Row {
    std::vector<NodeId> fenced;
    NodeId controller;
  };
  const std::vector<Row> rows = {{{}, kSelf},
                                 {{NodeId(3)}, kSelf},
                                 {{kSelf}, NodeId(3)},
                                 {{kSelf, NodeId(3)}, kNoNode},
                                 {{NodeId(1), kSelf, NodeId(3)}, kNoNode}};
  const Settings settings;
  for (const auto& row : rows) {
    MetadataView view(kSelf, settings);
    view.take(image(row.fenced));
    REQUIRE(view.controller_for(kListener) == row.controller);
  }
  MetadataView view(kSelf, settings);
  view.take(image({}));
  REQUIRE(view.controller_for("OTHER") == NodeId(1));
  REQUIRE(view.controller_for("NOWHERE") == kNoNode);
}

TEST_CASE("metadata view: a change concerns only the partitions that it touches") {
  const auto topic_id = [](int number) {
    return TopicId(Uuid({static_cast<std::uint8_t>(number)}));
  };
  const auto partition = [&](int topic, int index, int epoch = 0) {
    controller::PartitionRecord record{{topic_id(topic), PartitionIndex(index)}, {}};
    record.state.replicas = record.state.isr = {kSelf};
    record.state.leader = kSelf;
    record.state.leader_epoch = LeaderEpoch(epoch);
    return record;
  };
  const Settings settings;
  MetadataView view(kSelf, settings);
  controller::ImagePtr current = image({});
  const auto change = [&](const controller::MetadataTransaction& records,
                          Offset made_end = Offset(INT64_MAX)) {
    current = controller::apply_records(*current, records).value();
    view.take(current);
    return view.hosted_by(ShardIndex(0), 1, made_end, {});
  };
  const auto first =
      change({controller::TopicRecord{topic_id(1), "a"}, partition(1, 0), partition(1, 1)});
  REQUIRE((!first.scope && first.assigned.size() == 2));
  REQUIRE(change({partition(1, 1, 5)}).scope == std::set{partition(1, 1).id});
  REQUIRE(change({controller::ConfigRecord{topic_id(1), "retention.ms", "7"}}).assigned.size() ==
          2);

  // A partition stays in the scope until its directory is made.
  REQUIRE_FALSE(change({controller::TopicRecord{topic_id(2), "b"}, partition(2, 0)}, Offset(0))
                    .assigned.at(0)
                    .is_made);
  REQUIRE(change({}).assigned.at(0).is_made);
  REQUIRE(change({}).scope.value().empty());

  const auto deletion = change({controller::RemoveTopicRecord{topic_id(2)}});
  REQUIRE((deletion.assigned.empty() && deletion.scope == std::set{partition(2, 0).id}));
  REQUIRE_FALSE(change({controller::BrokerFenceRecord{NodeId(3), true}}).scope);
}

}  // namespace
}  // namespace millrace::broker
