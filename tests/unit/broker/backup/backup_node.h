#pragma once

#include "proto/kafka/codec/backup_action.h"
#include "proto/kafka/messages/delete_topics.h"
#include "proto/kafka/messages/manage_backups.h"
#include "tests/support/contains.h"
#include "tests/unit/broker/tier/tiered_node.h"

namespace millrace::broker {

using kafka::BackupAction;

/// Lets time pass until the response comes.
template <class Response, class Request>
Response await_response(sim::BrokerHarness& broker, std::int16_t version, const Request& request) {
  const RequestId sent = broker.send(broker.connect(), version, request);
  for (int i = 0; i < 600; ++i) {
    broker.pass(std::chrono::milliseconds(100));
    if (const auto reply = broker.take_reply(sent)) return broker.decode<Response>(*reply, version);
  }
  return broker.response_to<Response>(sent, version);
}

inline kafka::ManageBackupsResponse manage(sim::BrokerHarness& broker, kafka::BackupAction action,
                                           kafka::ManageBackupsRequest request = {}) {
  request.action = static_cast<std::int8_t>(action);
  request.timeout_ms = request.replaces ? 40'000 : 6'000;  // the last backup may take 20 s
  return await_response<kafka::ManageBackupsResponse>(broker, 0, request);
}

inline constexpr const char* kNoTrouble = "";

/// All that has gone wrong, as one text.
inline std::string trouble_in(const kafka::ManageBackupsResponse& response) {
  std::string text = response.error_message.value_or("");
  for (const auto* texts : {&response.gaps, &response.problems}) {
    for (const std::string& each : *texts) text += each;
  }
  for (const auto& topic : response.topics) text += topic.problem;
  return text;
}

struct BackupNode : TieredNode {
  using TieredNode::TieredNode;

  std::string run(kafka::BackupAction action, const kafka::ManageBackupsRequest& request = {}) {
    return trouble_in(manage(broker, action, request));
  }
  /// Returns the warning.
  std::string delete_topic(const std::string& name = "t") {
    const kafka::DeleteTopicsRequest request{.topic_names = {name}, .timeout_ms = 50'000};
    const auto row =
        await_response<kafka::DeleteTopicsResponse>(broker, 5, request).responses.at(0);
    REQUIRE(row.error_code == kOk);
    return row.error_message.value_or("");
  }
  [[nodiscard]] bool bucket_contains(std::string_view text) const {
    return std::ranges::any_of(broker.bucket.objects, [&](const auto& each) {
      return as_text(each.second.view()).find(text) != std::string_view::npos;
    });
  }
  std::uint64_t& requests(storage::ObjectOperation operation) {
    return broker.bucket.request_counts[operation];
  }
  void set_for_cluster(const std::string& name, const std::string& value) {
    broker.commit({controller::ConfigRecord{std::nullopt, name, value}});
  }
  void sweep_often() {
    set_for_cluster("millrace.backup.interval.ms", "1000");
    set_for_cluster("millrace.backup.keep.ms", "5000");
  }
  std::vector<std::string> objects(std::string_view suffix) {
    std::vector<std::string> names;
    for (const auto& [name, body] : broker.bucket.objects) {
      if (name.ends_with(suffix)) names.push_back(name);
    }
    return names;
  }
};

}  // namespace millrace::broker
