#include "broker/handlers/50_describe_user_scram_credentials.h"

#include <map>
#include <set>

namespace millrace::broker {

namespace {

using kafka::DescribeUserScramCredentialsResponse;
using kafka::KafkaError;
using UserRow = DescribeUserScramCredentialsResponse::DescribeUserScramCredentialsResult;
using CredentialRows = std::vector<DescribeUserScramCredentialsResponse::CredentialInfo>;

/// Returns how often the request names each user; if it names none, every user with a credential
/// once.
std::map<std::string, int> asked_users(const kafka::DescribeUserScramCredentialsRequest& request,
                                       const std::map<std::string, CredentialRows>& credentials) {
  std::map<std::string, int> asked;
  if (request.users) {
    for (const auto& user : *request.users) ++asked[user.name];
  }
  if (!asked.empty()) return asked;
  for (const auto& [user, rows] : credentials) asked.emplace(user, 1);
  return asked;
}

void refuse_user(UserRow& row, KafkaError error, std::string why) {
  row.error_code = error;
  row.error_message = std::move(why);
}

}  // namespace

void start_describe_user_scram_credentials(HandlerContext& context, Call call,
                                           kafka::DescribeUserScramCredentialsRequest request) {
  DescribeUserScramCredentialsResponse response;
  response.error_message.reset();
  if (!context.access(call).cluster(Operation::kDescribe)) {
    response.error_code = KafkaError::kClusterAuthorizationFailed;
    response.error_message = "not allowed to see users";
    return context.reply(call, response);
  }
  std::map<std::string, CredentialRows> credentials;
  for (const auto& [id, credential] : *context.metadata().image().scram_credentials()) {
    credentials[id.user].push_back(
        {static_cast<std::int8_t>(id.mechanism), credential.iterations, {}});
  }
  for (const auto& [user, times] : asked_users(request, credentials)) {
    auto& row = response.results.emplace_back();
    row.user = user;
    row.error_message.reset();
    const auto found = credentials.find(user);
    if (times > 1) {
      refuse_user(row, KafkaError::kDuplicateResource,
                  fmt::format("user '{}' is named twice", user));
    } else if (found == credentials.end()) {
      refuse_user(row, KafkaError::kResourceNotFound,
                  fmt::format("there is no user '{}' with a password for SCRAM", user));
    } else {
      row.credential_infos = std::move(found->second);
    }
  }
  context.reply(call, response);
}

}  // namespace millrace::broker
