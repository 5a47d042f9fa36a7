#include "health/reasons.h"

#include "tests/support/catch.h"

namespace millrace::health {
namespace {

QuorumReplica voter(int node, std::optional<std::int64_t> fetch_ms_ago) {
  QuorumReplica replica;
  replica.node = NodeId(node);
  replica.role = "voter";
  replica.last_fetch_ms_ago = fetch_ms_ago;
  return replica;
}

/// A topic with one partition for each pair of leader and replicas in sync, out of three.
TopicState topic(const std::string& name, const std::vector<std::pair<int, int>>& partitions,
                 std::optional<int> min_isr = std::nullopt) {
  TopicState topic;
  topic.name = name;
  topic.min_insync_replicas = min_isr;
  for (const auto& [leader, in_sync] : partitions) {
    auto& partition = topic.partitions.emplace_back();
    partition.index = PartitionIndex(static_cast<int>(topic.partitions.size()) - 1);
    partition.leader = NodeId(leader);
    for (int replica = 1; replica <= 3; ++replica) partition.replicas.emplace_back(replica);
    for (int replica = 1; replica <= in_sync; ++replica) partition.isr.emplace_back(replica);
  }
  return topic;
}

std::vector<std::string> subjects(const HealthReasons& reasons, const std::string& kind) {
  std::vector<std::string> subjects;
  for (const auto& reason : reasons) {
    REQUIRE(reason.kind == kind);
    REQUIRE_FALSE(reason.message.empty());
    subjects.push_back(reason.subject);
  }
  return subjects;
}

using Subjects = std::vector<std::string>;

}  // namespace

TEST_CASE("health: a voter is missing after 10 s, or if it never responded") {
  QuorumState quorum;
  quorum.leader = NodeId(1);
  quorum.voters = {voter(1, std::nullopt), voter(2, kVoterSilentMs), voter(3, kVoterSilentMs + 1),
                   voter(4, std::nullopt)};
  quorum.voters[0].role = "leader";
  REQUIRE(subjects(missing_voters(quorum), "voter_missing") == Subjects{"node 3", "node 4"});
  quorum.has_fetch_times = false;
  REQUIRE(missing_voters(quorum).empty());
}

TEST_CASE("health: one node without the authorizer that the others have is a reason") {
  NodeCondition guarded;
  guarded.has_authorizer = true;
  REQUIRE(missing_authorizers({}).empty());
  REQUIRE(missing_authorizers({{NodeId(1), {}}, {NodeId(2), {}}}).empty());
  REQUIRE(missing_authorizers({{NodeId(1), guarded}, {NodeId(2), guarded}}).empty());
  const auto reasons =
      missing_authorizers({{NodeId(1), guarded}, {NodeId(2), {}}, {NodeId(3), guarded}});
  REQUIRE(subjects(reasons, "no_authorizer") == Subjects{"node 2"});
  REQUIRE(reasons[0].message.find("as on node 1") != std::string::npos);
}

TEST_CASE("health: a full disk is a reason, with its node") {
  REQUIRE(full_disks({}).empty());
  NodeCondition full;
  full.is_disk_full = true;
  REQUIRE(subjects(full_disks({{NodeId(1), {}}, {NodeId(2), full}, {NodeId(3), full}}),
                   "disk_full") == Subjects{"node 2", "node 3"});
}

TEST_CASE("health: a certificate with which a node could not start again is a reason") {
  std::map<NodeId, NodeCondition> nodes;
  for (int i = 0; i <= 3; ++i)
    nodes[NodeId(i)] = {false, static_cast<CertificateCondition>(i),
                        i == 0 ? "" : "make a new one"};
  REQUIRE(subjects(expiring_certificates(nodes), "certificate") == Subjects{"node 1"});
  const auto bad = bad_certificates(nodes);
  REQUIRE(subjects(bad, "certificate") == Subjects{"node 2", "node 3"});
  REQUIRE(bad[0].message == "node 2: make a new one");
}

TEST_CASE("health: fewer than three voters, where more nodes could vote") {
  struct Case {
    int voters;
    int nodes;
    bool is_reason;
    int first_voter = 1;  // others than the brokers vote
  };
  for (const auto& [voters, count, is_reason, first] : std::vector<Case>{{1, 1, false},
                                                                         {1, 2, false},
                                                                         {2, 2, false},
                                                                         {1, 3, true},
                                                                         {2, 3, true},
                                                                         {2, 5, true},
                                                                         {3, 5, false},
                                                                         {4, 5, false},
                                                                         {1, 3, false, 100}}) {
    CAPTURE(voters, count, first);
    QuorumState quorum;
    for (int i = 0; i < voters; ++i) quorum.voters.push_back(voter(first + i, 0));
    std::vector<BrokerState> nodes(static_cast<std::size_t>(count));
    for (int i = 0; i < count; ++i) nodes[static_cast<std::size_t>(i)].id = NodeId(i + 1);
    REQUIRE(subjects(few_voters(quorum, nodes), "few_voters") ==
            (is_reason ? Subjects{"quorum"} : Subjects{}));
  }
}

TEST_CASE("health: a rack with a majority of voters is a reason only if avoidable") {
  struct Case {
    std::vector<std::string> racks;  // of nodes 1, 2, ...
    int voters;                      // the first N nodes are voters
    const char* rack;                // that decides; empty: none
  };
  for (const auto& [racks, voters, rack] : std::vector<Case>{{{"a", "b", "c"}, 3, ""},
                                                             {{"a", "a", "b"}, 3, ""},
                                                             {{"a", "a", "a"}, 3, ""},
                                                             {{"a", "a", "b", "c"}, 3, "a"},
                                                             {{"a", "", "", "b", "c"}, 3, ""},
                                                             {{"", "", ""}, 3, ""},
                                                             {{"a", "a", "b"}, 2, ""},
                                                             {{"a", "b"}, 1, ""},
                                                             {{"a", "b", "b", "b"}, 4, "b"},
                                                             {{"a", "b", "c", "c", "c"}, 5, "c"}}) {
    QuorumState quorum;
    std::vector<BrokerState> nodes;
    for (std::size_t i = 0; i < racks.size(); ++i) {
      const int id = static_cast<int>(i) + 1;
      if (id <= voters) quorum.voters.push_back(voter(id, 0));
      auto& node = nodes.emplace_back();
      node.id = NodeId(id);
      if (!racks[i].empty()) node.rack = racks[i];
    }
    const auto reasons = rack_with_voter_majority(quorum, nodes);
    REQUIRE(subjects(reasons, "rack_decides") ==
            (*rack == '\0' ? Subjects{} : Subjects{std::string("rack ") + rack}));
  }
}

TEST_CASE("health: fenced brokers, if the cluster reports them") {
  std::vector<BrokerState> nodes(3);
  for (int i = 0; i < 3; ++i) nodes[static_cast<std::size_t>(i)].id = NodeId(i);
  nodes[1].is_fenced = true;
  REQUIRE(subjects(fenced_brokers(nodes), "broker_fenced") == Subjects{"node 1"});
}

TEST_CASE("health: partitions without a leader, one reason a topic") {
  const std::vector<TopicState> topics{topic("a", {{1, 3}, {-1, 1}, {-1, 1}}), topic("b", {{1, 3}}),
                                       topic("c", {{-1, 1}})};
  const auto reasons = leaderless_topics(topics);
  REQUIRE(subjects(reasons, "no_leader") == Subjects{"topic a", "topic c"});
  REQUIRE(reasons[0].message.starts_with("partitions 1, 2 of a have no leader"));
  REQUIRE(reasons[1].message.starts_with("partition 0 of c has no leader"));
  std::vector<std::pair<int, int>> many(8, {-1, 1});
  REQUIRE(leaderless_topics({topic("m", many)})[0].message.starts_with(
      "partitions 0, 1, 2, 3, 4 and 3 more of m have no leader"));
}

TEST_CASE("health: logs that their leaders cannot use, one reason a topic and leader") {
  const auto log = [](const char* topic, int partition, int leader) {
    return OfflineLog{topic, PartitionIndex(partition), NodeId(leader)};
  };
  const auto reasons = offline_topics({log("a", 0, 1), log("a", 2, 1), log("a", 1, 3)});
  REQUIRE(subjects(reasons, "log_offline") == Subjects{"topic a", "topic a"});
  REQUIRE(reasons[0].message.starts_with("partitions 0, 2 of a cannot be written"));
  REQUIRE(reasons[1].message.find("node 3 cannot use the log") != std::string::npos);
}

TEST_CASE("health: a margin is a replica in sync more than min.insync.replicas") {
  struct Case {
    int min_isr;
    int in_sync;
    bool has_margin;
  };
  for (const auto& [min_isr, in_sync, has_margin] : std::vector<Case>{
           {1, 1, false}, {1, 2, true}, {2, 2, false}, {2, 3, true}, {3, 2, true}, {3, 3, true}}) {
    CAPTURE(min_isr, in_sync);
    const auto reasons = topics_without_margin({topic("t", {{1, in_sync}}, min_isr)});
    REQUIRE(reasons.empty() == has_margin);
    if (!has_margin) REQUIRE(subjects(reasons, "no_margin") == Subjects{"topic t"});
  }
}

TEST_CASE("health: no margin without a leader or without known settings is not reported twice") {
  REQUIRE(topics_without_margin({topic("t", {{1, 2}})}).empty());
  REQUIRE(topics_without_margin({topic("t", {{-1, 2}}, 2)}).empty());
  REQUIRE(topics_without_margin({topic("t", {{1, 2}}, 2)}).size() == 1);
}

TEST_CASE("health: a partition with replicas out of sync is reported once, with its worst fault") {
  struct Case {
    int min_isr;
    int in_sync;
    std::string kind;
  };
  for (const auto& [min_isr, in_sync, kind] : std::vector<Case>{{1, 3, ""},
                                                                {1, 2, "under_replicated"},
                                                                {1, 1, "no_margin"},
                                                                {2, 2, "no_margin"},
                                                                {2, 1, "writes_refused"},
                                                                {3, 2, "writes_refused"},
                                                                {3, 3, ""}}) {
    CAPTURE(min_isr, in_sync);
    const std::vector<TopicState> topics{topic("t", {{1, in_sync}, {-1, 1}}, min_isr)};
    auto reasons = topics_refusing_writes(topics);
    for (const auto& more : {topics_without_margin(topics), under_replicated_topics(topics)})
      reasons.insert(reasons.end(), more.begin(), more.end());
    REQUIRE(subjects(reasons, kind) == (kind.empty() ? Subjects{} : Subjects{"topic t"}));
  }
}

TEST_CASE("a damaged replica is reported with what its repair waits for") {
  const auto replica = [](int node, bool waits, std::size_t replicas, std::size_t in_sync) {
    return ReplicaDamage{"orders", PartitionIndex(0), NodeId(node), "f at byte 7",
                         waits,    replicas,          in_sync};
  };
  const auto says = [](const std::vector<ReplicaDamage>& damage, const char* kind,
                       const char* part) {
    const HealthReason reason = damaged_replicas(damage).at(0);
    INFO(reason.message);
    REQUIRE(reason.kind == kind);
    REQUIRE(reason.message.find(part) != std::string::npos);
  };
  says({replica(1, false, 3, 3)}, "damaged", "copied again from");
  says({replica(1, true, 1, 1)}, "damaged_waiting", "no other replica:");
  says({replica(1, true, 2, 1)}, "damaged_waiting", "no other replica is in sync");
  says({replica(1, true, 2, 2)}, "damaged_waiting", "min.insync.replicas");
  says({replica(1, true, 2, 2), replica(2, true, 2, 2)}, "damaged_waiting", "every in-sync");
}

}  // namespace millrace::health
