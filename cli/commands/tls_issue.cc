#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <array>

#include "cli/commands/commands.h"
#include "cli/context.h"
#include "cli/local_problem.h"
#include "cli/text/id.h"
#include "cli/tls/key_files.h"
#include "cli/tls/sign_command.h"

namespace millrace::cli {
namespace {

constexpr int kDaysDefault = 365;

/// For a node that is tried out where it runs.
std::vector<std::string> own_hosts() {
  std::vector<std::string> hosts = {"localhost", "127.0.0.1"};
  std::array<char, 256> name{};
  const bool known = ::gethostname(name.data(), name.size() - 1) == 0 && name[0] != '\0';
  if (known && hosts.front() != name.data()) hosts.insert(hosts.begin(), name.data());
  return hosts;
}

NodeCertificate wanted_by(const Invocation& invocation, const ClusterId& cluster_id) {
  auto hosts = invocation.all("--host");
  if (hosts.empty()) hosts = own_hosts();
  return {NodeId(static_cast<std::int32_t>(invocation.integer("--node").value_or(0))),
          cluster_id.uuid.to_string(), std::move(hosts),
          static_cast<int>(invocation.integer("--days").value_or(kDaysDefault))};
}

Result<Identity> authority_in(const std::string& directory, bool needs_key) {
  ASSIGN_OR_RETURN(auto certificate, read_key_file(directory + "/ca.crt"));
  if (!needs_key) return Identity{std::move(certificate), ""};
  auto authority = read_identity(directory, kAuthorityName);
  if (authority || authority.error().code != ErrorCode::kNotFound) return authority;
  return fail(ErrorCode::kInvalidArgument,
              directory + " has ca.crt and no ca.key; put the key there, or give --sign-with");
}

Result<Identity> make_files(const std::string& directory, const std::string& name,
                            const NodeCertificate& wanted, const Invocation& invocation) {
  const Signer signer = signer_of(invocation);
  const auto authority = authority_in(directory, signer == nullptr);
  if (!authority && authority.error().code == ErrorCode::kNotFound) {
    return fail(ErrorCode::kNotFound,
                fmt::format("there is no CA in {}; make one with millrace tls init-ca --dir {}",
                            directory, directory));
  }
  if (!authority) return fail(authority.error());
  ASSIGN_OR_RETURN(const bool there, has_identity(directory, name));
  if (there && !invocation.has("--force")) {
    return fail(ErrorCode::kAlreadyExists,
                fmt::format("{} holds a certificate or key of {} already; --force replaces it",
                            directory, name));
  }
  ASSIGN_OR_RETURN(auto identity, issue_certificate(*authority, wanted, signer));
  RETURN_IF_ERROR(write_identity(directory, name, identity));
  return identity;
}

Outcome issue(Context& context) {
  const auto& invocation = context.invocation();
  const auto directory = invocation.text_or("--dir", "");
  const auto cluster_id = parse_cluster_id(invocation.text_or("--cluster-id", ""));
  if (!cluster_id) return Outcome::failed(cluster_id.error());
  const auto wanted = wanted_by(invocation, *cluster_id);
  const auto name = fmt::format("node-{}", wanted.node.value());
  const auto made = make_files(directory, name, wanted, invocation);
  if (!made) return Outcome::failed(local_problem(made.error(), directory));
  Outcome outcome;
  outcome.items.push_back({{"node_id", wanted.node.value()},
                           {"uri", node_uri(wanted.cluster_id, wanted.node)},
                           {"hosts", fmt::format("{}", fmt::join(wanted.hosts, ","))},
                           {"certificate", fmt::format("{}/{}.crt", directory, name)},
                           {"key", fmt::format("{}/{}.key", directory, name)},
                           {"valid_until", last_day_of(made->certificate)}});
  outcome.notes.push_back(
      fmt::format("copy ca.crt, {0}.crt and {0}.key to the node; {0}.key has to belong to the user "
                  "that runs it",
                  name));
  return outcome;
}

std::vector<Option> issue_options() {
  return {
      {.names = "--node",
       .value = "N",
       .text = "the node's node.id",
       .kind = ValueKind::kInteger,
       .required = true},
      {.names = "-t,--cluster-id", .value = "ID", .text = "the cluster's id", .required = true},
      {.names = "--dir",
       .value = "DIR",
       .text = "where ca.crt and ca.key are, and the new files go",
       .required = true},
      {.names = "--host",
       .value = "NAME_OR_IP",
       .text = "a name or address that the node is reached at",
       .repeatable = true,
       .fallback = "this machine's name, localhost and 127.0.0.1"},
      {.names = "--days",
       .value = "N",
       .text = "how long the certificate is valid, at most as long as the CA",
       .kind = ValueKind::kInteger,
       .fallback = "365",
       .min = 1,
       .max = 36'500},
      sign_with_option(),
      {.names = "--force",
       .text = "replace an existing certificate and key",
       .kind = ValueKind::kFlag},
  };
}

}  // namespace

Command tls_issue_command() {
  return {
      .path = "tls issue",
      .summary = "Issue the certificate of a node",
      .details =
          "Writes node-N.crt and node-N.key. Nodes identify each other by the URI in the "
          "certificate, millrace://CLUSTER_ID/node/N, so it is valid for this node of this cluster "
          "only. It is both a server and a client certificate.",
      .options = issue_options(),
      .shape = {.fields = {{"node_id", FieldType::kInteger, "the node"},
                           {"uri", FieldType::kString, "the node's identity in the certificate"},
                           {"hosts", FieldType::kString, "names and addresses, with commas"},
                           {"certificate", FieldType::kString, "file of the certificate"},
                           {"key", FieldType::kString, "file of the key"},
                           {"valid_until", FieldType::kString, "last day, as 2027-11-28 (UTC)"}},
                .columns = {{"NODE", "node_id"},
                            {"CERTIFICATE", "certificate"},
                            {"KEY", "key"},
                            {"VALID_UNTIL", "valid_until"},
                            {"HOSTS", "hosts", true},
                            {"URI", "uri", true}},
                .name = "certificate"},
      .examples =
          {{"millrace tls issue --node 1 -t $CLUSTER --dir ca --host node-1 --host 10.0.1.7",
            "node 1, by name and address"}},
      .answer = issue,
  };
}

}  // namespace millrace::cli
