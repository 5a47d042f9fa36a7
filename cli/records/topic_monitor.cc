#include "cli/records/topic_monitor.h"

#include "cli/client/explain.h"

namespace millrace::cli {
namespace {

using kafka::KafkaError;
using kafka::MetadataResponse;

constexpr std::chrono::seconds kLookupInterval{1};
/// A lookup blocks the caller, so it has a short timeout, and a slow one delays the next.
constexpr std::chrono::seconds kLookupTimeout{2};
constexpr int kBackoffFactor = 4;

KafkaError topic_error(const MetadataResponse& metadata) {
  return metadata.topics.empty() ? KafkaError::kUnknownServerError
                                 : metadata.topics.front().error_code;
}

}  // namespace

Answer<TopicMonitor> TopicMonitor::create(Client& client, const std::string& topic) {
  CLI_LET(metadata, client.metadata_of({topic}));
  if (const auto error = topic_error(metadata); error != KafkaError::kNone)
    return problem(refused_by_node(error, "", topic, "cannot use topic " + topic));
  return TopicMonitor(client, topic, metadata);
}

TopicMonitor::TopicMonitor(const Client& client, std::string topic,
                           const MetadataResponse& metadata)
    : client_(client.with_timeout(kLookupTimeout)),
      topic_(std::move(topic)),
      topic_id_(metadata.topics.front().topic_id),
      next_lookup_(Clock::now() + kLookupInterval) {
  set_brokers(metadata);
}

TopicMonitor::State TopicMonitor::maybe_refresh() {
  return Clock::now() < next_lookup_ ? state_ : refresh();
}

TopicMonitor::State TopicMonitor::refresh() {
  if (state_ != State::kUnchanged) return state_;
  const auto began = Clock::now();
  const auto metadata = client_.metadata_of({topic_});
  const auto ended = Clock::now();
  next_lookup_ = ended + kLookupInterval + kBackoffFactor * (ended - began);
  if (!metadata) {
    switch_broker();
    return state_;
  }
  set_brokers(*metadata);
  const auto error = topic_error(*metadata);
  if (error == KafkaError::kUnknownTopicOrPartition) state_ = State::kDeleted;
  if (error == KafkaError::kNone && metadata->topics.front().topic_id != topic_id_)
    state_ = State::kRecreated;
  return state_;
}

void TopicMonitor::set_brokers(const MetadataResponse& metadata) {
  if (metadata.brokers.empty()) return;
  brokers_.clear();
  for (const auto& broker : metadata.brokers)
    brokers_.push_back({broker.host, static_cast<std::uint16_t>(broker.port)});
}

void TopicMonitor::switch_broker() {
  if (brokers_.empty()) return;
  client_ = client_.through(brokers_[next_broker_++ % brokers_.size()]);
}

}  // namespace millrace::cli
