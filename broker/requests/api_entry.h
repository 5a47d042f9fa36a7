#pragma once

#include <cstdint>
#include <string_view>

#include "broker/requests/call.h"
#include "proto/kafka/codec/api.h"

namespace millrace::kafka {
class Reader;
}

namespace millrace::broker {

class HandlerContext;

/// The resources of a request that the authorizer checks.
enum class AuthorizedBy : std::uint8_t {
  kNothing,          // all clients get the same response
  kTopics,           // every topic in the request
  kCluster,          // the cluster as a whole
  kTopicsOrCluster,  // the cluster, else every topic
  kConfigResources,  // topics and the cluster, as named
  kCoordinatorKeys,  // groups and transactional ids
  kGroups,           // every group in the request
  kGroupsAndTopics,  // every group and every topic in the request
  kProducer,         // the transactional id, else the cluster or any topic
  kTransactionalIds,
  kTransactionAndTopics,
  kTransactionAndGroup,
  kTransactionGroupAndTopics,
};

/// One row of the table that drives dispatch, ApiVersions and the compatibility page. The API's
/// name and versions come from its message schema; see info().
struct ApiEntry {
  kafka::ApiKey key;
  AuthorizedBy authorized_by;
  bool before_authentication;
  /// Decodes the body and calls the API's handler, which replies now or later.
  void (*start)(HandlerContext& context, Call call, kafka::Reader& body);
  std::string_view note;  // for the compatibility page: what is different from Kafka

  [[nodiscard]] const kafka::ApiInfo& info() const { return kafka::api_info(key); }
};

/// API keys from this one up are Millrace's own. They are advertised only to a client whose
/// software name is kOwnSoftware.
inline constexpr std::int16_t kOwnKeysFrom = 10'000;
inline constexpr std::string_view kOwnSoftware = "millrace";

/// Whether ApiVersions lists the API for a client with this software name.
inline bool is_advertised(const ApiEntry& api, std::string_view software_name) {
  return static_cast<std::int16_t>(api.key) < kOwnKeysFrom || software_name == kOwnSoftware;
}

}  // namespace millrace::broker
