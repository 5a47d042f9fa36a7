#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/mirror/source_connection.h"
#include "proto/kafka/messages/metadata.h"

namespace millrace::broker {

/// Returns the error's name for a message, with the source's own text if it has sent one.
std::string describe_source_error(kafka::KafkaError error,
                                  const std::optional<std::string>& message = std::nullopt);

std::set<std::string> topic_names_in(const kafka::MetadataResponse& response);

/// A Kafka client for the source of one mirror: it finds the brokers, and keeps one connection to
/// each broker that is in use. Callbacks behave as those of SourceConnection.
class SourceClient {
 public:
  using OnMetadata = std::function<void(Result<kafka::MetadataResponse>)>;

  /// With a `cluster_id`, the metadata of any other cluster is an error.
  SourceClient(MirrorContext& context, std::string mirror, std::optional<std::string> cluster_id)
      : context_(context), mirror_(std::move(mirror)), cluster_id_(std::move(cluster_id)) {}

  /// Requests the brokers and the named topics, or all topics with the operations that are allowed
  /// on them. Never creates a topic.
  void request_metadata(std::optional<std::vector<std::string>> topics, OnMetadata done);

  [[nodiscard]] SourceConnection& bootstrap() { return bootstrap_; }
  /// The brokers of the latest metadata.
  [[nodiscard]] const std::map<NodeId, HostPort>& brokers() const { return brokers_; }
  /// Valid until the next on_tick().
  SourceConnection& connection_to(const HostPort& broker);
  [[nodiscard]] bool is_idle(const HostPort& broker) const;

  void on_tick();

 private:
  Status take_brokers(const kafka::MetadataResponse& response);

  MirrorContext& context_;
  const std::string mirror_;
  const std::optional<std::string> cluster_id_;
  SourceConnection bootstrap_{context_, mirror_, std::nullopt};
  std::map<NodeId, HostPort> brokers_;
  std::map<HostPort, SourceConnection> connections_;
};

}  // namespace millrace::broker
