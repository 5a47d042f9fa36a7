#include "security/aws/credential_chain.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/ip_address.h"
#include "security/aws/service.h"
#include "security/aws/sts.h"
#include "security/web/fetch_url.h"
#include "security/web/json_text.h"

namespace millrace::aws {
namespace {

Result<std::string> checked_token(std::string text) {
  text = trimmed(std::move(text));
  if (text.empty()) return fail(ErrorCode::kInvalidConfig, "the token is empty");
  if (std::ranges::all_of(text, absl::ascii_isprint)) return text;
  return fail(ErrorCode::kInvalidConfig,
              "the token is not one line of ASCII; a file has to be UTF-8, not UTF-16");
}

Result<std::string> read_token(const std::string& path) {
  auto token = web::read_document(path);
  if (token) token = checked_token(*token);
  if (!token) return fail_in(path, token.error());
  return token;
}

Result<std::string> fetch_body(const CredentialContext& context, const web::UrlRequest& request) {
  auto response = context.fetch(request);
  if (!response) return fail_in(request.url, response.error());
  if (response->status == 200) return std::move(response->body);
  const auto error = ServiceError::from(*response);
  return fail(error.is_transient() ? ErrorCode::kIo : ErrorCode::kPermission,
              request.url + ": " + error.describe());
}

Result<Credentials> fetch_json_credentials(const CredentialContext& context,
                                           const web::UrlRequest& request) {
  ASSIGN_OR_RETURN(const std::string body, fetch_body(context, request));
  const auto field = [object = web::parse_object(body)](const char* name) {
    return web::string_member(object, name);
  };
  if (const std::string code = field("Code"); !code.empty() && code != "Success")
    return fail(ErrorCode::kPermission, web::printable(code + ": " + field("Message")));
  return temporary_credentials(field, "Token");
}

Result<Credentials> from_access_keys(const CredentialContext& context) {
  for (const char* name : {"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"}) {
    if (variable_or(context, name).empty())
      return fail(ErrorCode::kInvalidConfig, fmt::format("{} is not set", name));
  }
  return checked_for_headers({variable_or(context, "AWS_ACCESS_KEY_ID"),
                              variable_or(context, "AWS_SECRET_ACCESS_KEY"),
                              variable_or(context, "AWS_SESSION_TOKEN")});
}

Result<Credentials> from_web_identity(const CredentialContext& context) {
  const std::string role = variable_or(context, "AWS_ROLE_ARN");
  if (role.empty()) return fail(ErrorCode::kInvalidConfig, "AWS_ROLE_ARN is not set");
  ASSIGN_OR_RETURN(const std::string token,
                   read_token(variable_or(context, "AWS_WEB_IDENTITY_TOKEN_FILE")));
  return assume_role_with_web_identity(
      context, {role, variable_or(context, "AWS_ROLE_SESSION_NAME")}, token);
}

/// Loopback, and the addresses of the credential agents of ECS and EKS.
bool is_on_this_machine(std::string_view host) {
  if (host.starts_with('[')) host = host.substr(1, host.size() - 2);
  const auto address = parse_ip_address(host);
  if (!address) return host == "localhost";
  constexpr std::array kNetworks{"127.0.0.0/8", "::1/128", "169.254.170.2/32", "169.254.170.23/32",
                                 "fd00:ec2::23/128"};
  return std::ranges::any_of(kNetworks, [&](const char* network) {
    return parse_ip_network(network)->contains(*address);
  });
}

Result<Credentials> from_container(const CredentialContext& context) {
  const std::string path = variable_or(context, "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
  web::UrlRequest request{path.empty() ? variable_or(context, "AWS_CONTAINER_CREDENTIALS_FULL_URI")
                                       : "http://169.254.170.2" + path,
                          variable_or(context, "AWS_CA_BUNDLE")};
  const auto url = web::parse_url(request.url);
  request.bypasses_proxy = url && is_on_this_machine(url->host);
  if (!url || (url->scheme != web::UrlScheme::kHttps && !request.bypasses_proxy))
    return fail(
        ErrorCode::kInvalidConfig,
        fmt::format("{} is neither an https URL nor on this machine", web::printable(request.url)));
  if (const auto file = variable_or(context, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
      !file.empty()) {
    ASSIGN_OR_RETURN(request.headers["authorization"], read_token(file));
  } else if (const auto token = variable_or(context, "AWS_CONTAINER_AUTHORIZATION_TOKEN");
             !token.empty()) {
    ASSIGN_OR_RETURN(request.headers["authorization"], checked_token(token));
  }
  return fetch_json_credentials(context, request);
}

Result<Credentials> from_instance_profile(const CredentialContext& context) {
  if (absl::EqualsIgnoreCase(variable_or(context, "AWS_EC2_METADATA_DISABLED"), "true"))
    return fail(ErrorCode::kInvalidConfig, "AWS_EC2_METADATA_DISABLED is true");
  const bool is_ipv6 = absl::EqualsIgnoreCase(
      variable_or(context, "AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE"), "IPv6");
  std::string service = variable_or(context, "AWS_EC2_METADATA_SERVICE_ENDPOINT",
                                    is_ipv6 ? "http://[fd00:ec2::254]" : "http://169.254.169.254");
  if (service.ends_with('/')) service.pop_back();
  web::UrlRequest request{.url = service + "/latest/api/token",
                          .timeout = std::chrono::seconds(2),
                          .method = "PUT",
                          .headers = {{"x-aws-ec2-metadata-token-ttl-seconds", "60"}},
                          .bypasses_proxy = true};
  ASSIGN_OR_RETURN(const std::string token, fetch_body(context, request));
  const auto checked = checked_token(token);
  if (!checked) return fail(ErrorCode::kMalformed, request.url + ": the response is not a token");
  request.method = "GET";
  request.headers = {{"x-aws-ec2-metadata-token", *checked}};
  request.url = service + "/latest/meta-data/iam/security-credentials/";
  ASSIGN_OR_RETURN(const std::string role, fetch_body(context, request));
  request.url += web::printable(trimmed(role));
  return fetch_json_credentials(context, request);
}

struct CredentialSource {
  Result<Credentials> (*fetch)(const CredentialContext&);
  std::string_view name;
  std::string_view advice;
};

CredentialSource choose_source(const CredentialContext& context) {
  const auto has = [&](const char* name) { return !variable_or(context, name).empty(); };
  if (has("AWS_ACCESS_KEY_ID") || has("AWS_SECRET_ACCESS_KEY"))
    return {from_access_keys, "the environment",
            "correct the variables, or remove them to use a role"};
  if (has("AWS_WEB_IDENTITY_TOKEN_FILE"))
    return {from_web_identity, "the web identity token",
            "check the token, the route to STS and the role's trust policy"};
  if (has("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") || has("AWS_CONTAINER_CREDENTIALS_FULL_URI"))
    return {from_container, "the container endpoint", "check the role of the task or pod"};
  return {from_instance_profile, "the instance profile",
          "attach a role to the instance (a container needs a metadata hop limit of 2), or set "
          "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; the profiles in ~/.aws are not read"};
}

}  // namespace

Result<Credentials> fetch_credentials(const CredentialContext& context) {
  const CredentialSource source = choose_source(context);
  std::string_view advice = source.advice;
  CredentialContext observed = context;
  observed.fetch = [&](web::UrlRequest request) {
    auto response = context.fetch(std::move(request));
    if (response && response->status != 200 && ServiceError::from(*response).is_transient())
      advice = "the service is busy or unavailable, so try again later";
    return response;
  };
  auto credentials = source.fetch(observed);
  if (!credentials)
    return fail(credentials.error().code,
                fmt::format("cannot get AWS credentials from {}: {}; {}", source.name,
                            credentials.error().message, advice));
  credentials->source = source.name;
  return credentials;
}

}  // namespace millrace::aws
