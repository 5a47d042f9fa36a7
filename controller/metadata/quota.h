#pragma once

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "controller/metadata/shared_set.h"

/// Client quotas as Kafka defines them (KIP-546, KIP-599, KIP-612), and the order in which they
/// apply to a client.
namespace millrace::controller {

/// The millrace.version from which a cluster can have quotas.
inline constexpr std::int16_t kQuotasVersion = 4;
/// The most quota values that a cluster may have.
inline constexpr std::size_t kQuotasMax = 50'000;
/// The longest user name or client id that a quota may name.
inline constexpr std::size_t kQuotaNameBytesMax = 1'000;

/// What a quota limits. The numbers are stored.
enum class QuotaKey : std::uint8_t {
  kProducerByteRate = 0,
  kConsumerByteRate = 1,
  kRequestPercentage = 2,
  kControllerMutationRate = 3,
  kConnectionCreationRate = 4,
};
/// The keys of users and client ids. The remaining key belongs to IP addresses.
inline constexpr std::array kClientQuotaKeys{
    QuotaKey::kProducerByteRate, QuotaKey::kConsumerByteRate, QuotaKey::kRequestPercentage,
    QuotaKey::kControllerMutationRate};

/// An array with one element for each of kClientQuotaKeys.
template <class Value>
struct ByQuotaKey {
  std::array<Value, kClientQuotaKeys.size()> values{};

  Value& operator[](QuotaKey key) { return values[static_cast<std::size_t>(key)]; }
  const Value& operator[](QuotaKey key) const { return values[static_cast<std::size_t>(key)]; }
  friend bool operator==(const ByQuotaKey&, const ByQuotaKey&) = default;
};

/// Returns Kafka's name, such as producer_byte_rate.
std::string_view name_of(QuotaKey key);
/// Errors: kInvalidRequest, with the names that exist.
Result<QuotaKey> parse_quota_key(std::string_view name);

/// The user, the client id or the IP address of a quota entity.
struct EntityPart {
  /// The numbers are stored.
  enum class Kind : std::uint8_t { kAbsent = 0, kDefault = 1, kNamed = 2 };

  Kind kind = Kind::kAbsent;
  std::string name{};  // empty unless the kind is kNamed

  /// Kafka's requests have a null name for the default.
  static EntityPart of(std::optional<std::string> name) {
    return name ? EntityPart{Kind::kNamed, *std::move(name)} : EntityPart{Kind::kDefault};
  }
  [[nodiscard]] bool is_present() const { return kind != Kind::kAbsent; }
  friend auto operator<=>(const EntityPart&, const EntityPart&) = default;
};

/// The clients to which a quota applies: a user, a client id, both, or an IP address.
struct QuotaEntity {
  EntityPart user{};
  EntityPart client_id{};
  EntityPart ip{};  // a name has the form that canonical_ip_address() returns

  friend auto operator<=>(const QuotaEntity&, const QuotaEntity&) = default;
};

/// Kafka's name for each part of an entity.
struct EntityType {
  std::string_view name;
  EntityPart QuotaEntity::* part;
};
inline constexpr std::array<EntityType, 3> kEntityTypes{{{"user", &QuotaEntity::user},
                                                         {"client-id", &QuotaEntity::client_id},
                                                         {"ip", &QuotaEntity::ip}}};
/// Errors: kInvalidRequest.
Result<EntityType> parse_entity_type(std::string_view name);

/// Returns a text such as "user=ann, client-id=<default>".
std::string describe(const QuotaEntity& entity);

struct QuotaId {
  QuotaEntity entity;
  QuotaKey key = QuotaKey::kProducerByteRate;

  friend auto operator<=>(const QuotaId&, const QuotaId&) = default;
};
using Quotas = SharedMap<QuotaId, double>;

/// Sets one quota, or removes it if there is no value.
struct QuotaChange {
  QuotaKey key = QuotaKey::kProducerByteRate;
  std::optional<double> value;

  friend bool operator==(const QuotaChange&, const QuotaChange&) = default;
};
/// The changes of one entity. Either all of them take effect, or none does.
struct QuotaAlteration {
  QuotaEntity entity;
  std::vector<QuotaChange> changes;

  friend bool operator==(const QuotaAlteration&, const QuotaAlteration&) = default;
};

/// Errors: kInvalidRequest if the entity, a key or a value is invalid, or a key is repeated.
Status check_quota_alteration(const QuotaAlteration& alteration);

/// Returns why a cluster at this millrace.version cannot have quotas, or nullopt if it can.
std::optional<std::string> why_no_quotas(std::int16_t version_level);

/// Returns the most specific quota of a client, in Kafka's order, or null if the client has none.
/// `user` is the name of the principal without its type. The result points into `quotas`.
const std::pair<QuotaId, double>* find_client_quota(const Quotas& quotas, QuotaKey key,
                                                    const std::string& user,
                                                    const std::string& client_id);
/// Returns the connection_creation_rate of an address, if it has one.
std::optional<double> find_connection_rate(const Quotas& quotas, const std::string& ip);

}  // namespace millrace::controller
