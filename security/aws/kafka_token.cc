#include "security/aws/kafka_token.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/match.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include <vector>

#include "security/aws/credential_chain.h"
#include "security/aws/signature.h"
#include "security/aws/sts.h"
#include "security/web/json_text.h"

namespace millrace::aws {

namespace {

/// Such as b-1.shop.abc123.c2.kafka.eu-west-1.amazonaws.com. Empty for other names.
std::string region_in_host_names(const std::string& servers) {
  const std::vector<std::string> labels = absl::StrSplit(absl::AsciiStrToLower(servers), '.');
  for (std::size_t i = 1; i + 1 < labels.size(); ++i) {
    if (labels[i - 1].starts_with("kafka") && is_aws_region(labels[i]) &&
        labels[i + 1] == "amazonaws")
      return labels[i];
  }
  return "";
}

CredentialContext with_sts_of(const AwsOptions& options, CredentialContext context) {
  context.region = options.sts_region.empty() ? options.region : options.sts_region;
  context.sts_endpoint = options.sts_endpoint;
  return context;
}

Result<Credentials> fetch_own_credentials(const AwsOptions& options,
                                          const CredentialContext& context) {
  if (!options.access_key_id.empty())
    return Credentials{options.access_key_id, options.secret_access_key, options.session_token,
                       std::nullopt, "sasl.jaas.config"};
  const auto has = [&](const char* name) { return !variable_or(context, name).empty(); };
  // The role of the machine would be another identity than the user has chosen.
  if (has("AWS_PROFILE") && !has("AWS_ACCESS_KEY_ID") && !has("AWS_WEB_IDENTITY_TOKEN_FILE"))
    return fail(ErrorCode::kInvalidConfig,
                "cannot get AWS credentials: AWS_PROFILE is set, but the profiles in ~/.aws are "
                "not read; unset it, or set the variables that `aws configure export-credentials "
                "--format env` prints");
  return fetch_credentials(context);
}

std::string explain_msk_refusal(const AwsOptions& options, const StsCaller& caller,
                                const CredentialContext& context) {
  const std::string& source = caller.credentials.source;
  const std::string checks = fmt::format(
      "check that the cluster is in {}, that this machine's clock is right, and that a policy "
      "allows kafka-cluster:Connect; a cluster of another account needs awsRoleArn",
      options.region);
  const auto arn = get_caller_identity(context, caller);
  if (arn)
    return fmt::format("the credentials from {} are valid, and those of {}; {}", source, *arn,
                       checks);
  if (arn.error().code == ErrorCode::kPermission)
    return fmt::format("STS also refuses the credentials from {}: {}", source, arn.error().message);
  return fmt::format("STS cannot check the credentials from {} ({}); if they are valid, {}", source,
                     arn.error().message, checks);
}

/// Millrace names the claim that it refuses (security/oauth/claims.cc); other brokers do not.
std::string advice_for_web_identity(const std::string& message) {
  if (absl::StrContains(message, "the node's clock"))
    return "its times are those of AWS, so check the clock of the node that refuses it";
  if (absl::StrContains(message, "the token's subject"))
    return "check that the issuer's subject.prefix has the account of that role";
  return fmt::format(
      "check that the listener trusts the issuer of that AWS account, and expects the audience in "
      "{}",
      kAwsConfigProperty);
}

}  // namespace

Result<AwsOptions> with_region(AwsOptions options, const std::string& servers,
                               const CredentialContext& context) {
  const std::string of_hosts = options.is_for_msk() ? region_in_host_names(servers) : "";
  if (options.region.empty()) options.region = of_hosts;
  if (!of_hosts.empty() && options.region != of_hosts)
    return fail(ErrorCode::kInvalidConfig,
                fmt::format("{} has the region {}, but the brokers are in {}; remove that option",
                            kAwsConfigProperty, options.region, of_hosts));
  if (options.region.empty())
    options.region = variable_or(context, "AWS_REGION", variable_or(context, "AWS_DEFAULT_REGION"));
  if (is_aws_region(options.region)) return options;
  return fail(
      ErrorCode::kInvalidConfig,
      fmt::format("the AWS region is {}; add one such as region=eu-west-1 to {}, or set AWS_REGION",
                  options.region.empty() ? "not known" : "'" + web::printable(options.region) + "'",
                  kAwsConfigProperty));
}

Result<Credentials> fetch_kafka_credentials(const AwsOptions& options,
                                            const CredentialContext& context, TimestampMs now) {
  const CredentialContext sts = with_sts_of(options, context);
  ASSIGN_OR_RETURN(Credentials credentials, fetch_own_credentials(options, sts));
  if (!options.role_arn.empty()) {
    auto assumed = assume_role(sts, {credentials, now},
                               {options.role_arn, options.session_name, options.external_id});
    if (!assumed)
      return fail_in(fmt::format("cannot assume {} with the AWS credentials from {}",
                                 options.role_arn, credentials.source),
                     assumed.error());
    credentials = *std::move(assumed);
    credentials.source = "the role " + options.role_arn;
  }
  if (options.is_for_msk()) return credentials;
  auto with_token = get_web_identity_token(sts, {credentials, now}, options.token_parameters);
  if (with_token) return with_token;
  return fail_in(
      fmt::format("cannot get a web identity token in {} with the AWS credentials from {}",
                  sts.region, credentials.source),
      with_token.error());
}

std::string kafka_token(const AwsOptions& options, const Credentials& credentials,
                        TimestampMs now) {
  if (!options.is_for_msk()) return credentials.web_identity_token;
  // AWS's libraries sign this name in China too.
  const std::string host = fmt::format("kafka.{}.amazonaws.com", options.region);
  const RequestToSign request{
      "GET", "/", {{"Action", "kafka-cluster:Connect"}}, {{"host", host}}, sha256_hex({})};
  const std::string query = presigned_query(request, {options.region, "kafka-cluster"}, credentials,
                                            now, kMskTokenLifetime);
  return absl::WebSafeBase64Escape(fmt::format("https://{}/?{}&User-Agent=millrace", host, query));
}

std::string explain_refusal(const AwsOptions& options, const Refusal& refusal,
                            const CredentialContext& context, TimestampMs now) {
  const Credentials& credentials = refusal.credentials;
  const std::string expiry = credentials.expires_at && *credentials.expires_at <= now
                                 ? "by this machine's clock the credentials have expired; "
                                 : "";
  if (options.is_for_msk())
    return expiry + explain_msk_refusal(options, {credentials, now}, with_sts_of(options, context));
  return fmt::format("{}STS has issued the token for the credentials from {}; {}", expiry,
                     credentials.source, advice_for_web_identity(refusal.message));
}

bool is_connection_rate_refusal(std::string_view message) {
  return message.find("Too many connects") != std::string_view::npos;
}

}  // namespace millrace::aws
