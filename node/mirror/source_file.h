#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/host_port.h"
#include "base/result.h"
#include "node/tls/tls_options.h"
#include "security/client/aws_options.h"

/// The file that tells a node how to reach the source of a mirror: docs/operations/migration.md.
/// Errors are kInvalidConfig. They name the file and the property, and never quote a secret.
namespace millrace::node {

inline constexpr std::size_t kSourceBootstrapServersMax = 64;

struct SourceTlsOptions {
  TlsStoreOptions trust_store;  // not set: the system's certificates
  TlsStoreOptions key_store;    // not set: no client certificate
  bool verifies_host = true;
};

struct SourceCredentials {
  std::string mechanism;  // PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER
  std::string user;
  std::string password;  // or the token
};

/// Holds secrets: never log it.
struct SourceOptions {
  std::string file;
  std::vector<HostPort> bootstrap_servers{};
  std::optional<SourceTlsOptions> tls{};
  std::optional<SourceCredentials> credentials{};
  std::optional<AwsOptions> aws{};  // instead of `credentials`
  /// The places, as FILE:LINE, of the properties that have no effect on a mirror.
  std::vector<std::string> ignored_lines{};
};

/// Reads the properties of a Kafka client. Blocks. `file` is the name for messages.
Result<SourceOptions> parse_source_file(std::string_view text, const std::string& file);

}  // namespace millrace::node
