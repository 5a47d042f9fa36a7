#include "security/aws/sts.h"

#include <absl/strings/ascii.h>
#include <absl/time/time.h>
#include <fmt/format.h>

#include <algorithm>
#include <pugixml.hpp>

#include "security/aws/service.h"
#include "security/aws/signature.h"
#include "security/web/json_text.h"
#include "security/web/url.h"

namespace millrace::aws {

namespace {

using StsParameters = std::map<std::string, std::string>;

/// Returns an empty text if the response's date is near `now`.
std::string describe_clock_skew(const web::UrlResponse& response, TimestampMs now) {
  constexpr absl::Duration kSkewMax = absl::Minutes(4);
  const auto date = response.headers.find("date");
  absl::Time theirs;
  if (date == response.headers.end() ||
      !absl::ParseTime("%a, %d %b %Y %H:%M:%S GMT", date->second, &theirs, nullptr))
    return "";
  const absl::Duration ahead = absl::FromUnixMillis(now.value()) - theirs;
  if (absl::AbsDuration(ahead) <= kSkewMax) return "";
  return fmt::format("this machine's clock is {:.0f} minutes {}; synchronize it",
                     absl::ToDoubleMinutes(absl::AbsDuration(ahead)),
                     ahead > absl::ZeroDuration() ? "ahead" : "behind");
}

std::string advice_for_sts_error(const std::string& code, const std::string& action) {
  if (code.starts_with("ExpiredToken")) return "the credentials have expired; renew them";
  if (code == "SignatureDoesNotMatch")
    return "the secret access key is wrong, or the endpoint is that of another region";
  if (code == "InvalidClientTokenId")
    return "the access key id or the session token is wrong, or the region is not enabled";
  if (code.starts_with("OutboundWebIdentityFederationDisabled"))
    return "enable outbound identity federation in the account";
  if (code.starts_with("SessionDurationEscalation"))
    return "the credentials expire before the token would; renew them, or lower duration_seconds";
  if (code != "AccessDenied") return "";
  return fmt::format("allow the caller sts:{}{}", action,
                     action == "AssumeRole"
                         ? ", and check the role's trust policy and awsRoleExternalId"
                         : ", and check the conditions of that policy");
}

Error sts_refusal(web::UrlResponse response, const std::string& action, const StsCaller* caller) {
  if (caller != nullptr) response.body = without_secrets(response.body, caller->credentials);
  const auto error = ServiceError::from(response);
  std::string advice;
  if (caller != nullptr) {
    if (error.code != "AccessDenied") advice = describe_clock_skew(response, caller->now);
    if (advice.empty()) advice = advice_for_sts_error(error.code, action);
  }
  return {error.is_transient() ? ErrorCode::kIo : ErrorCode::kPermission,
          error.describe() + (advice.empty() ? "" : ": " + advice)};
}

Status sign_sts_request(web::UrlRequest& request, const std::string& region,
                        const StsCaller& caller) {
  ASSIGN_OR_RETURN(const web::ParsedUrl url, web::parse_url(request.url));
  request.headers["host"] = url.port.empty() ? url.host : url.host + ":" + url.port;
  request.headers =
      signed_headers({request.method, url.path, {}, request.headers, sha256_hex(request.body)},
                     {region, "sts"}, caller.credentials, caller.now);
  return {};
}

/// Returns the fields of the result, at any depth. Without a `caller` the request is not signed.
Result<ResponseField> call_sts(const CredentialContext& context, const StsCaller* caller,
                               const std::string& action, StsParameters parameters) {
  parameters.insert({{"Action", action}, {"Version", "2011-06-15"}});
  const std::string default_url =
      variable_or(context, "AWS_ENDPOINT_URL", "https://" + service_host("sts", context.region));
  web::UrlRequest request{
      .url = context.sts_endpoint.empty()
                 ? variable_or(context, "AWS_ENDPOINT_URL_STS", default_url)
                 : context.sts_endpoint,
      .ca_file = variable_or(context, "AWS_CA_BUNDLE"),
      .method = "POST",
      .headers = {{"content-type", "application/x-www-form-urlencoded"}},
      .body = BytesChain(SharedBytes::copy_of(as_bytes(web::query_string(parameters))))};
  if (caller != nullptr) {
    if (const Status done = sign_sts_request(request, context.region, *caller); !done)
      return fail_in(request.url, done.error());
  }
  const auto response = context.fetch(request);
  if (!response) return fail_in(request.url, response.error());
  if (response->status != 200) return fail_in(request.url, sts_refusal(*response, action, caller));
  const auto document = std::make_shared<pugi::xml_document>();
  if (!document->load_buffer(response->body.data(), response->body.size(),
                             pugi::parse_default | pugi::parse_trim_pcdata))
    return fail(ErrorCode::kMalformed, request.url + ": the response is not XML");
  return ResponseField([document](std::string_view name) {
    return document->find_node([&](pugi::xml_node node) { return name == node.name(); })
        .child_value();
  });
}

/// The default name is constant, because MSK refuses a re-authentication under another one.
StsParameters parameters_of(const RoleSession& session) {
  StsParameters parameters{{"RoleArn", session.role_arn},
                           {"RoleSessionName", session.name.empty() ? "millrace" : session.name}};
  if (!session.external_id.empty()) parameters["ExternalId"] = session.external_id;
  return parameters;
}

}  // namespace

Result<Credentials> assume_role_with_web_identity(const CredentialContext& context,
                                                  const RoleSession& session,
                                                  const std::string& token) {
  StsParameters parameters = parameters_of(session);
  parameters["WebIdentityToken"] = token;
  ASSIGN_OR_RETURN(const auto field,
                   call_sts(context, nullptr, "AssumeRoleWithWebIdentity", std::move(parameters)));
  return temporary_credentials(field, "SessionToken");
}

Result<Credentials> assume_role(const CredentialContext& context, const StsCaller& caller,
                                const RoleSession& session) {
  ASSIGN_OR_RETURN(const auto field,
                   call_sts(context, &caller, "AssumeRole", parameters_of(session)));
  return temporary_credentials(field, "SessionToken");
}

Result<Credentials> get_web_identity_token(const CredentialContext& context,
                                           const StsCaller& caller, StsParameters parameters) {
  ASSIGN_OR_RETURN(const auto field,
                   call_sts(context, &caller, "GetWebIdentityToken", std::move(parameters)));
  Credentials credentials = caller.credentials;
  const std::string& token = credentials.web_identity_token = field("WebIdentityToken");
  if (token.empty() || !std::ranges::all_of(token, absl::ascii_isgraph))
    return fail(ErrorCode::kMalformed, "the response lacks a valid WebIdentityToken");
  ASSIGN_OR_RETURN(credentials.expires_at, expiration_in(field));
  return credentials;
}

Result<std::string> get_caller_identity(const CredentialContext& context, const StsCaller& caller) {
  ASSIGN_OR_RETURN(const auto field, call_sts(context, &caller, "GetCallerIdentity", {}));
  if (field("Arn").empty()) return fail(ErrorCode::kMalformed, "the response lacks Arn");
  return web::printable(field("Arn"));
}

}  // namespace millrace::aws
