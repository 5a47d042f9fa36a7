#include "broker/known_clients.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <climits>

namespace millrace::broker {
namespace {

using ClientRelease = std::array<int, 3>;

struct KnownClient {
  std::string_view name;
  ClientRelease oldest;
  int major_max = INT_MAX;
};

/// Confluent's bindings have the version of their librdkafka.
constexpr ClientRelease kOldestLibrdkafka{2, 1, 1};
constexpr std::array kKnownClients{
    KnownClient{"apache-kafka-java", {3, 3, 2}},
    KnownClient{"librdkafka", kOldestLibrdkafka},
    KnownClient{"confluent-kafka-python", kOldestLibrdkafka},
    KnownClient{"confluent-kafka-go", kOldestLibrdkafka},
    KnownClient{"confluent-kafka-dotnet", kOldestLibrdkafka},
    KnownClient{"kgo", {1, 22, 4}},
    // Older releases of Sarama report the version of the application.
    KnownClient{"sarama", {1, 62, 0}, 1},
};

bool is_librdkafka(std::string_view name) {
  return name.find("rdkafka") != std::string_view::npos || name.starts_with("confluent-kafka-");
}

bool is_librdkafka_consumer(std::string_view name) {
  return is_librdkafka(name) || name == "millrace-consume";
}

/// Returns 0.0.0 for a text that is no version.
ClientRelease parse_client_release(std::string_view version) {
  constexpr std::string_view kLibraryMark = "rdkafka-";
  if (const auto mark = version.find(kLibraryMark); mark != std::string_view::npos)
    version.remove_prefix(mark + kLibraryMark.size());
  if (version.starts_with('v')) version.remove_prefix(1);
  ClientRelease release{};
  const char* next = version.begin();
  for (int& number : release) {
    const auto [end, error] = std::from_chars(next, version.end(), number);
    if (error != std::errc() || number < 0) return {};
    next = end != version.end() && *end == '.' ? end + 1 : end;
  }
  // Confluent Platform 7.4 has the Java client of Kafka 3.4.
  if (version.ends_with("-ccs") || version.ends_with("-ce")) release[0] -= 4;
  return release;
}

}  // namespace

bool recovers_from_lost_follower(std::string_view name, std::string_view version) {
  const auto* const known = std::ranges::find(kKnownClients, name, &KnownClient::name);
  if (known == kKnownClients.end()) return false;
  const ClientRelease release = parse_client_release(version);
  return release >= known->oldest && release[0] <= known->major_max;
}

bool hangs_after_broker_removal(std::string_view name, std::string_view version) {
  constexpr ClientRelease kFirstThatRemovesBrokers{2, 10, 0};
  if (!is_librdkafka(name)) return false;
  return std::ranges::count(kKnownClients, name, &KnownClient::name) == 0 ||
         parse_client_release(version) >= kFirstThatRemovesBrokers;
}

bool can_miss_promoted_follower(std::string_view name) {
  return is_librdkafka_consumer(name);
}

bool abandons_refused_offset_fetch(std::string_view name) {
  return is_librdkafka_consumer(name);
}

bool abandons_refused_coordinator_lookup(std::string_view name) {
  return is_librdkafka(name);
}

bool aborts_on_unmatched_subscription(std::string_view name, std::string_view version) {
  const ClientRelease release = parse_client_release(version);
  return is_librdkafka(name) && release >= ClientRelease{2, 5, 0} &&
         release < ClientRelease{2, 5, 3};
}

}  // namespace millrace::broker
