#include "broker/mirror/source_client.h"

#include <fmt/format.h>

#include "base/utf8.h"
#include "broker/mirror/mirror_limits.h"

namespace millrace::broker {

namespace {

/// From the first version with leader epochs.
constexpr ApiVersionRange kSourceMetadataVersions{7, 12};
constexpr std::int16_t kMetadataWithOperations = 8;

}  // namespace

std::string describe_source_error(kafka::KafkaError error,
                                  const std::optional<std::string>& message) {
  std::string text(name_of(error));
  if (text.empty()) text = fmt::format("error {}", static_cast<int>(error));
  if (!message || message->empty()) return text;
  return fmt::format("{} ({})", text, as_utf8(message->substr(0, kSourceTextBytesMax)));
}

std::set<std::string> topic_names_in(const kafka::MetadataResponse& response) {
  std::set<std::string> names;
  for (const auto& topic : response.topics) names.insert(topic.name.value_or(""));
  return names;
}

void SourceClient::request_metadata(std::optional<std::vector<std::string>> topics,
                                    OnMetadata done) {
  const auto make = [topics = std::move(topics)](std::int16_t version) {
    kafka::MetadataRequest request;
    request.allow_auto_topic_creation = false;
    request.include_topic_authorized_operations = !topics && version >= kMetadataWithOperations;
    request.topics.reset();
    if (!topics) return request;
    request.topics.emplace();
    for (const std::string& name : *topics) request.topics->emplace_back().name = name;
    return request;
  };
  bootstrap_.send<kafka::MetadataResponse>(
      kSourceMetadataVersions, make,
      [this, done = std::move(done)](Result<kafka::MetadataResponse> response) {
        if (response) {
          if (const Status taken = take_brokers(*response); !taken) response = fail(taken.error());
        }
        done(std::move(response));
      });
}

Status SourceClient::take_brokers(const kafka::MetadataResponse& response) {
  const std::string found = response.cluster_id.value_or("");
  if (cluster_id_ && found != *cluster_id_) {
    brokers_.clear();
    return fail(
        ErrorCode::kInvalidConfig,
        fmt::format("the source is cluster '{}', but the mirror was created for cluster '{}'; "
                    "check bootstrap.servers in {}.properties",
                    as_utf8(found.substr(0, kSourceTextBytesMax)), *cluster_id_, mirror_));
  }
  brokers_.clear();
  for (const auto& broker : response.brokers) {
    if (broker.port > 0 && broker.port <= UINT16_MAX)
      brokers_[broker.node_id] = {broker.host, static_cast<std::uint16_t>(broker.port)};
  }
  return {};
}

SourceConnection& SourceClient::connection_to(const HostPort& broker) {
  return connections_.try_emplace(broker, context_, mirror_, broker).first->second;
}

bool SourceClient::is_idle(const HostPort& broker) const {
  const auto found = connections_.find(broker);
  return found == connections_.end() || found->second.is_idle();
}

void SourceClient::on_tick() {
  bootstrap_.on_tick();
  for (auto& [address, connection] : connections_) connection.on_tick();
  std::erase_if(connections_, [](const auto& each) { return each.second.is_unused(); });
}

}  // namespace millrace::broker
