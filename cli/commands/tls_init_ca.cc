#include <fmt/format.h>

#include "cli/commands/commands.h"
#include "cli/context.h"
#include "cli/local_problem.h"
#include "cli/tls/key_files.h"
#include "cli/tls/sign_command.h"

namespace millrace::cli {
namespace {

constexpr int kDaysOfCa = 3650;

Result<Identity> new_authority(const Invocation& invocation) {
  const auto days = static_cast<int>(invocation.integer("--days").value_or(kDaysOfCa));
  const auto path = invocation.text("--public-key");
  if (!path) return make_authority(days);
  ASSIGN_OR_RETURN(const auto public_key, read_key_file(*path));
  return make_authority(days, public_key, signer_of(invocation));
}

Result<Identity> make_files(const std::string& directory, const Invocation& invocation) {
  RETURN_IF_ERROR(ensure_key_directory(directory));
  ASSIGN_OR_RETURN(const bool there, has_identity(directory, kAuthorityName));
  if (there && !invocation.has("--force")) {
    return fail(ErrorCode::kAlreadyExists,
                fmt::format("{} already holds a CA; use another directory, or --force to make a "
                            "new one and reissue every certificate",
                            directory));
  }
  if (invocation.has("--sign-with") && read_key_file(directory + "/ca.key")) {
    return fail(
        ErrorCode::kAlreadyExists,
        directory +
            "/ca.key would stay beside a certificate that it does not fit; move it away first");
  }
  ASSIGN_OR_RETURN(auto identity, new_authority(invocation));
  RETURN_IF_ERROR(write_identity(directory, kAuthorityName, identity));
  return identity;
}

Outcome init_ca(Context& context) {
  const auto& invocation = context.invocation();
  const auto directory = invocation.text_or("--dir", "");
  if (invocation.has("--sign-with") != invocation.has("--public-key"))
    return Outcome::failed(
        usage_problem("--sign-with", "--sign-with and --public-key need each other"));
  const auto made = make_files(directory, invocation);
  if (!made) return Outcome::failed(local_problem(made.error(), directory));
  Outcome outcome;
  outcome.items.push_back({{"certificate", directory + "/ca.crt"},
                           {"key", made->key.empty() ? "" : directory + "/ca.key"},
                           {"valid_until", last_day_of(made->certificate)}});
  return outcome;
}

}  // namespace

Command tls_init_ca_command() {
  return {
      .path = "tls init-ca",
      .summary = "Create the certificate authority (CA) of a cluster",
      .details =
          "Writes ca.crt, which every node needs, and ca.key, which only tls issue needs: anyone "
          "with the key can issue node certificates, so do not store it on the nodes.",
      .options = {{.names = "--dir",
                   .value = "DIR",
                   .text = "output directory; created if it is missing",
                   .required = true},
                  {.names = "--days",
                   .value = "N",
                   .text = "how long the CA is valid",
                   .kind = ValueKind::kInteger,
                   .fallback = "3650",
                   .min = 1,
                   .max = 36'500},
                  sign_with_option(),
                  {.names = "--public-key",
                   .value = "FILE",
                   .text = "with --sign-with: the public half of its key, as PEM or DER"},
                  {.names = "--force", .text = "replace an existing CA", .kind = ValueKind::kFlag}},
      .shape = {.fields = {{"certificate", FieldType::kString, "file of the certificate"},
                           {"key", FieldType::kString, "file of the key; empty with --sign-with"},
                           {"valid_until", FieldType::kString, "last day, as 2027-11-28 (UTC)"}},
                .columns = {{"CERTIFICATE", "certificate"},
                            {"KEY", "key"},
                            {"VALID_UNTIL", "valid_until"}},
                .name = "certificate"},
      .examples = {{"millrace tls init-ca --dir ca", "once per cluster"}},
      .answer = init_ca,
  };
}

}  // namespace millrace::cli
