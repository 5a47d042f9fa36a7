#include "broker/handlers/51_alter_user_scram_credentials.h"

#include "proto/kafka/messages/describe_user_scram_credentials.h"
#include "security/scram_keys.h"
#include "tests/support/broker_harness/broker_harness.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

using controller::ScramMechanism;
using kafka::AlterUserScramCredentialsRequest;
using kafka::AlterUserScramCredentialsResponse;
using kafka::DescribeUserScramCredentialsRequest;
using kafka::DescribeUserScramCredentialsResponse;
using kafka::KafkaError;
using sim::BrokerHarness;
using Upsertion = AlterUserScramCredentialsRequest::ScramCredentialUpsertion;

constexpr std::int8_t kSha256 = 1;
constexpr std::int8_t kSha512 = 2;

SharedBytes bytes_of(std::string_view text) {
  return SharedBytes::own({text.begin(), text.end()});
}

Upsertion password(const std::string& user, std::int8_t mechanism = kSha256,
                   std::int32_t iterations = 4096) {
  const auto hash = mechanism == kSha512 ? ScramHash::kSha512 : ScramHash::kSha256;
  return {user,
          mechanism,
          iterations,
          bytes_of("salt"),
          bytes_of(salted_password(hash, "pencil", "salt", 4096)),
          {}};
}

/// The error of each user.
std::map<std::string, KafkaError> alter(BrokerHarness& broker,
                                        const AlterUserScramCredentialsRequest& request) {
  std::map<std::string, KafkaError> errors;
  const auto response = broker.ask<AlterUserScramCredentialsResponse>(0, request);
  for (const auto& result : response.results) {
    REQUIRE(errors.emplace(result.user, result.error_code).second);
    REQUIRE(result.error_message.has_value() == (result.error_code != KafkaError::kNone));
  }
  return errors;
}

DescribeUserScramCredentialsResponse describe(BrokerHarness& broker,
                                              const std::vector<std::string>& users = {}) {
  DescribeUserScramCredentialsRequest request;
  request.users.emplace();
  for (const auto& user : users) request.users->push_back({user, {}});
  return broker.ask<DescribeUserScramCredentialsResponse>(0, request);
}

}  // namespace

TEST_CASE("users: only the keys of a password are stored, for each mechanism") {
  BrokerHarness broker;
  for (const auto mechanism : {kSha256, kSha512}) {
    REQUIRE(alter(broker, {{}, {password("ann", mechanism, 8192)}, {}}) ==
            std::map<std::string, KafkaError>{{"ann", KafkaError::kNone}});
    const auto hash = mechanism == kSha512 ? ScramHash::kSha512 : ScramHash::kSha256;
    const auto& credential =
        broker.image().scram_credentials()->at({"ann", static_cast<ScramMechanism>(mechanism)});
    const auto keys = scram_keys(hash, salted_password(hash, "pencil", "salt", 4096));
    REQUIRE(credential ==
            controller::ScramCredential{"salt", keys.stored_key, keys.server_key, 8192});
  }
  const auto told = describe(broker);
  REQUIRE(told.results.size() == 1);
  REQUIRE(told.results[0].credential_infos.size() == 2);
  REQUIRE(told.results[0].credential_infos[1].mechanism == kSha512);
  REQUIRE(told.results[0].credential_infos[1].iterations == 8192);

  REQUIRE(alter(broker, {{{"ann", kSha512, {}}}, {}, {}}).at("ann") == KafkaError::kNone);
  REQUIRE(broker.image().scram_credentials()->size() == 1);
}

TEST_CASE("users: each user has a separate result, with Kafka's errors") {
  BrokerHarness broker;
  auto short_password = password("short");
  short_password.salted_password = bytes_of("pencil");
  auto without_salt = password("unsalted");
  without_salt.salt = {};
  AlterUserScramCredentialsRequest request;
  request.deletions = {{"absent", kSha256, {}}, {"both", kSha256, {}}};
  request.upsertions = {password("good"),
                        password("few", kSha256, 4095),
                        password("many", kSha256, 16385),
                        password("both"),
                        password("two", kSha256),
                        password("two", kSha512),
                        password("strange", 3),
                        password(""),
                        short_password,
                        without_salt};
  REQUIRE(alter(broker, request) == std::map<std::string, KafkaError>{
                                        {"", KafkaError::kUnacceptableCredential},
                                        {"absent", KafkaError::kResourceNotFound},
                                        {"both", KafkaError::kDuplicateResource},
                                        {"few", KafkaError::kUnacceptableCredential},
                                        {"good", KafkaError::kNone},
                                        {"many", KafkaError::kUnacceptableCredential},
                                        {"short", KafkaError::kUnacceptableCredential},
                                        {"strange", KafkaError::kUnsupportedSaslMechanism},
                                        {"two", KafkaError::kDuplicateResource},
                                        {"unsalted", KafkaError::kUnacceptableCredential},
                                    });
  REQUIRE(broker.image().scram_credentials()->size() == 1);
  REQUIRE(alter(broker, {}).empty());

  const auto told = describe(broker, {"good", "absent", "twice", "twice"});
  REQUIRE(told.results.size() == 3);
  REQUIRE(told.results[0].error_code == KafkaError::kResourceNotFound);
  REQUIRE(told.results[1].error_code == KafkaError::kNone);
  REQUIRE(told.results[2].error_code == KafkaError::kDuplicateResource);
}

TEST_CASE("users: an error of the whole command is returned for each user") {
  BrokerHarness broker;
  broker.answer_command = [](const controller::Command&) {
    controller::CommandResult result;
    result.error = Error{ErrorCode::kUnsupportedVersion, "raise it first"};
    return std::optional(result);
  };
  REQUIRE(alter(broker, {{}, {password("ann"), password("", kSha256), password("bob")}, {}}) ==
          std::map<std::string, KafkaError>{{"", KafkaError::kUnacceptableCredential},
                                            {"ann", KafkaError::kUnsupportedVersion},
                                            {"bob", KafkaError::kUnsupportedVersion}});
}

}  // namespace millrace::broker
