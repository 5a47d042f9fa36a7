#include "broker/mirror/topic_sync.h"

#include <absl/strings/str_join.h>

#include "proto/kafka/messages/delete_topics.h"
#include "tests/unit/broker/acl_node.h"
#include "tests/unit/broker/mirror/mirror_fixture.h"

namespace millrace::broker {
namespace {

constexpr auto kTopicSyncRound = kTopicSyncInterval + std::chrono::seconds(1);

TEST_CASE("mirror: topics, partitions and settings follow the source") {
  MirrorFixture f;
  for (const char* name : {"test", "__consumer_offsets", "__canary"}) f.source.create_topic(name);
  f.source.topics["t"].configs = {{"retention.ms", "5000"}, {"min.insync.replicas", "3"}};
  f.request.topic_patterns = {".*"};
  f.request.excluded_topic_patterns = {"test"};
  f.create();
  REQUIRE(f.status().topics.size() == 1);
  REQUIRE(f.broker.topic("t").configs == SettingMap{{"retention.ms", "5000"}});

  f.source.topics["t"].configs["retention.ms"] = "6000";
  f.source.topics["t"].partitions.emplace_back().append({3});
  f.source.create_topic("u", 2);
  f.pass(kTopicSyncRound);
  REQUIRE(f.broker.topic("t").configs == SettingMap{{"retention.ms", "6000"}});
  // The response lists partitions in the order of their shards.
  REQUIRE(std::ranges::any_of(f.topic().partitions,
                              [](const auto& each) { return each.copied_end == Offset(3); }));
  REQUIRE(f.broker.topic("u").partitions.size() == 2);

  f.promote();
  f.source.topics["t"].configs["retention.ms"] = "7000";
  f.pass(kTopicSyncRound);
  REQUIRE(f.broker.topic("t").configs == SettingMap{{"retention.ms", "6000"}});
  REQUIRE(f.status().problems.empty());
}

TEST_CASE("mirror: a topic that cannot be copied is named, and the others are copied") {
  MirrorFixture f;
  f.source.create_topic("orders");
  f.source.create_topic("unreadable").is_readable = false;
  f.source.create_topic("unknown-settings").shows_configs = false;
  f.request.topic_patterns = {".*"};
  const RequestId sent = f.broker.send(f.broker.connect(), 0, f.request);  // a check of the source
  f.pass();
  const auto checked = f.broker.response_to<kafka::AlterMirrorResponse>(sent, 0);
  REQUIRE(checked.source_cluster_id == f.source.cluster_id);
  REQUIRE(checked.topics == std::vector<std::string>{"t"});
  f.create();
  REQUIRE(f.status().topics.size() == 1);
  REQUIRE(!f.broker.topic("orders").mirrored);
  for (const auto& problems : {checked.problems, f.status().problems}) {
    REQUIRE(problems.size() == 3);
    REQUIRE(has_text(problems[0], "allow it Read"));
    REQUIRE(has_text(problems[1], "allow it DescribeConfigs"));
    REQUIRE(has_text(problems[2], "'orders': a topic of that name exists here"));
  }
}

TEST_CASE("mirror: the check of a source names the mirror that already copies a topic") {
  MirrorFixture f;
  f.create();
  f.request.name = "second";
  f.request.action = kafka::AlterMirrorRequest().action;  // a check of the source
  const RequestId sent = f.broker.send(f.broker.connect(), 0, f.request);
  f.pass();
  REQUIRE(has_text(f.broker.response_to<kafka::AlterMirrorResponse>(sent, 0).problems.at(0),
                   "topic 't': mirror 'old' copies a topic of that name"));
}

TEST_CASE("mirror: the check of a source rejects ACLs that nothing here would enforce") {
  MirrorFixture f;
  f.request.copies_acls = true;
  const RequestId sent = f.broker.send(f.broker.connect(), 0, f.request);
  f.pass();
  REQUIRE(has_text(f.broker.response_to<kafka::AlterMirrorResponse>(sent, 0).problems.at(0),
                   "this cluster has no authorizer"));
}

TEST_CASE("mirror: the status says that the source may hide groups") {
  MirrorFixture f;
  f.source.may_describe_cluster = false;
  f.request.group_patterns = {".*"};
  f.create();
  REQUIRE(has_text(f.status().problems.at(0), "groups: the source may hide some"));
}

TEST_CASE("mirror: a topic that is deleted here is copied again, unless it was promoted") {
  MirrorFixture f;
  f.at_source().append();
  f.create();
  f.source.create_topic("t");
  f.at_source().append({4});
  f.pass(2 * kCopyRetryMax);
  REQUIRE(f.topic().state == "failed");
  kafka::DeleteTopicsRequest deletion;
  deletion.topic_names = {"t"};
  deletion.timeout_ms = 1'000;
  f.broker.ask<kafka::DeleteTopicsResponse>(5, deletion);
  f.pass();
  f.require_equal();

  f.promote();
  f.broker.ask<kafka::DeleteTopicsResponse>(5, deletion);
  f.pass(kTopicSyncRound);
  REQUIRE(f.status().topics.empty());
  REQUIRE(f.status().excluded_topic_patterns == std::vector<std::string>{"t"});
}

TEST_CASE("mirror: a mirror removes only the ACLs that it has created") {
  MirrorFixture f;
  const controller::Acl own{
      controller::ResourceType::kTopic, controller::PatternType::kLiteral, "t", "User:own", "*",
      controller::Operation::kRead,     controller::Permission::kAllow};
  f.broker.commit({controller::AclRecord{own}});
  f.source.acls = {{2, "t", 3, {{"User:own", "*", 3, 3}, {"User:copied", "*", 3, 3}}},
                   {4, "kafka-cluster", 3, {{"User:admin", "*", 2, 3}}}};
  f.request.copies_acls = true;
  f.create();
  REQUIRE(f.status().copied_acls == 1);
  REQUIRE(f.broker.image().acls()->size() == 2);
  f.run(MirrorAction::kPauseAcls);
  f.source.acls.clear();
  f.pass(kTopicSyncRound);
  REQUIRE(f.broker.image().acls()->size() == 2);
  f.run(MirrorAction::kResumeAcls);
  REQUIRE(f.broker.image().acls()->size() == 1);
  REQUIRE(f.broker.image().acls()->contains(own));
}

TEST_CASE("mirror: the copied ACLs are listed on request, for a client that may describe ACLs") {
  using Response = kafka::DescribeMirrorsResponse;
  const controller::MirrorRecord record{
      "m",
      controller::Mirror{.source_cluster_id = "source",
                         .spec = {{"x"}},
                         .is_paused = true,
                         .copied_acls = {allow_ann(Operation::kWrite, ResourceType::kTopic, "x")}}};
  const auto mirrors = [](BrokerHarness& broker, bool include_acls) {
    broker.settle();
    return broker.ask<Response>(0, kafka::DescribeMirrorsRequest{"m", include_acls}).mirrors;
  };
  AclNode node;
  node.broker.commit({record});
  node.become("User:ann");
  REQUIRE(mirrors(node.broker, true).empty());
  node.add(allow_ann(Operation::kDescribe, ResourceType::kCluster, "kafka-cluster"));
  REQUIRE(mirrors(node.broker, false).at(0).acls.empty());
  REQUIRE(mirrors(node.broker, true).at(0).acls ==
          std::vector<Response::MirroredAcl>{{2, "x", 3, "User:ann", "*", 4, 3}});

  MirrorFixture without_authorizer;  // where DescribeAcls fails too
  without_authorizer.broker.commit({record});
  REQUIRE(mirrors(without_authorizer.broker, true).at(0).acls.empty());
}

TEST_CASE("mirror: a setting that is not accepted here is reported, and stops nothing") {
  MirrorFixture f;
  f.source.topics["t"].configs = {{"vendor.option", "1"},
                                  {"segment.bytes", "1"},
                                  {"preallocate", "false"},
                                  {"index.interval.bytes", "100"},
                                  {"remote.storage.enable", "true"}};
  f.create();
  REQUIRE(f.broker.topic("t").configs == SettingMap{{"index.interval.bytes", "100"}});
  REQUIRE(f.status().problems.empty());
  REQUIRE(has_text(f.status().warnings.at(0), "segment.bytes"));
  REQUIRE(has_text(f.status().warnings.at(1), "vendor.option"));

  f.source.topics["t"].configs["index.interval.bytes"] = "4096";  // the default
  f.pass(kTopicSyncRound);
  REQUIRE(f.broker.topic("t").configs == SettingMap{{"index.interval.bytes", "4096"}});
}

TEST_CASE("mirror: each topic setting is copied or belongs to the site") {
  std::set<std::string> copied;
  std::set<std::string> of_site;
  for (const SettingSpec& spec : all_settings()) {
    if (spec.scope == SettingScope::kTopic)
      (controller::is_setting_of_site(spec.name) ? of_site : copied).emplace(spec.name);
  }
  INFO("decide for a new setting in is_setting_of_site(), and add it here");
  REQUIRE(absl::StrJoin(of_site, " ") ==
          "follower.replication.throttled.replicas leader.replication.throttled.replicas "
          "local.retention.bytes local.retention.ms millrace.durability min.insync.replicas "
          "remote.copy.lag.bytes remote.copy.lag.ms remote.log.copy.disable "
          "remote.log.delete.on.disable remote.storage.enable unclean.leader.election.enable");
  REQUIRE(absl::StrJoin(copied, " ") ==
          "cleanup.policy compression.gzip.level compression.lz4.level compression.type "
          "compression.zstd.level delete.retention.ms errors.deadletterqueue.group.enable "
          "file.delete.delay.ms flush.messages flush.ms index.interval.bytes max.compaction.lag.ms "
          "max.decompressed.message.bytes max.message.bytes message.timestamp.after.max.ms "
          "message.timestamp.before.max.ms message.timestamp.type millrace.conditions "
          "millrace.replication.compression "
          "millrace.retention.groups millrace.retention.groups.max.bytes "
          "millrace.retention.groups.max.ms millrace.validate.records min.cleanable.dirty.ratio "
          "min.compaction.lag.ms preallocate retention.bytes retention.ms segment.bytes "
          "segment.index.bytes segment.jitter.ms segment.ms");
}

}  // namespace
}  // namespace millrace::broker
