#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/settings/properties.h"
#include "security/client/aws_options.h"
#include "security/store_options.h"

namespace millrace {

/// What the properties file of a Kafka client says about connecting, in the names of Java or of
/// librdkafka (docs/reference/client-properties.md). A text is empty if the file does not set it.
/// Holds secrets: never log it.
struct ClientFile {
  std::string bootstrap_servers;
  std::string protocol;  // in lower case

  std::string mechanism;
  std::string login_module;  // without its package
  std::string user;
  std::string password;
  std::string oauth_client_id;
  std::string oauth_client_secret;
  std::string oauth_scope;
  /// Set if the client authenticates with its AWS identity. For both forms of MSK, `mechanism` is
  /// then AWS_MSK_IAM.
  std::optional<AwsProperties> aws;

  TlsStoreOptions trust_store;
  TlsStoreOptions key_store;
  // The PEM files of librdkafka, which win over the stores.
  std::string ca_file;
  std::string certificate_file;
  std::string key_file;
  std::optional<bool> verifies_host;

  /// The remaining properties, by key. One whose variable is not defined has a `problem`.
  std::vector<Property> others;
  /// The places of the TLS and SASL properties above that `protocol` does not use.
  std::vector<std::string> unused_lines;
};

/// `name` stands for the file in messages. Blocks if a variable names a file. Errors:
/// kInvalidConfig; they never quote a secret.
Result<ClientFile> parse_client_file(std::string_view text, const std::string& name);

}  // namespace millrace
