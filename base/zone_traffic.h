#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <string>

namespace millrace {

/// The numbers are sent to other nodes and to the millrace command.
enum class ZoneBytes : std::uint8_t {
  // What crosses zones.
  kReplication,
  kProduce,
  kFetch,
  // Parts of those.
  kEstimated,  // the client's rack is unknown
  kUncompressedProduce,
  kFetchOfKnownClients,            // that millrace.client.racks would keep in their zone
  kFetchOfOtherClients,            // that only client.rack would
  kReplicationWithoutCompression,  // for a setting, or below millrace.version 5
  // The bytes that replication has offered to its compression, and how many that has saved.
  kCompressionInput,
  kCompressionSaving,
};

/// Bytes, or bytes per second, of each kind.
struct ZoneTraffic {
  std::array<double, static_cast<std::size_t>(ZoneBytes::kCompressionSaving) + 1> values{};

  double& operator[](ZoneBytes kind) { return values[static_cast<std::size_t>(kind)]; }
  double operator[](ZoneBytes kind) const { return values[static_cast<std::size_t>(kind)]; }
  [[nodiscard]] double total() const {
    return (*this)[ZoneBytes::kReplication] + (*this)[ZoneBytes::kProduce] +
           (*this)[ZoneBytes::kFetch];
  }
  void add(const ZoneTraffic& other, double factor = 1) {
    for (std::size_t i = 0; i < values.size(); ++i) values[i] += factor * other.values[i];
  }
  /// Another release may send more or fewer values.
  template <class Numbers>
  static ZoneTraffic from(const Numbers& numbers) {
    ZoneTraffic traffic;
    std::copy_n(numbers.begin(),
                std::min<std::ptrdiff_t>(std::ssize(numbers), std::ssize(traffic.values)),
                traffic.values.begin());
    return traffic;
  }
  friend bool operator==(const ZoneTraffic&, const ZoneTraffic&) = default;
};

struct ZoneTrafficTables {
  using ClientName = std::pair<std::string, std::string>;  // user and client id
  /// A node counts further clients only in their topics.
  static constexpr std::size_t kClientsMax = 2'000;

  std::map<std::string, ZoneTraffic> topics;
  std::map<ClientName, ZoneTraffic> clients;

  /// Ignores a new client if there are kClientsMax already.
  void add_client(const ClientName& name, const ZoneTraffic& traffic) {
    if (clients.size() < kClientsMax || clients.contains(name)) clients[name].add(traffic);
  }
  void add(const ZoneTrafficTables& other, double factor = 1) {
    for (const auto& [name, traffic] : other.topics) topics[name].add(traffic, factor);
    for (const auto& [name, traffic] : other.clients) clients[name].add(traffic, factor);
  }
  friend bool operator==(const ZoneTrafficTables&, const ZoneTrafficTables&) = default;
};

}  // namespace millrace
