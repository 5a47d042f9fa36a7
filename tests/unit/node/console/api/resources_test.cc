#include "node/console/api/resources.h"

#include "node/console/api/json_response.h"
#include "node/console/replica_survey.h"
#include "tests/support/catch.h"
#include "tests/unit/controller/ops/three_brokers.h"
#include "tests/unit/node/console/sample_report.h"

namespace millrace::node {
namespace {

/// Three nodes with the topic "t". Only node 2, which leads t-1, has a report.
struct ResourceFixture {
  Json get(Result<Json> (*render)(const ApiCall&), const HttpQuery& query = {}) {
    index.update(view.image);
    return render({query, viewer, view, index, reports, history, health, {}, TimestampMs(100'000)})
        .value();
  }

  ClusterView view{
      controller::ThreeBrokers::image(3), NodeId(2), {NodeId(1), NodeId(2), NodeId(3)}};
  CollectedReports reports{{NodeId(1), {nullptr, "it does not respond", true}},
                           {NodeId(2), {std::make_shared<const NodeReport>(sample_report())}},
                           {NodeId(3), {nullptr, "it is starting"}}};
  Viewer viewer{"User:ann", "10.0.0.1"};
  ClusterHistory history;
  HealthMonitor health;
  TopicIndex index;
};

std::set<std::string> reason_kinds(const Json& cluster) {
  std::set<std::string> kinds;
  for (const Json& reason : cluster["reasons"]) kinds.insert(reason["kind"].get<std::string>());
  return kinds;
}

TEST_CASE("console API: the health has what the nodes report, and follows changes at once") {
  ResourceFixture f;
  REQUIRE(reason_kinds(f.get(render_cluster)) ==
          std::set<std::string>{"a_fault", "certificate", "damaged_waiting", "disk_full",
                                "disk_slow", "late_transaction", "link_broken", "log_offline",
                                "metadata_differs", "node_unreachable"});
  for (auto& [node, collected] : f.reports) collected = {std::make_shared<const NodeReport>()};
  REQUIRE(f.get(render_cluster)["healthy"] == true);
  f.reports[NodeId(3)] = {nullptr, "it runs an older release"};
  REQUIRE(f.get(render_cluster)["healthy"].is_null());
  f.reports[NodeId(3)] = {
      std::make_shared<const NodeReport>(NodeReport{.summary = {.has_survey = false}})};
  REQUIRE(f.get(render_cluster)["healthy"].is_null());
  NodeReport of_leader;
  of_leader.summary.voters = {{NodeId(1), 5, 0}, {NodeId(2), 5, 0}, {NodeId(3), 5, 11'000}};
  f.reports[NodeId(2)] = {std::make_shared<const NodeReport>(of_leader)};
  REQUIRE(reason_kinds(f.get(render_cluster)) == std::set<std::string>{"voter_missing"});
}

TEST_CASE("console API: no zone is called safe to lose while a node in another one is silent") {
  ResourceFixture f;
  const Json racks = f.get(render_cluster)["racks"];
  REQUIRE(racks.at(0)["can_be_lost"] == true);
  REQUIRE(racks.at(1)["can_be_lost"].is_null());
}

TEST_CASE("console API: without a quorum, the first reason says that writes fail") {
  ResourceFixture f;
  f.view.quorum_leader = kNoNode;
  REQUIRE(f.get(render_cluster)["reasons"][0]["message"].get<std::string>().starts_with(
      "writes with acks=all are failing in 3 partitions"));
}

TEST_CASE("console API: the faults of a survey and the listed reasons are bounded") {
  ReplicaSurvey survey;
  for (int i = 0; i < 2; ++i)
    survey.merge({sample_report().topics,
                  std::vector(kFaultyReplicasMax, sample_report().replicas.front())});
  REQUIRE(survey.faulty.size() == kFaultyReplicasMax);
  ResourceFixture f;
  NodeReport report{.topics = survey.topics};
  report.summary.condition.findings.assign(101, {"a_fault", "one of many", false});
  f.reports[NodeId(2)] = {std::make_shared<const NodeReport>(std::move(report))};
  REQUIRE(f.get(render_cluster)["reasons"].size() == 100);
  const Json topic = f.get(render_topics)["items"][0];
  REQUIRE(topic["disk_bytes"] == 2);
  REQUIRE(topic["size_bytes"].is_null());  // more leaders have reported than there are partitions
}

TEST_CASE("console API: Describe on the cluster shows faults, but not the names of hidden topics") {
  ResourceFixture f;
  const controller::AclRules no_acls(std::make_shared<const controller::Acls>(), {});
  f.viewer.rules = &no_acls;
  const Json cluster = f.get(render_cluster);
  REQUIRE(reason_kinds(cluster).contains("late_transaction"));
  for (const char* name : {"t-1", "of t ", "topic t\""})
    REQUIRE(cluster.dump().find(name) == std::string::npos);
  for (const auto render : {render_topics, render_groups, render_late_transactions})
    REQUIRE(f.get(render)["total"] == 0);
}

TEST_CASE("console API: what no node has reported is null, and names need not be UTF-8") {
  ResourceFixture f;
  const Json partitions = f.get(render_partitions, {{"topic", "t"}, {"sort", "size_bytes"}});
  REQUIRE(partitions["items"][0]["replicas"][0]["offline"].is_null());
  REQUIRE(partitions["items"][1]["replicas"][0]["corruption"] == "x.log");
  REQUIRE(json_response(f.get(render_groups)).body.find("\"g\xef\xbf\xbd\"") != std::string::npos);
  f.reports[NodeId(2)] = {};
  const Json topic = f.get(render_topics)["items"][0];
  REQUIRE((topic["size_bytes"].is_null() && topic["complete"] == false));
}

TEST_CASE("console API: a group that two nodes report is listed once, as the timely node has it") {
  ResourceFixture f;
  const TopicId topic = f.view.image->topic("t")->id;
  const auto report = [&](std::int64_t lag) {
    return std::make_shared<const NodeReport>(
        NodeReport{.groups = {{"g", "Stable", 1, {{topic, true, lag}, {TopicId(), true, 100}}}}});
  };
  f.reports = {{NodeId(1), {report(1), "it responds late"}}, {NodeId(2), {report(2)}}};
  const Json groups = f.get(render_groups);
  REQUIRE((groups["total"] == 1 && groups["items"][0]["lag"] == 102));
  REQUIRE(f.get(render_groups, {{"topic", "t"}})["items"][0]["lag"] == 2);
}

TEST_CASE("console API: the history ends where all live nodes have points, and has gaps as null") {
  ResourceFixture f;
  const auto add = [&](int node, std::int64_t seconds) {
    f.history[NodeId(node)].add(
        {.start = TimestampMs(1'000 * seconds), .seconds = 5, .bytes_in = 50});
  };
  add(3, 40);  // which was lost since
  for (const std::int64_t seconds : {40, 60, 70, 80}) {
    add(1, seconds);
    add(2, seconds);
  }
  add(1, 90);
  const Json history = f.get(render_history);
  REQUIRE(history["start"] == 40'000);
  REQUIRE(history["bytes_in"].dump() == "[30,null,20,20,20]");
}

TEST_CASE("console API: lists are searched, sorted with unknown values last, and paged") {
  const std::vector<std::pair<std::string, Cell>> rows{{"Orders", Cell(std::int64_t{5})},
                                                       {"idle", {}},
                                                       {"ORDERS-old", Cell(std::int64_t{9})},
                                                       {"audit", Cell(std::int64_t{5})}};
  const List list{rows.size(),
                  {{"name", [&](auto row) { return Cell(rows[row].first); }, true},
                   {"size", [&](auto row) { return rows[row].second; }}}};
  for (const auto& [query, expected] : std::vector<std::pair<HttpQuery, std::string>>{
           {{{"sort", "size"}}, "Orders audit ORDERS-old idle "},
           {{{"sort", "size"}, {"order", "desc"}}, "ORDERS-old Orders audit idle "},
           {{{"search", "orders"}}, "ORDERS-old Orders "},
           {{{"offset", "2"}, {"limit", "1"}}, "audit "},
           {{{"offset", "9"}}, ""}}) {
    const Json page = page_of(list, query).value();
    std::string names;
    for (const Json& item : page["items"]) names += item["name"].get<std::string>() + " ";
    REQUIRE(names == expected);
  }
  for (const HttpQuery& query :
       std::vector<HttpQuery>{{{"offset", "-1"}}, {{"limit", "x"}}, {{"order", "up"}}})
    REQUIRE_ERROR(page_of(list, query), ErrorCode::kInvalidArgument);
}

}  // namespace
}  // namespace millrace::node
