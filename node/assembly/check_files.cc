#include "node/assembly/check_files.h"

#include "base/cluster_id.h"
#include "base/version.h"
#include "node/assembly/foundation.h"
#include "node/loops/system_clock.h"
#include "node/oauth/identity_provider.h"
#include "node/peer/tls_files.h"
#include "node/tls/tls_server.h"
#include "security/web/fetch_url.h"
#include "storage/log_directory.h"
#include "storage/posix/posix_file_system.h"
#include "storage/version_stamp.h"

namespace millrace::node {
namespace {

/// Returns nothing if the directory is not formatted, or if this user may not read it.
std::optional<Uuid> recorded_cluster_id(const NodeConfig& config) {
  const auto files = storage::make_posix_file_system();
  const auto directory = storage::configured_directory(*files, config.data_directory);
  const auto identity = storage::LogDirectory::identity_of(*files, directory);
  if (!identity || !*identity) return std::nullopt;
  const auto id = ClusterId::parse((*identity)->cluster_id);
  return id ? std::optional(id->uuid) : std::nullopt;
}

Status check_certificates(const std::optional<TlsOptions>& tls) {
  if (!tls) return {};
  ASSIGN_OR_RETURN(const auto bytes, read_tls_bytes(*tls));
  ASSIGN_OR_RETURN(const auto server, make_tls_server(*tls, bytes));
  if (server->expires_at > SystemClock().wall_now()) return {};
  return fail(ErrorCode::kInvalidConfig,
              tls->key_store.setting +
                  ": the certificate has expired, or one in its chain has; clients will refuse it");
}

/// Checks only a file. The node starts whether a provider's server responds or not.
Status check_key_file(const ProviderOptions& provider) {
  if (web::scheme_of(provider.keys_url) != web::UrlScheme::kFile) return {};
  const auto keys = fetch_keys(provider);
  if (keys && keys->size() > 0) return {};
  return fail(ErrorCode::kInvalidConfig,
              fmt::format("{}jwks.endpoint.url: {}: {}", provider.claims.setting_prefix,
                          provider.keys_url, keys ? oauth::kNoUsableKey : keys.error().message));
}

}  // namespace

Status check_files(NodeConfig config) {
  for (const auto& each : config.listeners.clients) RETURN_IF_ERROR(check_certificates(each.tls));
  RETURN_IF_ERROR(check_certificates(config.http_tls));
  for (const auto& [listener, providers] : config.identity_providers) {
    for (const auto& provider : providers) RETURN_IF_ERROR(check_key_file(provider));
  }
  const auto files = storage::make_posix_file_system();
  config.data_directory = storage::configured_directory(*files, config.data_directory);
  if (recorded_cluster_id(config))
    RETURN_IF_ERROR(storage::check_version_stamp(*files, config.data_directory, program_version()));
  if (!config.quorum.tls) return {};
  keep_recorded_id(*files, config);
  return check_tls_files(*config.quorum.tls, config.node_id, recorded_cluster_id(config),
                         SystemClock().wall_now());
}

}  // namespace millrace::node
