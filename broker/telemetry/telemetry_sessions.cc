#include "broker/telemetry/telemetry_sessions.h"

#include <algorithm>

#include "base/crc32c.h"
#include "broker/known_clients.h"
#include "proto/kafka/records/compression.h"

namespace millrace::broker {
namespace {

using kafka::KafkaError;

/// librdkafka before 2.10.1 sends a metric once for each prefix that matches it.
std::vector<std::string> without_covered(std::vector<std::string> prefixes) {
  if (std::ranges::count(prefixes, "*") > 0) return {"*"};
  std::ranges::sort(prefixes);
  std::vector<std::string> kept;
  for (std::string& prefix : prefixes) {
    if (kept.empty() || !prefix.starts_with(kept.back())) kept.push_back(std::move(prefix));
  }
  return kept;
}

std::int32_t subscription_id_of(const TelemetrySubscription& subscription, const Uuid& instance) {
  std::string text = std::to_string(subscription.interval.count());
  for (const std::string& prefix : subscription.prefixes) text.append(",").append(prefix);
  return static_cast<std::int32_t>(crc32c(as_bytes(text), crc32c(instance.bytes())));
}

}  // namespace

TelemetrySubscription TelemetrySessions::subscription_of(const Client& client,
                                                         const Uuid& instance) {
  const auto& current = shard_.metadata.image().subject<controller::SubscriptionsImage>().all;
  if (std::exchange(parsed_from_, current) != current) {
    subscriptions_.clear();
    for (const auto& [name, settings] : *current) {
      if (auto parsed = controller::Subscription::parse(settings))
        subscriptions_.push_back(*std::move(parsed));
    }
  }
  const controller::ClientTraits traits{
      instance.to_string(),       client.context.client_id,
      client.software_name,       client.software_version,
      client.context.client_host, std::to_string(client.context.client_port)};
  TelemetrySubscription joined{{}, kPushIntervalMax};
  for (const controller::Subscription& each : subscriptions_) {
    if (!each.matches(traits)) continue;
    joined.prefixes.insert(joined.prefixes.end(), each.prefixes().begin(), each.prefixes().end());
    joined.interval = std::min(joined.interval, each.interval());
  }
  if (joined.prefixes.empty() ||
      aborts_on_unmatched_subscription(client.software_name, client.software_version))
    return {{}, std::min<std::chrono::milliseconds>(joined.interval, kUnsubscribedInterval)};
  return {without_covered(std::move(joined.prefixes)), joined.interval};
}

std::int32_t TelemetrySessions::push_bytes_max() const {
  return static_cast<std::int32_t>(shard_.metadata.settings().get_long("telemetry.max.bytes"));
}

kafka::GetTelemetrySubscriptionsResponse TelemetrySessions::subscribe(const Client& client,
                                                                      Uuid instance) {
  if (instance.is_zero()) instance = Uuid::random(random_);
  TelemetrySubscription subscription = subscription_of(client, instance);
  kafka::GetTelemetrySubscriptionsResponse response;
  response.client_instance_id = instance;
  response.subscription_id = subscription_id_of(subscription, instance);
  // Java takes the first codec, even if the application has left out its library (KAFKA-19506).
  response.accepted_compression_types = {static_cast<std::int8_t>(kafka::Compression::kGzip)};
  response.push_interval_ms = static_cast<std::int32_t>(subscription.interval.count());
  response.telemetry_max_bytes = push_bytes_max();
  response.delta_temporality = true;
  response.requested_metrics = std::move(subscription.prefixes);
  return response;
}

/// Any other error would end the telemetry of the client for good.
KafkaError TelemetrySessions::push(const Client& client,
                                   const kafka::PushTelemetryRequest& request) {
  const auto last = last_pushes_.find(client.connection);
  const bool has_pushed = last != last_pushes_.end();
  if (request.client_instance_id.is_zero() || (has_pushed && last->second.is_terminating))
    return KafkaError::kInvalidRequest;
  TelemetrySubscription subscription = subscription_of(client, request.client_instance_id);
  if (request.subscription_id != subscription_id_of(subscription, request.client_instance_id))
    return KafkaError::kUnknownSubscriptionId;
  const MonotonicTime now = shard_.now.mono;
  if (has_pushed && !request.terminating && now - last->second.time < subscription.interval / 2)
    return KafkaError::kThrottlingQuotaExceeded;
  const auto codec =
      kafka::compression_from_id(static_cast<std::uint8_t>(request.compression_type));
  if (!codec) return KafkaError::kUnsupportedCompressionType;
  const ByteView metrics = request.metrics ? request.metrics->view() : ByteView();
  if (std::ssize(metrics) > push_bytes_max()) return KafkaError::kTelemetryTooLarge;
  last_pushes_[client.connection] = {now, request.terminating};
  if (shard_.config.telemetry != nullptr && !metrics.empty() && !subscription.prefixes.empty()) {
    const std::string& principal = client.context.principal;
    shard_.config.telemetry->push({client.connection,
                                   now,
                                   principal.substr(principal.find(':') + 1),
                                   client.context.client_id,
                                   client.software_name,
                                   std::move(subscription),
                                   *codec,
                                   {metrics.begin(), metrics.end()}});
  }
  return KafkaError::kNone;
}

void TelemetrySessions::on_connection_closed(ConnectionId connection) {
  if (last_pushes_.erase(connection) > 0 && shard_.config.telemetry != nullptr)
    shard_.config.telemetry->on_connection_closed(connection);
}

}  // namespace millrace::broker
