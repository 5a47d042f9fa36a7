#include "cli/commands/user_credentials.h"

#include <fmt/format.h>

#include <algorithm>

#include "proto/kafka/messages/alter_user_scram_credentials.h"
#include "proto/kafka/messages/describe_user_scram_credentials.h"

namespace millrace::cli {
namespace {

using kafka::AlterUserScramCredentialsRequest;
using kafka::AlterUserScramCredentialsResponse;
using kafka::DescribeUserScramCredentialsRequest;
using kafka::DescribeUserScramCredentialsResponse;
using kafka::KafkaError;

Answer<void> send_user_changes(Client& client, const std::string& user,
                               const AlterUserScramCredentialsRequest& request,
                               const std::string& attempted) {
  const auto response = client.change<AlterUserScramCredentialsResponse>(
      [&](std::int16_t) { return request; },
      [](const AlterUserScramCredentialsResponse& answer) {
        return std::any_of(answer.results.begin(), answer.results.end(), [](const auto& result) {
          return result.error_code == KafkaError::kNotController;
        });
      });
  if (!response) return problem(response.error());
  for (const auto& result : response->results) {
    if (result.error_code == KafkaError::kNone) continue;
    return problem(
        refused_by_node(result.error_code, result.error_message.value_or(""), user, attempted));
  }
  return {};
}

/// Apache Kafka accepts only one change per user in a request, so this falls back to one request
/// per change.
Answer<void> alter_user(Client& client, const std::string& user,
                        const AlterUserScramCredentialsRequest& request,
                        const std::string& attempted) {
  auto at_once = send_user_changes(client, user, request, attempted);
  if (at_once || at_once.error().code != "DUPLICATE_RESOURCE") return at_once;
  for (const auto& each : request.deletions)
    CLI_TRY(send_user_changes(client, user, {.deletions = {each}}, attempted));
  for (const auto& each : request.upsertions)
    CLI_TRY(send_user_changes(client, user, {.upsertions = {each}}, attempted));
  return {};
}

SharedBytes shared_bytes(const std::string& text) {
  return SharedBytes::own({text.begin(), text.end()});
}

User user_of(const DescribeUserScramCredentialsResponse::DescribeUserScramCredentialsResult& told) {
  User user{told.user, {}};
  for (const auto& info : told.credential_infos)
    user.credentials.push_back({info.mechanism, info.iterations});
  std::sort(user.credentials.begin(), user.credentials.end(),
            [](const auto& a, const auto& b) { return a.mechanism < b.mechanism; });
  return user;
}

}  // namespace

Answer<FoundUsers> find_users(Client& client, const std::vector<std::string>& names) {
  const auto response = client.ask<DescribeUserScramCredentialsResponse>([&](std::int16_t) {
    DescribeUserScramCredentialsRequest request;
    request.users.emplace();
    for (const auto& name : names) request.users->emplace_back().name = name;
    return request;
  });
  if (!response) return problem(response.error());
  if (response->error_code != KafkaError::kNone) {
    return problem(refused_by_node(response->error_code, response->error_message.value_or(""), "",
                                   "cannot list users"));
  }
  FoundUsers found;
  for (const auto& result : response->results) {
    if (result.error_code == KafkaError::kNone) {
      found.users.push_back(user_of(result));
      continue;
    }
    const bool is_missing = result.error_code == KafkaError::kResourceNotFound;
    found.missing.push_back(refused_by_node(
        result.error_code, is_missing ? "there is no such user" : result.error_message.value_or(""),
        result.user, "cannot find user " + result.user));
    if (is_missing) found.missing.back().hint = "millrace user list shows the users";
  }
  std::sort(found.users.begin(), found.users.end(),
            [](const auto& a, const auto& b) { return a.name < b.name; });
  return found;
}

Answer<void> set_password(Client& client, const User& user, const std::string& password) {
  AlterUserScramCredentialsRequest request;
  for (const auto& [number, iterations] : user.credentials) {
    const auto hashed =
        hash_password(*scram_mechanism_named(scram_name(number)), password, iterations);
    request.upsertions.push_back({user.name, number, iterations, shared_bytes(hashed.salt),
                                  shared_bytes(hashed.salted_password)});
  }
  return alter_user(client, user.name, request, "cannot set the password of " + user.name);
}

Answer<void> delete_user(Client& client, const User& user) {
  AlterUserScramCredentialsRequest request;
  for (const auto& credential : user.credentials)
    request.deletions.push_back({user.name, credential.mechanism});
  return alter_user(client, user.name, request, "cannot delete user " + user.name);
}

Json user_json(const User& user, const char* result) {
  Json credentials = Json::array();
  for (const auto& credential : user.credentials) {
    credentials.push_back(
        {{"mechanism", scram_name(credential.mechanism)}, {"iterations", credential.iterations}});
  }
  Json json = {{"name", user.name}, {"credentials", std::move(credentials)}};
  if (result != nullptr) json["result"] = result;
  return json;
}

Shape user_shape(const std::string& result_text) {
  Shape shape;
  shape.fields = {{"name", FieldType::kString, "name of the user"},
                  {"credentials",
                   FieldType::kObjects,
                   "its password, once for each mechanism",
                   false,
                   {{"mechanism", FieldType::kString, "SCRAM-SHA-256 or SCRAM-SHA-512"},
                    {"iterations", FieldType::kInteger, "how often the password is hashed"}}}};
  shape.columns = {{"USER", "name"},
                   {"MECHANISM", "credentials.mechanism"},
                   {"ITERATIONS", "credentials.iterations"}};
  shape.rows = "credentials";
  shape.name = "name";
  if (result_text.empty()) return shape;
  shape.fields.push_back({"result", FieldType::kString, result_text});
  shape.columns.push_back({"RESULT", "result"});
  return shape;
}

}  // namespace millrace::cli
