// What the golden files cannot show: other clusters than theirs, and what is sent.
#include <algorithm>

#include "cli/command_table.h"
#include "tests/support/catch.h"
#include "tests/unit/cli/support/fake_node.h"
#include "tests/unit/cli/support/run_cli.h"

namespace millrace::cli::test {
namespace {

using kafka::ApiKey;

/// So many nodes and voters that are all well; node 1 leads.
FakeCluster well(int nodes) {
  FakeCluster cluster;
  cluster.quorum.leader_id = NodeId(1);
  cluster.quorum.leader_epoch = LeaderEpoch(3);
  for (int i = 1; i <= nodes; ++i) {
    auto& broker = cluster.brokers.emplace_back();
    broker.node_id = NodeId(i);
    broker.host = "127.0.0.1";
    add_voter(cluster, i, i, 50, i == 1 ? 0 : 10);
  }
  add_topic(cluster, "orders", 2, {1, 2, 3});
  return cluster;
}

/// Runs the test twice: for nodes with a report, and for those of Apache Kafka and 0.4.0.
FakeCluster with_and_without_reports(FakeCluster cluster) {
  if (GENERATE(false, true)) cluster.max_version[ApiKey::kDescribeNodeHealth] = -1;
  return cluster;
}

struct Ran {
  CliResult result;
  std::vector<std::string> requests;
};

Ran run_against(FakeCluster cluster, const std::string& line) {
  const FakeNode node(std::move(cluster));
  auto result = run_cli(split_line("-b " + node.address() + " " + line));
  return {std::move(result), node.requests()};
}

bool contains(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

bool any_starts_with(const std::vector<std::string>& all, const std::string& start) {
  return std::any_of(all.begin(), all.end(),
                     [&](const auto& each) { return each.starts_with(start); });
}

}  // namespace

TEST_CASE("the controller is the quorum's leader, whichever node answers") {
  auto cluster = well(3);
  cluster.quorum.leader_id = NodeId(2);
  REQUIRE(
      contains(run_against(cluster, "cluster info -o json").result.out, "\"controller_id\": 2"));
  cluster.quorum.leader_id = kNoNode;
  const auto lost = run_against(cluster, "cluster info -o json").result;
  REQUIRE(lost.exit_code == 0);
  REQUIRE(contains(lost.out, "\"controller_id\": null"));
  REQUIRE(contains(lost.err, "the controller is not known: the metadata quorum has no leader"));
}

TEST_CASE("a voter leaves when those that stay can lose one more") {
  struct Case {
    int voters;
    int silent;  // voters that stay and are down
    bool leaves;
  };
  for (const auto& [voters, silent, leaves] : std::vector<Case>{{2, 0, false},
                                                                {3, 0, false},
                                                                {4, 0, true},
                                                                {4, 1, false},
                                                                {5, 0, true},
                                                                {5, 1, false},
                                                                {6, 1, true}}) {
    CAPTURE(voters, silent);
    auto cluster = well(voters);
    for (int i = 0; i < silent; ++i) {
      auto& down = cluster.quorum.current_voters[static_cast<std::size_t>(i) + 1];
      down.last_fetch_timestamp = down.last_fetch_timestamp - 60'000;
    }
    const auto ran = run_against(cluster, "quorum remove-voter --node " + std::to_string(voters));
    REQUIRE(ran.result.exit_code == (leaves ? 0 : 1));
    REQUIRE(any_starts_with(ran.requests, "RemoveRaftVoter") == leaves);
    REQUIRE(contains(ran.result.err, "--force") == !leaves);
  }
}

TEST_CASE("the command says whether the majority would go or the margin") {
  auto cluster = well(3);
  const auto margin = run_against(cluster, "quorum remove-voter --node 3").result;
  REQUIRE(contains(margin.err, "could not lose one more"));
  REQUIRE(contains(margin.err, "add another voter first"));
  auto& down = cluster.quorum.current_voters[1];
  down.last_fetch_timestamp = down.last_fetch_timestamp - 60'000;
  const auto majority = run_against(cluster, "quorum remove-voter --node 3").result;
  REQUIRE(contains(majority.err, "no topic, setting or leader could be changed any more"));
  REQUIRE(contains(majority.err, "start node 2 first"));
}

TEST_CASE("a vote that is gone can be taken away again: the first answer may have been lost") {
  REQUIRE(run_against(well(3), "quorum remove-voter --node 3 --force").result.exit_code == 0);
  auto observes = well(3);
  add_observer(observes, 4, 4, 50, 10);
  auto is_down = well(4);
  is_down.quorum.current_voters.pop_back();  // the quorum forgot it, the cluster did not
  for (const auto& cluster : {observes, is_down}) {
    for (const std::string line : {"quorum remove-voter --node 4 -o json",
                                   "quorum remove-voter --node 4 -o json "
                                   "--directory-id AAAAAAAAAAAAAAAAAAAABA"}) {
      const auto ran = run_against(cluster, line);
      REQUIRE(ran.result.exit_code == 0);
      REQUIRE(contains(ran.result.out, "\"result\": \"removed\""));
      REQUIRE(contains(ran.result.err, "node 4 has no vote"));
      REQUIRE_FALSE(any_starts_with(ran.requests, "RemoveRaftVoter"));
    }
  }
  const auto nobody = run_against(well(3), "quorum remove-voter --node 33").result;
  REQUIRE(nobody.exit_code == 1);
  REQUIRE(contains(nobody.err, "there is no node 33"));
}

TEST_CASE("a vote that is given and a lead that is held can be asked for again") {
  const auto added = run_against(well(3), "quorum add-voter --node 2");
  REQUIRE(added.result.exit_code == 0);
  REQUIRE(contains(added.result.err, "node 2 votes already"));
  REQUIRE_FALSE(any_starts_with(added.requests, "AddRaftVoter"));
  const auto led = run_against(well(3), "quorum transfer --to 1 -o json");
  REQUIRE(led.result.exit_code == 0);
  REQUIRE(contains(led.result.out, "\"leader_id\": 1"));
  REQUIRE(contains(led.result.err, "node 1 leads already"));
  REQUIRE_FALSE(any_starts_with(led.requests, "TransferQuorumLeadership"));
}

TEST_CASE("a new voter's directory and addresses go to the cluster") {
  auto cluster = well(3);
  add_observer(cluster, 4, 4, 50, 10);
  const auto ran = run_against(
      cluster, "quorum add-voter --node 4 --endpoint CONTROLLER://[::1]:9093 --endpoint B://b:1");
  REQUIRE(ran.result.exit_code == 0);
  const auto sent = std::find_if(ran.requests.begin(), ran.requests.end(), [](const auto& each) {
    return each.starts_with("AddRaftVoter v1");
  });
  REQUIRE(sent != ran.requests.end());
  REQUIRE(contains(*sent, "voter_directory_id=AAAAAAAAAAAAAAAAAAAABA"));
  REQUIRE(contains(*sent, R"(name="CONTROLLER", host="::1", port=9093)"));
  REQUIRE(contains(*sent, R"(name="B", host="b", port=1)"));
}

TEST_CASE("after a disk was replaced the copy that can be meant is chosen") {
  auto cluster = well(3);
  add_observer(cluster, 4, 4, 50, 60'000);  // the old disk
  add_observer(cluster, 4, 44, 50, 10);
  const auto added = run_against(cluster, "quorum add-voter --node 4 -o json").result;
  REQUIRE(added.exit_code == 0);
  REQUIRE(contains(added.out, "AAAAAAAAAAAAAAAAAAAALA"));
  add_observer(cluster, 3, 33, 50, 10);  // no vote yet
  const auto removed = run_against(cluster, "quorum remove-voter --node 3 --force -o json").result;
  REQUIRE(removed.exit_code == 0);
  REQUIRE(contains(removed.out, "AAAAAAAAAAAAAAAAAAAAAw"));
  add_observer(cluster, 4, 45, 50, 10);
  const auto unclear = run_against(cluster, "quorum add-voter --node 4").result;
  REQUIRE(unclear.exit_code == 1);
  REQUIRE(contains(unclear.err, "node 4 has 3 copies of the metadata log"));
}

TEST_CASE("addresses of a new voter that are none") {
  for (const std::string text : {"x", "://h:1", "C://h", "C://:1", "C://h:", "C://h:0", "C://h:x",
                                 "C://h:65536", "C://[]:1", "h:1"}) {
    CAPTURE(text);
    const auto ran = run_against(well(3), "quorum add-voter --node 4 --endpoint " + text);
    REQUIRE(ran.result.exit_code == 2);
    REQUIRE(contains(ran.result.err, "NAME://HOST:PORT"));
    REQUIRE(ran.requests.empty());
  }
}

TEST_CASE("clusters before Kafka 3.9 do not tell directories") {
  auto cluster = well(3);
  cluster.max_version[ApiKey::kDescribeQuorum] = 1;
  const auto described = run_against(cluster, "quorum describe -o tsv");
  REQUIRE(described.result.exit_code == 0);
  REQUIRE(described.result.out.starts_with("1\tleader\t50\t0\t-\t"));
  const auto ran = run_against(cluster, "quorum remove-voter --node 3 --force");
  REQUIRE(ran.result.exit_code == 1);
  REQUIRE(contains(ran.result.err, "--directory-id"));
}

TEST_CASE("a leader that is losing its vote still leads") {
  auto cluster = well(3);
  auto& voters = cluster.quorum.current_voters;
  cluster.quorum.observers.push_back(voters.front());
  voters.erase(voters.begin());
  const auto ran = run_against(cluster, "quorum describe -o tsv");
  REQUIRE(ran.result.out.starts_with("2\tvoter\t50\t0\t10\t10\t"));
  REQUIRE(contains(ran.result.out, "\n1\tleader\t50\t0\t-\t0\t"));
}

TEST_CASE("without a leader the quorum cannot be described, and that is said") {
  auto cluster = well(3);
  cluster.quorum.leader_id = kNoNode;
  for (const std::string line : {"quorum describe", "quorum add-voter --node 1"}) {
    const auto ran = run_against(cluster, line);
    REQUIRE(ran.result.exit_code == 1);
    REQUIRE(contains(ran.result.err, "the metadata quorum has no leader"));
  }
  const auto listed = run_against(cluster, "node list -o tsv");
  REQUIRE(listed.result.exit_code == 0);
  REQUIRE(contains(listed.result.err, "roles are not known"));
  const auto health = run_against(cluster, "cluster health -o name");
  REQUIRE(health.result.exit_code == 1);
  REQUIRE(health.result.out == "quorum\n");
}

TEST_CASE("an answer that does not describe the quorum") {
  auto cluster = well(3);
  cluster.silent.insert(ApiKey::kDescribeQuorum);
  REQUIRE(run_against(cluster, "--timeout 100ms quorum describe").result.exit_code == 4);
  cluster.silent.clear();
  cluster.max_version[ApiKey::kDescribeQuorum] = -1;
  const auto ran = run_against(cluster, "quorum describe");
  REQUIRE(ran.result.exit_code == 1);
  REQUIRE(contains(ran.result.err, "has no DescribeQuorum request"));
}

TEST_CASE("Apache Kafka cannot hand the lead over") {
  auto cluster = well(3);
  cluster.max_version[ApiKey::kTransferQuorumLeadership] = -1;
  const auto ran = run_against(cluster, "quorum transfer --to 2");
  REQUIRE(ran.result.exit_code == 1);
  REQUIRE(contains(ran.result.err, "Apache Kafka has none"));
}

TEST_CASE("a voter that was asked to lead and does not") {
  auto cluster = well(3);
  cluster.keeps_leader = true;
  const auto ran = run_against(cluster, "--timeout 150ms quorum transfer --to 2");
  REQUIRE(ran.result.exit_code == 4);
  REQUIRE(contains(ran.result.err, "node 2 was asked to lead, but node 1 leads"));
}

TEST_CASE("a quorum without a leader is described by what the node knows of it") {
  const std::string generic = "the metadata quorum has no leader at the moment";
  const std::string known = "no node leads the metadata quorum: node 2 does not reach 1, 3";
  for (const auto& [said, shown] :
       {std::pair(std::string(), generic),
        {known, known},
        {"For requests intended only for the leader, this error indicates that the broker is not "
         "the current leader.",
         generic}}) {
    auto cluster = well(3);
    cluster.quorum.leader_id = kNoNode;
    cluster.quorum.error_message = said;
    const auto ran = run_against(cluster, "quorum describe");
    REQUIRE(ran.result.exit_code == 1);
    INFO(ran.result.err);
    REQUIRE(contains(ran.result.err, shown));
    REQUIRE_FALSE(contains(ran.result.err, "For requests"));
  }
}

TEST_CASE("controllers that are no brokers are nodes, too") {
  auto cluster = well(3);
  add_voter(cluster, 100, 100, 50, 10);
  const auto ran = run_against(cluster, "node list -o tsv");
  REQUIRE(ran.result.exit_code == 0);
  INFO(ran.result.out);
  REQUIRE(contains(ran.result.out, "\n100\t-\t-\t-\t-\tvoter\t0\t0\t0\t10\t"));
}

TEST_CASE("a healthy cluster, and one of Kafka before 4.0") {
  const auto ran = run_against(well(3), "cluster health");
  REQUIRE(ran.result.exit_code == 0);
  REQUIRE(ran.result.out.empty());
  REQUIRE(contains(ran.result.err, "the cluster is healthy"));
  auto old = well(3);
  old.max_version[ApiKey::kDescribeCluster] = 1;
  old.max_version[ApiKey::kDescribeQuorum] = 0;
  const auto unknown = run_against(old, "cluster health -o json");
  REQUIRE(unknown.result.exit_code == 0);
  REQUIRE(contains(unknown.result.out, "\"healthy\": true"));
  REQUIRE(contains(unknown.result.err, "does not report which brokers are fenced"));
  REQUIRE(contains(unknown.result.err, "does not report when voters last fetched"));
}

TEST_CASE("a full disk makes a cluster unhealthy") {
  auto cluster = with_and_without_reports(well(1));
  cluster.topics.clear();
  REQUIRE(run_against(cluster, "cluster health").result.exit_code == 0);
  cluster.is_disk_full = true;
  const auto full = run_against(cluster, "cluster health -o json").result;
  REQUIRE(full.exit_code == 1);
  REQUIRE(contains(full.out, "disk_full"));
}

TEST_CASE("a certificate that expires soon is a warning, and one that expired forbids a stop") {
  auto cluster = with_and_without_reports(well(3));
  cluster.certificate_problem = "its certificate expires";
  cluster.certificate_state = 1;
  const auto soon = run_against(cluster, "cluster health -o json").result;
  REQUIRE(soon.exit_code == 0);
  REQUIRE(contains(soon.out, "\"message\": \"node 2: its certificate expires\""));
  REQUIRE(
      contains(soon.err, "node 1: its certificate expires (2 more of this kind: node 2, node 3)"));
  REQUIRE(run_against(cluster, "node can-stop 1").result.exit_code == 0);
  cluster.certificate_state = 3;
  const auto expired = run_against(cluster, "cluster health -o json").result;
  REQUIRE(expired.exit_code == 1);
  REQUIRE(contains(expired.out, "\"kind\": \"certificate\""));
  const auto stop = run_against(cluster, "node can-stop 1 -o json").result;
  REQUIRE(stop.exit_code == 1);
  REQUIRE(contains(stop.out, "\"kind\": \"certificate\""));
}

TEST_CASE("without a leader of the quorum no rack can be lost") {
  auto cluster = well(3);
  for (int i = 0; i < 3; ++i)
    cluster.brokers[static_cast<std::size_t>(i)].rack = "az-" + std::to_string(i);
  REQUIRE(contains(run_against(cluster, "cluster health").result.err, "rack az-0 can be lost now"));
  cluster.quorum.leader_id = kNoNode;
  const auto health = run_against(cluster, "cluster health -o json").result;
  REQUIRE_FALSE(contains(health.out, "\"can_be_lost\": true"));
  REQUIRE(contains(health.err, "rack az-0 cannot be lost now: the quorum has no leader already"));
}

TEST_CASE("a partition that has its leader, and a log that the leader cannot use") {
  auto cluster = with_and_without_reports(well(3));
  add_topic(cluster, "sound", 2, {1});
  add_topic(cluster, "broken", 2, {1});
  cluster.offline = {"broken"};
  const auto ran = run_against(cluster, "cluster health -o name");
  REQUIRE(ran.result.exit_code == 1);
  REQUIRE(ran.result.out == "topic broken\n");
}

TEST_CASE("a leader whose report cannot be read is not taken for healthy") {
  auto cluster = well(3);
  cluster.raw_report = "\xff";
  const auto ran = run_against(cluster, "cluster health").result;
  REQUIRE(ran.exit_code == 1);
  REQUIRE(contains(ran.out, "its report cannot be parsed"));
}

TEST_CASE("waiting for health ends with it, and with the time") {
  const auto ran = run_against(well(3), "cluster health --wait 1h");
  REQUIRE(ran.result.exit_code == 0);
  auto sick = well(3);
  sick.fenced = {NodeId(3)};
  const auto late = run_against(sick, "cluster health --wait 400ms -o name");
  REQUIRE(late.result.exit_code == 1);
  REQUIRE(late.result.out == "node 3\n");
  const auto nobody = run_cli(
      split_line("-b 127.0.0.1:" + std::to_string(closed_port()) + " cluster health --wait 1ms"));
  REQUIRE(nobody.exit_code == 3);
}

TEST_CASE("waiting for health looks again, and tells a person why it waits") {
  auto cluster = well(3);
  cluster.recovers_after = 1;
  cluster.fenced = {NodeId(3)};
  const FakeNode node(std::move(cluster));
  const auto result = run_cli(split_line("-b " + node.address() + " cluster health --wait 1h"),
                              {.interactive = true});
  REQUIRE(result.exit_code == 0);
  REQUIRE(contains(result.err, "waiting: 1 reason, first: node 3 is registered and fenced"));
}

}  // namespace millrace::cli::test
