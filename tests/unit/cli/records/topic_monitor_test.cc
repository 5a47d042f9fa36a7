#include "cli/records/topic_monitor.h"

#include <array>

#include "tests/support/catch.h"

namespace millrace::cli {
namespace {

using TopicState = TopicMonitor::State;

enum class BrokerView : std::uint8_t { kOldTopic, kNewTopic, kNoTopic, kNoId, kStarting, kDown };
using BrokerViews = std::array<BrokerView, 3>;

/// A broker's port is its index in BrokerViews.
Answer<kafka::MetadataResponse> metadata_in(BrokerView view, int brokers = 3) {
  if (view == BrokerView::kDown) return problem(Problem{});
  kafka::MetadataResponse metadata;
  for (int index = 0; index < brokers && view != BrokerView::kStarting; ++index) {
    auto& broker = metadata.brokers.emplace_back();
    broker.node_id = NodeId(index);
    broker.port = index;
  }
  auto& topic = metadata.topics.emplace_back();
  if (view == BrokerView::kOldTopic) topic.topic_id = TopicId(Uuid({1}));
  if (view == BrokerView::kNewTopic) topic.topic_id = TopicId(Uuid({2}));
  if (view == BrokerView::kNoTopic || view == BrokerView::kStarting)
    topic.error_code = kafka::KafkaError::kUnknownTopicOrPartition;
  return metadata;
}

TopicMonitor monitor_of(const BrokerViews& views, int& requests) {
  return {metadata_in(BrokerView::kOldTopic).value(), [&](const Endpoint& broker) {
            ++requests;
            return metadata_in(views.at(broker.port));
          }};
}

}  // namespace

TEST_CASE("a topic monitor reports a change that a second broker confirms") {
  using enum BrokerView;
  const std::vector<std::pair<BrokerViews, TopicState>> cases = {
      {{kOldTopic, kOldTopic, kOldTopic}, TopicState::kUnchanged},
      {{kNoTopic, kNoTopic, kNoTopic}, TopicState::kDeleted},
      {{kNewTopic, kNewTopic, kNewTopic}, TopicState::kRecreated},
      {{kOldTopic, kNewTopic, kNewTopic}, TopicState::kRecreated},
      {{kNoTopic, kOldTopic, kOldTopic}, TopicState::kUnchanged},
      {{kNoTopic, kDown, kOldTopic}, TopicState::kUnchanged},
      {{kDown, kNewTopic, kNewTopic}, TopicState::kRecreated},
      {{kDown, kDown, kNoTopic}, TopicState::kUnchanged},
      {{kDown, kDown, kDown}, TopicState::kUnchanged},
      {{kStarting, kStarting, kStarting}, TopicState::kUnchanged},
      {{kNoId, kNoId, kNoId}, TopicState::kUnchanged},
  };
  for (const auto& [views, expected] : cases) {
    CAPTURE(views);
    int requests = 0;
    auto monitor = monitor_of(views, requests);
    monitor.refresh();
    monitor.refresh();
    REQUIRE(monitor.refresh() == expected);
  }
}

TEST_CASE("a topic monitor's last check follows the majority of the responses") {
  using enum BrokerView;
  const std::vector<std::pair<BrokerViews, TopicState>> cases = {
      {{kOldTopic, kNewTopic, kNewTopic}, TopicState::kRecreated},
      {{kNoTopic, kOldTopic, kOldTopic}, TopicState::kUnchanged},
      {{kNoTopic, kOldTopic, kDown}, TopicState::kUnchanged},
      {{kDown, kDown, kNewTopic}, TopicState::kRecreated},
      {{kDown, kDown, kDown}, TopicState::kUnchanged},
  };
  for (const auto& [views, expected] : cases) {
    CAPTURE(views);
    int requests = 0;
    REQUIRE(monitor_of(views, requests).refresh_by_majority() == expected);
  }
}

TEST_CASE("a topic monitor uses only three brokers of a larger cluster") {
  std::vector<int> ports;
  TopicMonitor monitor(metadata_in(BrokerView::kOldTopic, 6).value(), [&](const Endpoint& broker) {
    ports.push_back(broker.port);
    return metadata_in(BrokerView::kOldTopic, 6);
  });
  for (int i = 0; i < 6; ++i) monitor.refresh();
  REQUIRE(ports == std::vector{0, 1, 2, 0, 1, 2});
}

TEST_CASE("a topic monitor sends one request for a refresh, and none after a change") {
  BrokerViews views{};
  int requests = 0;
  auto monitor = monitor_of(views, requests);
  REQUIRE(monitor.maybe_refresh(std::chrono::hours(1)) == TopicState::kUnchanged);
  REQUIRE(requests == 0);
  REQUIRE(monitor.maybe_refresh({}) == TopicState::kUnchanged);
  REQUIRE(requests == 1);

  views.fill(BrokerView::kNoTopic);
  REQUIRE(monitor.refresh() == TopicState::kDeleted);
  views.fill(BrokerView::kOldTopic);
  REQUIRE(monitor.refresh() == TopicState::kDeleted);
  REQUIRE(requests == 3);
}

}  // namespace millrace::cli
