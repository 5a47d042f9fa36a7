#include <fmt/format.h>

#include "cli/client/scram_mechanism.h"
#include "cli/commands/commands.h"
#include "cli/context.h"
#include "cli/local_problem.h"
#include "cli/new_password.h"
#include "cli/offline/add_scram.h"
#include "cli/offline/controller_list.h"
#include "cli/offline/machine.h"
#include "cli/offline/voter_items.h"
#include "cli/text/id.h"
#include "node/metadata_log/formation.h"
#include "node/metadata_log/quorum_inspection.h"
#include "storage/posix/posix_file_system.h"
#include "storage/version_stamp.h"

namespace millrace::cli {
namespace {

using storage::DirectoryIdentity;

/// What the command line asks for.
struct Plan {
  std::string path;
  node::Formation formation;
  std::vector<InitialController> controllers;  // of --initial-controllers
};

Answer<void> check_mode(const Invocation& invocation) {
  int modes = 0;
  for (const char* mode : {"--standalone", "--initial-controllers", "--no-initial-controllers"})
    modes += invocation.has(mode) ? 1 : 0;
  if (modes == 1) return {};
  return problem(usage_problem(
      "--standalone",
      modes == 0 ? "the initial voters are not specified"
                 : "the initial voters are specified twice",
      "give one of --standalone, --initial-controllers LIST and --no-initial-controllers"));
}

/// The entry of this node gives the directory its id.
Answer<Plan> with_controllers(Plan plan, const std::string& list) {
  auto controllers = parse_initial_controllers(list);
  if (!controllers) return problem(controllers.error());
  auto& identity = plan.formation.identity;
  const auto own = std::find_if(controllers->begin(), controllers->end(), [&](const auto& each) {
    return each.replica.id == identity.node_id;
  });
  if (own == controllers->end()) {
    return problem(usage_problem(
        "--initial-controllers",
        fmt::format("node {} is not in --initial-controllers", identity.node_id.value()),
        "add it with a directory id, or give a node without a vote --no-initial-controllers"));
  }
  identity.directory_id = own->replica.directory;
  plan.formation.voters = voters_of(*controllers);
  plan.controllers = std::move(*controllers);
  return plan;
}

/// The directory keeps its random id, so that it cannot pass for the one that it replaces.
Answer<Plan> with_first_voters(Plan plan, const std::string& list) {
  CLI_LET(controllers, parse_initial_controllers(list, false));
  const auto& identity = plan.formation.identity;
  const raft::VoterSet listed = voters_of(controllers);
  if (!listed.contains(identity.node_id)) return plan;
  if (listed.size() == 1) {
    plan.formation.voters = raft::VoterSet({{identity.node_id, identity.directory_id}});
  } else {
    for (const raft::Replica& voter : listed) plan.formation.first_voters.push_back(voter.id);
  }
  return plan;
}

Answer<Plan> plan_of(const Invocation& invocation, storage::FileSystem& files) {
  CLI_TRY(check_mode(invocation));
  const auto cluster_id = invocation.text_or("--cluster-id", "");
  CLI_TRY(parse_cluster_id(cluster_id));
  const auto directory = chosen_directory(invocation, files);
  if (!directory) return problem(directory.error());
  if (!directory->node_id) {
    return problem(usage_problem("--node-id", "no node id is given for the directory",
                                 "give --node-id N, or set node.id in the configuration"));
  }
  Plan plan;
  plan.path = directory->path;
  auto& identity = plan.formation.identity;
  identity = {cluster_id, *directory->node_id, DirectoryId(random_uuid())};
  if (const auto list = invocation.text("--initial-controllers")) {
    return invocation.has("--automatic") ? with_first_voters(std::move(plan), *list)
                                         : with_controllers(std::move(plan), *list);
  }
  if (invocation.has("--standalone"))
    plan.formation.voters = raft::VoterSet({{identity.node_id, identity.directory_id}});
  return plan;
}

std::string identity_text(const DirectoryIdentity& identity) {
  return fmt::format("node {} of cluster {}, directory {}", identity.node_id.value(),
                     identity.cluster_id, identity.directory_id.to_string());
}

/// Whether a directory that is formatted is what the command line asks for. Without a list of
/// voters any directory id will do.
bool is_as_planned(const Plan& plan, const DirectoryIdentity& found) {
  const auto& wanted = plan.formation.identity;
  return found.cluster_id == wanted.cluster_id && found.node_id == wanted.node_id &&
         (plan.controllers.empty() || found.directory_id == wanted.directory_id);
}

/// What a directory was formatted to do that the command line does not ask for; empty when both
/// agree. Once its node takes part in a quorum, voters are the quorum's business.
std::string other_voters(storage::FileSystem& files, const Plan& plan) {
  const auto seen = node::inspect_quorum(files, plan.path);
  if (!seen) return "";  // the node's start says what is wrong with it
  const auto& formed = seen->voters;
  const auto wanted = plan.formation.voters.value_or(raft::VoterSet());
  // Without a list the id of the one voter is chance.
  const bool are_same =
      plan.controllers.empty() ? wanted.size() == formed.size() : wanted == formed;
  if (are_same || (seen->state && (!formed.empty() || wanted.empty()))) return "";
  return formed.empty()
             ? "with --no-initial-controllers, to join a quorum"
             : fmt::format("to form a quorum of other voters: {}", raft::describe(formed));
}

Problem formatted_already(const Plan& plan, const DirectoryIdentity& found,
                          const std::string& other) {
  std::string hint = "--ignore-formatted accepts that; for another cluster use an empty directory";
  if (!is_as_planned(plan, found)) {
    hint = fmt::format("it is not {}: use an empty directory, or correct the command line",
                       identity_text(plan.formation.identity));
  } else if (!other.empty()) {
    hint = fmt::format(
        "it was formatted {}: use an empty directory, or the options that it was formatted with",
        other);
  }
  return {ExitCode::kFailed, "ALREADY_EXISTS", plan.path,
          fmt::format("{} is formatted already: {}", plan.path, identity_text(found)),
          std::move(hint)};
}

Json item_of(const Plan& plan, const DirectoryIdentity& identity, bool fresh) {
  const bool listed = !plan.controllers.empty();
  const auto& voters = plan.formation.voters;
  return {
      {"log_dir", plan.path},
      {"result", fresh ? "formatted" : "was formatted"},
      {"cluster_id", identity.cluster_id},
      {"node_id", identity.node_id.value()},
      {"directory_id", identity.directory_id.to_string()},
      {"voters", voters && fresh ? voters_json(*voters) : Json::array()},
      {"controller_quorum_voters", listed ? Json(quorum_voters(plan.controllers)) : Json()},
      {"controller_quorum_bootstrap_servers",
       listed ? Json(quorum_bootstrap_servers(plan.controllers)) : Json()},
  };
}

void note_users(const Plan& plan, bool fresh, Outcome& outcome) {
  const auto& users = plan.formation.first_users;
  if (!fresh && !users.empty()) {
    outcome.notes.emplace_back(
        "no user was added: the directory is left as it is; millrace user create adds one to a "
        "cluster that runs");
    return;
  }
  for (const auto& user : users) {
    outcome.notes.push_back(fmt::format("the new cluster begins with user {} for {}", user.id.user,
                                        scram_name(static_cast<std::int8_t>(user.id.mechanism))));
  }
}

Outcome outcome_of(const Plan& plan, const DirectoryIdentity& identity, bool fresh) {
  Outcome outcome;
  outcome.items.push_back(item_of(plan, identity, fresh));
  note_users(plan, fresh, outcome);
  if (fresh && !plan.formation.first_voters.empty())
    outcome.notes.emplace_back(
        "the node joins the existing cluster, or forms a new one once all first voters run with "
        "empty directories");
  if (plan.controllers.empty()) return outcome;
  if (const auto advice = advice_on_count(plan.controllers.size()); !advice.empty())
    outcome.notes.push_back(advice);
  outcome.table_footer = {
      "set one of these in the configuration of every node:",
      "controller.quorum.bootstrap.servers=" + quorum_bootstrap_servers(plan.controllers),
      "controller.quorum.voters=" + quorum_voters(plan.controllers),
  };
  return outcome;
}

Outcome format(Context& context) {
  const auto files = storage::make_posix_file_system();
  auto plan = plan_of(context.invocation(), *files);
  if (!plan) return Outcome::failed(plan.error());
  auto users = parse_add_scram(context.invocation().all("--add-scram"),
                               [&](const auto& user) { return new_password(context, user); });
  if (!users) return Outcome::failed(users.error());
  plan->formation.first_users = std::move(*users);
  auto formed = node::form(*files, plan->path, plan->formation, wall_now());
  if (formed) formed = storage::stamp_before_writing(*files, plan->path);
  if (formed) return outcome_of(*plan, plan->formation.identity, true);
  auto failed = Outcome::failed(local_problem(formed.error(), plan->path));
  if (formed.error().code == ErrorCode::kNotFound)
    failed.errors.front().hint = "create its parent directory first";
  if (formed.error().code != ErrorCode::kAlreadyExists) return failed;
  const auto found = storage::LogDirectory::identity_of(*files, plan->path);
  if (!found || !*found) return failed;
  const auto other = other_voters(*files, *plan);
  if (context.invocation().has("--ignore-formatted") && is_as_planned(*plan, **found) &&
      other.empty())
    return outcome_of(*plan, **found, false);
  return Outcome::failed(formatted_already(*plan, **found, other));
}

std::vector<Option> format_options() {
  std::vector<Option> options = {{.names = "-t,--cluster-id",
                                  .value = "ID",
                                  .text = "the cluster's id: any text, the same for all its nodes; "
                                          "millrace storage random-uuid makes one",
                                  .required = true}};
  for (auto& option : directory_options()) options.push_back(std::move(option));
  const std::vector<Option> rest = {
      {.names = "--node-id",
       .value = "N",
       .text = "the node's number, unique in the cluster, with --log-dir",
       .kind = ValueKind::kInteger},
      {.names = "-s,--standalone",
       .text = "this node forms a quorum of one; others can be made voters later",
       .kind = ValueKind::kFlag},
      {.names = "-I,--initial-controllers",
       .value = "LIST",
       .text = "the first voters, ID@HOST:PORT:DIRECTORY_ID with commas between, the same list "
               "for each of them; the entry of this node gives its directory the id"},
      {.names = "-N,--no-initial-controllers",
       .text = "this node joins a quorum that others form, without a vote until it gets one",
       .kind = ValueKind::kFlag},
      {.names = "--automatic",
       .text = "for scripts that format every empty directory: the nodes of --initial-controllers "
               "form a cluster only if all of them are empty, and otherwise join the one that "
               "exists. Directory ids in the list are optional and not used",
       .kind = ValueKind::kFlag},
      {.names = "-S,--add-scram",
       .value = "USER",
       .text = "a user that the new cluster begins with: "
               "'SCRAM-SHA-256=[name=admin,password=SECRET]', also with iterations=N and salt=, or "
               "salt= and saltedpassword= in base64. Without a password it is asked for",
       .repeatable = true},
      password_file_option(),
      {.names = "-g,--ignore-formatted",
       .text = "a directory that is this node's already is no error; it is left as it is",
       .kind = ValueKind::kFlag},
  };
  options.insert(options.end(), rest.begin(), rest.end());
  return options;
}

std::vector<Field> format_fields() {
  return {
      {"log_dir", FieldType::kString, "the directory"},
      {"result", FieldType::kString, "formatted, or was formatted (with --ignore-formatted)"},
      {"cluster_id", FieldType::kString, "cluster that it belongs to"},
      {"node_id", FieldType::kInteger, "node that it belongs to"},
      {"directory_id", FieldType::kString, "its own id, which never changes"},
      {"voters", FieldType::kObjects, "the voters that were written", false, voter_fields()},
      {"controller_quorum_voters", FieldType::kString,
       "value for the configuration; null without --initial-controllers", true},
      {"controller_quorum_bootstrap_servers", FieldType::kString,
       "the alternative setting's value; null without --initial-controllers", true},
  };
}

}  // namespace

Command storage_format_command() {
  return {
      .path = "storage format",
      .summary = "Format the log directory of a node",
      .details =
          "Forming a cluster is an explicit act: a node never makes itself a voter, or two that "
          "lost their disks could outvote the one that has the metadata. Run it once for each "
          "node, "
          "before its first start. --initial-controllers names the voters: one, three or five "
          "nodes, spread so that no availability zone holds a majority of them. Zones are not in "
          "the list, so nothing can check that here. HOST:PORT only says where to look for each; "
          "it is printed as a line for the configuration. Formatting is atomic: after a failure "
          "the "
          "directory can be formatted again. --add-scram is for the first "
          "administrator, who makes the others with millrace user create. One node that has it is "
          "enough; where several do, the first to start decides. A cluster that ever had users "
          "ignores --add-scram.",
      .options = format_options(),
      .shape = {.fields = format_fields(),
                .columns = {{"RESULT", "result"},
                            {"NODE", "node_id"},
                            {"CLUSTER_ID", "cluster_id"},
                            {"DIRECTORY_ID", "directory_id"},
                            {"LOG_DIR", "log_dir"}},
                .name = "directory_id"},
      .examples = {{"millrace storage format -t $CLUSTER -c node.properties --standalone",
                    "a quorum of one"},
                   {"millrace storage format -t $CLUSTER -c node.properties "
                    "--initial-controllers "
                    "1@node-1:9093:$DIR_1,2@node-2:9093:$DIR_2,3@node-3:9093:$DIR_3",
                    "one of the first three voters"},
                   {"millrace storage format -t $CLUSTER --log-dir /data --node-id 4 "
                    "--no-initial-controllers",
                    "a node that joins"},
                   {"millrace storage format -t $CLUSTER -c node.properties --standalone "
                    "--add-scram 'SCRAM-SHA-256=[name=admin]' --password-file admin.password",
                    "with the first administrator"}},
      .answer = format,
  };
}

}  // namespace millrace::cli
