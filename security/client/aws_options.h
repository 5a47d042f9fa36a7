#pragma once

#include <compare>
#include <map>
#include <string>
#include <string_view>

#include "base/result.h"

namespace millrace {

inline constexpr const char* kMskIamMechanism = "AWS_MSK_IAM";
inline constexpr const char* kAwsTypeProperty = "sasl.oauthbearer.metadata.authentication.type";
inline constexpr const char* kAwsConfigProperty = "sasl.oauthbearer.config";

/// How a client authenticates with its AWS identity: to MSK with a signature, or to another cluster
/// with a web identity token of STS (docs/reference/client-properties.md#aws). A text is empty if
/// it is not set. Holds secrets: never log it.
struct AwsOptions {
  std::string region{};
  std::string sts_region{};
  std::string sts_endpoint{};
  /// Those of GetWebIdentityToken; none for MSK.
  std::map<std::string, std::string> token_parameters{};

  // A role to assume, and the keys for that if they are not those of the process.
  std::string role_arn{};
  std::string session_name{};
  std::string external_id{};
  std::string access_key_id{};
  std::string secret_access_key{};
  std::string session_token{};

  [[nodiscard]] bool is_for_msk() const { return token_parameters.empty(); }
  friend auto operator<=>(const AwsOptions&, const AwsOptions&) = default;
};

/// The values of the client properties that AwsOptions come from.
struct AwsProperties {
  std::string mechanism;
  std::string type{};    // kAwsTypeProperty
  std::string config{};  // kAwsConfigProperty
  std::string jaas{};    // sasl.jaas.config

  [[nodiscard]] bool selects_aws() const;
};

/// Requires: selects_aws(). Errors: kInvalidConfig, also for every option that would have no
/// effect. They name the property, and never quote a secret.
Result<AwsOptions> parse_aws_options(const AwsProperties& properties);

/// Whether the text has the form of a region's name, such as eu-west-1.
bool is_aws_region(std::string_view text);

}  // namespace millrace
