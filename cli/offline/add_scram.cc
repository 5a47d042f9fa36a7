#include "cli/offline/add_scram.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <map>
#include <optional>

#include "cli/client/scram_mechanism.h"
#include "cli/text/nearest.h"
#include "security/base64.h"

namespace millrace::cli {
namespace {

using ScramValues = std::map<std::string, std::string>;

Problem add_scram_error(const std::string& why, std::string hint = "") {
  if (hint.empty()) hint = "it looks like 'SCRAM-SHA-256=[name=admin,password=SECRET]'";
  return usage_problem("--add-scram", "--add-scram " + why, std::move(hint));
}

std::string_view without_blanks(std::string_view text) {
  while (text.starts_with(' ')) text.remove_prefix(1);
  while (text.ends_with(' ')) text.remove_suffix(1);
  return text;
}

/// Removes and returns the text up to the next unquoted comma. The comma is removed too.
std::string_view take_scram_part(std::string_view& text) {
  bool is_quoted = false;
  std::size_t end = 0;
  for (; end < text.size() && (is_quoted || text[end] != ','); ++end) {
    const bool begins = text[end] == '"' && end > 0 && text[end - 1] == '=';
    const bool ends = text[end] == '"' && (end + 1 == text.size() || text[end + 1] == ',');
    if (begins || (is_quoted && ends)) is_quoted = !is_quoted;
  }
  const auto part = text.substr(0, end);
  text.remove_prefix(std::min(text.size(), end + 1));
  return part;
}

Answer<ScramValues> values_in(std::string_view text) {
  static const std::vector<std::string> names = {"iterations", "name", "password", "salt",
                                                 "saltedpassword"};
  ScramValues values;
  while (!text.empty()) {
    const auto part = without_blanks(take_scram_part(text));
    if (part.empty()) continue;
    const auto equals = part.find('=');
    if (equals == std::string_view::npos) {
      return problem(add_scram_error("has a part without '='",
                                     "a value with a comma needs double quotes: password=\"a,b\""));
    }
    const std::string name(without_blanks(part.substr(0, equals)));
    auto value = part.substr(equals + 1);
    if (value.size() > 1 && value.starts_with('"') && value.ends_with('"'))
      value = value.substr(1, value.size() - 2);
    if (std::find(names.begin(), names.end(), name) == names.end()) {
      return problem(add_scram_error(
          "has a part that is none of name, password, iterations, salt and saltedpassword",
          did_you_mean(name, names)));
    }
    values[name] = value;
  }
  return values;
}

std::string value_in(const ScramValues& values, const char* name) {
  const auto found = values.find(name);
  return found == values.end() ? "" : found->second;
}

Answer<std::int32_t> iterations_in(const ScramValues& values) {
  if (!values.contains("iterations")) return kScramIterationsDefault;
  const auto text = value_in(values, "iterations");
  std::int32_t iterations = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), iterations);
  if (error == std::errc() && end == text.data() + text.size() &&
      iterations >= kScramIterationsDefault && iterations <= kScramIterationsHighest)
    return iterations;
  return problem(add_scram_error(fmt::format("iterations={}: not a number from {} to {}", text,
                                             kScramIterationsDefault, kScramIterationsHighest)));
}

Answer<std::string> base64_in(const ScramValues& values, const char* name) {
  const auto bytes = from_base64(value_in(values, name));
  if (bytes && !bytes->empty()) return *bytes;
  return problem(add_scram_error(fmt::format("has a {} that is not base64", name)));
}

Answer<HashedPassword> hashed_in(const ScramMechanism& mechanism, const ScramValues& values,
                                 const PasswordSource& ask) {
  const auto iterations = iterations_in(values);
  if (!iterations) return problem(iterations.error());
  if (values.contains("saltedpassword")) {
    if (values.contains("password"))
      return problem(add_scram_error("has both password and saltedpassword"));
    if (!values.contains("salt"))
      return problem(add_scram_error("has a saltedpassword without its salt"));
    const auto salt = base64_in(values, "salt");
    if (!salt) return problem(salt.error());
    const auto salted = base64_in(values, "saltedpassword");
    if (!salted) return problem(salted.error());
    return HashedPassword{*salt, *salted, *iterations};
  }
  auto password = value_in(values, "password");
  if (!values.contains("password")) {
    auto asked = ask(value_in(values, "name"));
    if (!asked) return problem(std::move(asked).error());
    password = std::move(*asked);
  }
  if (password.empty()) return problem(add_scram_error("has an empty password"));
  if (!values.contains("salt")) return hash_password(mechanism, password, *iterations);
  const auto salt = base64_in(values, "salt");
  if (!salt) return problem(salt.error());
  return HashedPassword{*salt, salted_password(mechanism.hash, password, *salt, *iterations),
                        *iterations};
}

Answer<controller::ScramChange> parse_user(std::string_view text, const PasswordSource& ask) {
  const auto equals = text.find('=');
  const auto* const mechanism = scram_mechanism_named(without_blanks(text.substr(0, equals)));
  if (equals == std::string_view::npos || mechanism == nullptr)
    return problem(add_scram_error("begins neither with SCRAM-SHA-256= nor with SCRAM-SHA-512="));
  auto inner = without_blanks(text.substr(equals + 1));
  if (!inner.starts_with('[') || !inner.ends_with(']'))
    return problem(add_scram_error("has no square brackets around the user"));
  const auto values = values_in(inner.substr(1, inner.size() - 2));
  if (!values) return problem(values.error());
  const auto name = value_in(*values, "name");
  if (name.empty()) return problem(add_scram_error("names no user"));
  if (name == "*") return problem(add_scram_error("names '*', which stands for everybody in ACLs"));
  const auto hashed = hashed_in(*mechanism, *values, ask);
  if (!hashed) return problem(hashed.error());
  auto keys = scram_keys(mechanism->hash, hashed->salted_password);
  return controller::ScramChange{
      {name, static_cast<controller::ScramMechanism>(mechanism->number)},
      controller::ScramCredential{hashed->salt, std::move(keys.stored_key),
                                  std::move(keys.server_key), hashed->iterations}};
}

}  // namespace

Answer<std::vector<controller::ScramChange>> parse_add_scram(const std::vector<std::string>& texts,
                                                             const PasswordSource& ask) {
  std::vector<controller::ScramChange> users;
  for (const auto& text : texts) {
    auto user = parse_user(text, ask);
    if (!user) return problem(std::move(user).error());
    const bool is_repeated = std::any_of(users.begin(), users.end(),
                                         [&](const auto& each) { return each.id == user->id; });
    if (is_repeated) {
      return problem(add_scram_error(
          fmt::format("names user {} twice with the same mechanism", user->id.user)));
    }
    users.push_back(std::move(*user));
  }
  return users;
}

}  // namespace millrace::cli
