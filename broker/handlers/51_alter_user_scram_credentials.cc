#include "broker/handlers/51_alter_user_scram_credentials.h"

#include <map>

#include "base/utf8.h"
#include "broker/handler_support/itemized_controller_request.h"
#include "broker/sasl/mechanism.h"
#include "controller/metadata/security_level.h"
#include "security/scram_keys.h"

namespace millrace::broker {

namespace {

using controller::ScramChange;
using controller::ScramMechanism;
using kafka::AlterUserScramCredentialsRequest;
using kafka::AlterUserScramCredentialsResponse;
using kafka::KafkaError;
using ScramUpsertion = AlterUserScramCredentialsRequest::ScramCredentialUpsertion;

/// With "User:" in front, a name has to fit an ACL.
constexpr std::size_t kUserNameBytesMax = controller::kAclTextBytesMax - 5;
constexpr std::size_t kSaltBytesMax = 1024;

/// The error for a user whose change is rejected before it reaches the controller.
struct UserError {
  KafkaError error;
  std::string why;
};

using PendingAlterScramCredentials =
    ItemizedControllerRequest<AlterUserScramCredentialsResponse,
                              &AlterUserScramCredentialsResponse::results>;

/// Returns the number of changes for each user in the request.
std::map<std::string, int> changes_by_user(const AlterUserScramCredentialsRequest& request) {
  std::map<std::string, int> count;
  for (const auto& deletion : request.deletions) ++count[deletion.name];
  for (const auto& upsertion : request.upsertions) ++count[upsertion.name];
  return count;
}

std::optional<UserError> check_scram_id(const std::string& user, std::int8_t mechanism) {
  if (user.empty()) return UserError{KafkaError::kUnacceptableCredential, "a user needs a name"};
  if (user.size() > kUserNameBytesMax || !is_utf8(user) || user.find('\0') != std::string::npos) {
    return UserError{
        KafkaError::kUnacceptableCredential,
        fmt::format("a user's name is UTF-8 text of at most {} bytes", kUserNameBytesMax)};
  }
  if (mechanism != static_cast<std::int8_t>(ScramMechanism::kSha256) &&
      mechanism != static_cast<std::int8_t>(ScramMechanism::kSha512)) {
    return UserError{KafkaError::kUnsupportedSaslMechanism,
                     fmt::format("there is no SCRAM mechanism {}; 1 is SCRAM-SHA-256, 2 "
                                 "SCRAM-SHA-512",
                                 mechanism)};
  }
  return std::nullopt;
}

std::optional<UserError> check_upsertion(const ScramUpsertion& upsertion) {
  if (auto refusal = check_scram_id(upsertion.name, upsertion.mechanism)) return refusal;
  const auto unacceptable = [](std::string why) {
    return UserError{KafkaError::kUnacceptableCredential, std::move(why)};
  };
  if (upsertion.iterations < controller::kScramIterationsMin ||
      upsertion.iterations > controller::kScramIterationsMax) {
    return unacceptable(fmt::format("{} iterations; the count must be {} to {}",
                                    upsertion.iterations, controller::kScramIterationsMin,
                                    controller::kScramIterationsMax));
  }
  if (upsertion.name == controller::kAnyName)
    return unacceptable("no user can be called '*', which stands for everybody in ACLs");
  if (upsertion.salt.empty() || upsertion.salt.size() > kSaltBytesMax)
    return unacceptable(fmt::format("the salt must have 1 to {} bytes", kSaltBytesMax));
  const std::size_t size =
      upsertion.mechanism == static_cast<std::int8_t>(ScramMechanism::kSha256) ? 32 : 64;
  if (upsertion.salted_password.size() != size) {
    return unacceptable(fmt::format("the salted password has {} bytes; this mechanism requires {}",
                                    upsertion.salted_password.size(), size));
  }
  return std::nullopt;
}

ScramChange change_of(const ScramUpsertion& upsertion) {
  const auto mechanism = static_cast<ScramMechanism>(upsertion.mechanism);
  auto keys = scram_keys(hash_of(mechanism), as_text(upsertion.salted_password.view()));
  return {{upsertion.name, mechanism},
          controller::ScramCredential{std::string(as_text(upsertion.salt.view())),
                                      std::move(keys.stored_key), std::move(keys.server_key),
                                      upsertion.iterations}};
}

/// Builds the response, with one result for each user, and the command, with the valid changes.
class UserChanges {
 public:
  UserChanges(PendingAlterScramCredentials& altering,
              const AlterUserScramCredentialsRequest& request, int changes_of_user_max)
      : altering_(altering) {
    for (const auto& [user, times] : changes_by_user(request)) {
      places_.emplace(user, altering.response.results.size());
      auto& row = altering.response.results.emplace_back();
      row.user = user;
      row.error_message.reset();
      if (times > changes_of_user_max) {
        refuse(user,
               {KafkaError::kDuplicateResource,
                "a request may change a user only once; send one request for each mechanism"});
      }
    }
  }

  void refuse_all(const UserError& refusal) {
    for (const auto& [user, place] : places_) refuse(user, refusal);
  }
  /// Adds the change that `make` returns to the command, unless the change or its user is rejected.
  template <class Make>
  void add(const std::string& user, const std::optional<UserError>& refusal, const Make& make) {
    const std::size_t place = places_.at(user);
    if (altering_.response.results[place].error_code != KafkaError::kNone) return;
    if (refusal) return refuse(user, *refusal);
    altering_.places.push_back(place);
    command.changes.push_back(make());
  }

  controller::AlterScramCredentials command;

 private:
  void refuse(const std::string& user, const UserError& refusal) {
    auto& row = altering_.response.results[places_.at(user)];
    row.error_code = refusal.error;
    row.error_message = refusal.why;
  }

  PendingAlterScramCredentials& altering_;
  std::map<std::string, std::size_t> places_;
};

/// Returns an error if the client may not change users, or the cluster does not support them yet.
std::optional<UserError> check_users_change(HandlerContext& context, const Call& call) {
  if (!context.access(call).cluster(Operation::kAlter))
    return UserError{KafkaError::kClusterAuthorizationFailed, "not allowed to change users"};
  if (auto why = controller::why_no_security(context.metadata().image()))
    return UserError{KafkaError::kUnsupportedVersion, std::move(*why)};
  return std::nullopt;
}

}  // namespace

void start_alter_user_scram_credentials(HandlerContext& context, Call call,
                                        AlterUserScramCredentialsRequest request) {
  auto altering = std::make_unique<PendingAlterScramCredentials>(call);
  // Kafka accepts one change per user. The millrace command changes both mechanisms in one
  // transaction, so that an old password never stays valid for one of them.
  const bool is_own_command = context.clients().software(call.id.connection).name == kOwnSoftware;
  UserChanges changes(*altering, request, is_own_command ? 2 : 1);
  if (const auto refusal = check_users_change(context, call)) {
    changes.refuse_all(*refusal);
    return context.reply(call, altering->response);
  }
  for (const auto& deletion : request.deletions) {
    changes.add(deletion.name, check_scram_id(deletion.name, deletion.mechanism), [&] {
      return ScramChange{{deletion.name, static_cast<ScramMechanism>(deletion.mechanism)}, {}};
    });
  }
  for (const auto& upsertion : request.upsertions) {
    changes.add(upsertion.name, check_upsertion(upsertion), [&] { return change_of(upsertion); });
  }
  if (changes.command.changes.empty()) return context.reply(call, altering->response);
  for (const auto& [id, credential] : changes.command.changes) {
    context.audit().add_access_change(
        call, credential ? Operation::kAlter : Operation::kDelete,
        fmt::format("SCRAM-SHA-{} credential of User:{}",
                    id.mechanism == ScramMechanism::kSha256 ? 256 : 512, id.user));
  }
  submit_and_wait(context, std::move(altering), controller::Command{std::move(changes.command)},
                  kCommandTimeoutMs);
}

}  // namespace millrace::broker
