#include <fmt/format.h>

#include <algorithm>

#include "cli/commands/commands.h"
#include "cli/commands/user_credentials.h"
#include "cli/new_password.h"

namespace millrace::cli {
namespace {

using Mechanisms = std::vector<const ScramMechanism*>;

/// Returns the mechanisms that --mechanism names; empty without that option.
Mechanisms chosen_mechanisms(const Invocation& invocation) {
  Mechanisms chosen;
  for (const auto& mechanism : scram_mechanisms()) {
    const auto names = invocation.all("--mechanism");
    if (std::find(names.begin(), names.end(), mechanism.name) != names.end())
      chosen.push_back(&mechanism);
  }
  return chosen;
}

Outcome set_passwords(Context& context, Client& client, const Mechanisms& mechanisms,
                      std::int32_t usual_iterations, const char* result) {
  const auto& invocation = context.invocation();
  User user{invocation.arguments().at(0), {}};
  const auto password = new_password(context, user.name);
  if (!password) return Outcome::failed(password.error());
  const auto iterations =
      static_cast<std::int32_t>(invocation.integer("--iterations").value_or(usual_iterations));
  for (const auto* mechanism : mechanisms)
    user.credentials.push_back({mechanism->number, iterations});
  if (auto set = set_password(client, user, *password); !set) return Outcome::failed(set.error());
  Outcome outcome;
  outcome.items.push_back(user_json(user, result));
  if (password->starts_with(' ') || password->ends_with(' '))
    outcome.notes.emplace_back("the password begins or ends with a space, which is part of it");
  if (user.name.starts_with("User:"))
    outcome.notes.push_back(fmt::format("ACLs have to call this user User:{}", user.name));
  return outcome;
}

Outcome create_user(Context& context) {
  auto client = context.client();
  if (!client) return Outcome::failed(client.error());
  const auto& name = context.invocation().arguments().at(0);
  const auto found = find_users(**client, {name});
  if (!found) return Outcome::failed(found.error());
  if (!found->users.empty()) {
    return Outcome::failed({ExitCode::kFailed, "DUPLICATE_RESOURCE", name,
                            fmt::format("user {} exists already", name),
                            "millrace user passwd changes the password"});
  }
  auto mechanisms = chosen_mechanisms(context.invocation());
  if (mechanisms.empty()) {
    for (const auto& mechanism : scram_mechanisms()) mechanisms.push_back(&mechanism);
  }
  return set_passwords(context, **client, mechanisms, kScramIterationsDefault, "created");
}

/// Also changes the user's mechanisms that are not named, so that none keeps the old password.
Outcome change_password(Context& context) {
  auto client = context.client();
  if (!client) return Outcome::failed(client.error());
  const auto found = find_users(**client, context.invocation().arguments());
  if (!found) return Outcome::failed(found.error());
  if (!found->missing.empty()) return Outcome::failed(found->missing.front());
  const auto added = chosen_mechanisms(context.invocation());
  Mechanisms mechanisms;
  for (const auto& mechanism : scram_mechanisms()) {
    const auto& has = found->users.at(0).credentials;
    const bool is_there = std::any_of(has.begin(), has.end(), [&](const auto& credential) {
      return credential.mechanism == mechanism.number;
    });
    if (is_there || std::find(added.begin(), added.end(), &mechanism) != added.end())
      mechanisms.push_back(&mechanism);
  }
  std::int32_t iterations = kScramIterationsDefault;
  for (const auto& credential : found->users.at(0).credentials)
    iterations = std::max(iterations, credential.iterations);
  return set_passwords(context, **client, mechanisms, iterations, "changed");
}

std::vector<Option> password_options(const std::string& mechanism_text) {
  std::vector<std::string> names;
  for (const auto& mechanism : scram_mechanisms()) names.emplace_back(mechanism.name);
  return {password_file_option(),
          {.names = "--mechanism",
           .value = "NAME",
           .text = mechanism_text,
           .kind = ValueKind::kChoice,
           .repeatable = true,
           .choices = names},
          {.names = "--iterations",
           .value = "N",
           .text = "how often the password is hashed: more iterations slow down both "
                   "authentication and guessing",
           .kind = ValueKind::kInteger,
           .fallback = fmt::format("{}, or what the user has", kScramIterationsDefault),
           .min = kScramIterationsDefault,
           .max = kScramIterationsHighest}};
}

}  // namespace

Command user_create_command() {
  return {
      .path = "user create",
      .summary = "Create a SCRAM user with a password",
      .details =
          "The password is asked for at the terminal, and never sent: the cluster stores keys that "
          "can verify it but cannot be used to authenticate. Grant permissions with millrace acl "
          "create; if an authorizer is enabled, the user has none until then.",
      .argument = {.name = "NAME", .text = "the new user", .min = 1, .max = 1},
      .options = password_options("SCRAM mechanism to set the password for; all if omitted"),
      .shape = user_shape("created"),
      .examples = {{"millrace user create ann", "asks for the password"},
                   {"millrace user create ann --password-file ann.password", "in a script"},
                   {"pass show kafka/ann | millrace user create ann --password-file -",
                    "from another program"}},
      .answer = create_user,
  };
}

Command user_passwd_command() {
  return {
      .path = "user passwd",
      .summary = "Change the password of a user",
      .details =
          "Changes it for every mechanism that the user has a password for. Clients that "
          "authenticated with the old password have to authenticate again.",
      .argument = {.name = "NAME", .text = "the user", .min = 1, .max = 1},
      .options = password_options("set it for this mechanism, too"),
      .shape = user_shape("changed"),
      .examples = {{"millrace user passwd ann", "asks for the new password"}},
      .answer = change_password,
  };
}

}  // namespace millrace::cli
