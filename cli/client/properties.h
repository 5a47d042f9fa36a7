#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cli/client/sasl_options.h"
#include "cli/client/tls_options.h"
#include "cli/problem.h"

namespace millrace::cli {

using Properties = std::vector<std::pair<std::string, std::string>>;

/// A property that the command itself understands; produce and consume hand every property on to
/// librdkafka, which knows many more.
struct PropertySpec {
  std::string name;
  std::string values;
  std::string text;
};
const std::vector<PropertySpec>& client_properties();

/// What -X says about our own connections.
struct ConnectionSettings {
  std::string client_id = "millrace";
  TlsOptions tls;
  /// Nothing where security.protocol has no SASL.
  std::optional<SaslOptions> sasl;
};

/// Whether produce and consume leave the authentication to librdkafka: GSSAPI, and OAUTHBEARER with
/// sasl.oauthbearer.method=oidc or without a token endpoint.
bool is_login_of_librdkafka(const Properties& properties);

/// Whether the property says where this command gets its access tokens.
bool is_token_property(const std::string& name);

/// Whether a property's value is never to be shown.
bool is_secret_property(const std::string& name);

/// Problems: a value that is not one of the property's, and a login that lacks something. Names are
/// not judged here.
Answer<ConnectionSettings> connection_settings(const Properties& properties);

}  // namespace millrace::cli
