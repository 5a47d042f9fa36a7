#include "broker/backup/backup_host.h"
#include "proto/kafka/messages/delete_records.h"
#include "tests/unit/broker/backup/backup_node.h"

namespace millrace::broker {

namespace {

TEST_CASE(
    "a deleted topic comes back with its newest records, and not the one that a client has created "
    "again") {
  BackupNode node;
  node.write(50);
  node.delete_topic();
  node.broker.create_topic("t", 1, {{"remote.storage.enable", "true"}});
  REQUIRE(node.run(BackupAction::kBackUp) == kNoTrouble);
  REQUIRE_CONTAINS(node.run(BackupAction::kRestoreTopic, {.topics = {"t"}}), "--replace");
  REQUIRE(node.run(BackupAction::kRestoreTopic,
                   {.topics = {"t"}, .replaces = true, .validate_only = true}) == kNoTrouble);
  REQUIRE(node.offset(-1) == 0);
  REQUIRE(node.run(BackupAction::kRestoreTopic, {.topics = {"t"}, .replaces = true}) == kNoTrouble);
  REQUIRE(node.broker.topic("t").id != node.id.topic_id);
  REQUIRE(node.broker.topic("t").partitions[0].leader_epoch >= LeaderEpoch(100'000));
  REQUIRE(node.equals_twin());
  REQUIRE_CONTAINS(node.run(BackupAction::kRestoreTopic, {.topics = {"t"}, .replaces = true}),
                   "restored recently");
  REQUIRE_CONTAINS(node.run(BackupAction::kRestoreTopic, {.topics = {"t"}}), "restored recently");
  node.write(1);
  node.run(BackupAction::kRestoreTopic,
           {.time_ms = node.broker.now().wall.value(), .topics = {"t"}, .replaces = true});
  REQUIRE(node.run(BackupAction::kRestoreTopic, {.topics = {"t"}, .new_name = "replaced"}) ==
          kNoTrouble);
  REQUIRE(node.offset(-1, "replaced") == 51);
  REQUIRE_CONTAINS(node.run(BackupAction::kRestoreTopic, {.topics = {"twin"}}), "--at");
  REQUIRE_CONTAINS(node.run(BackupAction::kRestoreTopic, {.topics = {"other"}}),
                   "no backup has a topic");
  REQUIRE_CONTAINS(
      node.run(BackupAction::kRestoreTopic, {.topics = {"t"}, .new_name = "__transaction_state"}),
      "internal");
}

TEST_CASE("every record that is acknowledged during a deletion is in its backup") {
  BackupNode node;
  node.wait();
  node.broker.send(node.broker.connect(), 5,
                   kafka::DeleteTopicsRequest{.topic_names = {"t"}, .timeout_ms = 30'000});
  std::int64_t acknowledged = 0;
  for (int i = 0; i < 100; ++i) {
    acknowledged += sim::produce(node.broker, {}, {}, 12).error_code == kOk ? 1 : 0;
    node.broker.pass(std::chrono::milliseconds(50));
  }
  REQUIRE(acknowledged > 0);
  REQUIRE(node.run(BackupAction::kRestoreTopic, {.topics = {"t"}}) == kNoTrouble);
  REQUIRE(node.offset(-1) == acknowledged);
}

TEST_CASE("retention does not delete restored records at once") {
  BackupNode node;
  node.write(5, {.timestamp = node.broker.now().wall.value()});
  node.set("retention.ms", "10000");
  const std::int64_t time = manage(node.broker, BackupAction::kBackUp).backups.at(0).time_ms;
  node.wait(15);
  REQUIRE(node.offset(-2) == 5);
  REQUIRE(node.run(BackupAction::kRestoreTopic,
                   {.time_ms = time, .topics = {"t"}, .new_name = "old"}) == kNoTrouble);
  node.wait();
  REQUIRE(node.read_all("old") == node.read_all("twin"));
  node.sweep_often();
  node.wait();
  REQUIRE(node.offset(-2, "old") == 5);
}

TEST_CASE("restored offsets end where the records do, also in a group with members") {
  BackupNode node;
  node.broker.commit(
      {controller::ConfigRecord{node.broker.topic("orders").id, "remote.storage.enable", "true"}});
  sim::produce(node.broker, {.topic = "orders", .partition = 1}, {.records = 5}, 12);
  const int committed = GENERATE(3, 9);
  REQUIRE(node.commit(committed) == kOk);
  node.delete_topic("orders");
  Member member(node.broker);
  enter(node, member);
  REQUIRE(node.run(BackupAction::kRestoreTopic, {.topics = {"orders"}}) == kNoTrouble);
  REQUIRE(node.committed() == Offset(std::min(committed, 5)));
}

TEST_CASE("a backup is partial while a transaction is open, and fails without the bucket") {
  BackupNode node;
  Transactor producer(node, true);
  producer.topic = "t";
  producer.write();
  REQUIRE_CONTAINS(node.run(BackupAction::kBackUp), "t-0: offsets 0 to 0 are not uploaded");
  REQUIRE(producer.end(true) == kOk);
  REQUIRE(node.run(BackupAction::kBackUp) == kNoTrouble);
  node.broker.bucket.is_down = true;
  REQUIRE_CONTAINS(node.run(BackupAction::kBackUp), "the bucket is down");
  REQUIRE_CONTAINS(node.delete_topic(), "after its newest backup");
  node.broker.bucket.is_down = false;
  REQUIRE_CONTAINS(node.run(BackupAction::kRestoreTopic, {.topics = {"t"}}),
                   "not made for its deletion");
  REQUIRE(node.offset(-1) == 2);
}

TEST_CASE("a topic is not replaced while its last backup lacks records") {
  sim::BrokerOptions options = TieredNode::options(3200);
  options.older_version = controller::kTierVersion;  // without tails
  BackupNode node({}, options);
  node.write(5);
  const std::int64_t time = manage(node.broker, BackupAction::kBackUp).backups.at(0).time_ms;
  Transactor producer(node, true);
  REQUIRE(producer.init(60'000) == kOk);
  producer.topic = "t";
  producer.write();
  const kafka::ManageBackupsRequest request{.time_ms = time, .topics = {"t"}, .replaces = true};
  REQUIRE_CONTAINS(node.run(BackupAction::kRestoreTopic, request),
                   "offsets 5 to 5 are not uploaded");
  REQUIRE(node.broker.topic("t").id == node.id.topic_id);
  node.wait(90);  // the transaction times out
  REQUIRE(sim::produce(node.broker, {}, {}, 12).error_code == kOk);
  REQUIRE(node.run(BackupAction::kRestoreTopic, request) == kNoTrouble);
  REQUIRE(node.offset(-1) == 5);
}

TEST_CASE("a topic without backups is replaced only if its loss is accepted") {
  BackupNode node;
  node.write(5);
  const std::int64_t time = manage(node.broker, BackupAction::kBackUp).backups.at(0).time_ms;
  kafka::ManageBackupsRequest request{.time_ms = time,
                                      .topics = {"twin"},
                                      .replaces = true,
                                      .validate_only = GENERATE(false, true)};
  REQUIRE_CONTAINS(node.run(BackupAction::kRestoreTopic, request), "--accept-loss");
  REQUIRE(node.offset(-1, "twin") == 5);
  request.accepts_loss = true;
  REQUIRE(node.run(BackupAction::kRestoreTopic, request) == kNoTrouble);
  REQUIRE(node.offset(-1, "twin") == (request.validate_only ? 5 : 0));
}

TEST_CASE("a restored group continues at the log start offset if its saved offset lies below") {
  BackupNode node;
  const TopicId orders = node.broker.topic("orders").id;
  node.broker.commit({controller::ConfigRecord{orders, "remote.storage.enable", "true"}});
  sim::produce(node.broker, {.topic = "orders", .partition = 1}, {.records = 9}, 12);
  REQUIRE(node.commit(2) == kOk);
  await_response<kafka::DeleteRecordsResponse>(
      node.broker, 2,
      kafka::DeleteRecordsRequest{{{"orders", {{PartitionIndex(1), Offset(5)}}}}, 30'000});
  node.delete_topic("orders");
  REQUIRE(node.run(BackupAction::kRestoreTopic, {.topics = {"orders"}}) == kNoTrouble);
  REQUIRE(node.committed() == Offset(5));
}

TEST_CASE("a topic is restored with settings that a new one could not have") {
  BackupNode node;
  node.broker.create_topic("long", 1,
                           {{"remote.storage.enable", "true"}, {"local.retention.ms", "86400000"}});
  node.set_for_cluster("log.retention.ms", "3600000");
  node.delete_topic("long");
  REQUIRE(node.run(BackupAction::kRestoreTopic, {.topics = {"long"}}) == kNoTrouble);
  REQUIRE(node.broker.topic("long").configs.at("local.retention.ms") == "86400000");
}

TEST_CASE("a verification names an object that is truncated or archived") {
  BackupNode node;
  node.write(GENERATE(1, 300));  // in a shared object, or in its own with several ranges
  REQUIRE(node.run(BackupAction::kBackUp) == kNoTrouble);
  REQUIRE(node.run(BackupAction::kVerify) == kNoTrouble);
  const std::string name = node.objects(".data").back();
  node.broker.bucket.archived = {name};
  REQUIRE_CONTAINS(node.run(BackupAction::kVerify), name + " is archived");
  node.broker.bucket.archived.clear();
  node.broker.bucket.objects[name] = {};
  REQUIRE_CONTAINS(node.run(BackupAction::kVerify), name);
}

TEST_CASE("an ACL that denies reading or deleting a topic refuses its restore") {
  AclAuthorizer authorizer({.allow_without_acls = true});
  sim::BrokerOptions options = TieredNode::options(3200);
  options.shards = 1;
  options.authorizer = &authorizer;
  BackupNode node({}, options);
  const std::int64_t time = manage(node.broker, BackupAction::kBackUp).backups.at(0).time_ms;
  const auto [operation, topic] = GENERATE(
      table<Operation, std::string>({{Operation::kRead, "t"}, {Operation::kDelete, "twin"}}));
  node.broker.commit({controller::AclRecord{{.name = topic,
                                             .principal = "User:*",
                                             .host = "*",
                                             .operation = operation,
                                             .permission = controller::Permission::kDeny}}});
  const kafka::ManageBackupsRequest request{
      .time_ms = time, .topics = {"t"}, .new_name = "twin", .replaces = true, .accepts_loss = true};
  REQUIRE(manage(node.broker, BackupAction::kRestoreTopic, request).error_code ==
          KafkaError::kTopicAuthorizationFailed);
  REQUIRE(node.broker.audit.back().resource == "Topic:" + topic);
  REQUIRE(node.run(BackupAction::kRestoreTopic,
                   {.time_ms = time, .topics = {"twin"}, .new_name = "copy"}) == kNoTrouble);
  REQUIRE_CONTAINS(node.broker.audit.back().rule, "topic restore of twin as copy");
}

TEST_CASE("a repeated cluster restore names the topics that are of another backup") {
  BackupNode old;
  const auto write_and_back_up = [&] {
    old.write(5);
    return manage(old.broker, BackupAction::kBackUp).backups.at(0).time_ms;
  };
  const std::int64_t first = write_and_back_up();
  const std::int64_t second = write_and_back_up();
  sim::BrokerOptions options = TieredNode::options(3200);
  options.seed = 99;
  Fixture fresh(options);
  fresh.broker.bucket = old.broker.bucket;
  const auto restore = [&](std::int64_t time) {
    return trouble_in(manage(fresh.broker, BackupAction::kRestoreCluster,
                             {.store = old.broker.image().tier_store().to_string(),
                              .time_ms = time,
                              .replaces = true,
                              .accepts_loss = true}));
  };
  REQUIRE(restore(first) == kNoTrouble);
  REQUIRE(restore(first) == kNoTrouble);
  REQUIRE_CONTAINS(restore(-1), "already restored from another backup");
  REQUIRE(restore(second) == kNoTrouble);
  REQUIRE(sim::list_offset(fresh.broker, "t", -1).offset == Offset(10));
}

TEST_CASE("a missing or corrupt object is named, and its topic is not restored") {
  BackupNode node;
  node.write(50);
  REQUIRE(node.commit(0) == kOk);
  REQUIRE(node.run(BackupAction::kBackUp) == kNoTrouble);
  REQUIRE(node.run(BackupAction::kVerify, {.reads_records = true}) == kNoTrouble);
  auto& objects = node.broker.bucket.objects;
  const std::string name = node.objects(".data").front();
  std::vector<std::uint8_t> changed = BytesChain(objects.at(name)).flatten();
  changed[10] ^= 1U;
  objects[name] = SharedBytes::own(changed);
  REQUIRE_CONTAINS(node.run(BackupAction::kVerify, {.reads_records = true}), ".data is corrupt");
  objects.erase(name);
  node.delete_topic();
  REQUIRE_CONTAINS(node.run(BackupAction::kRestoreTopic, {.topics = {"t"}}), ".data is missing");
  REQUIRE(node.broker.image().topic("t") == nullptr);
  for (const std::string& list : node.objects(".offsets")) objects.erase(list);
  REQUIRE_CONTAINS(
      node.run(BackupAction::kRestoreTopic, {.topics = {"t"}, .accepts_missing = true}),
      "--no-offsets");
  REQUIRE_CONTAINS(node.run(BackupAction::kRestoreTopic,
                            {.topics = {"t"}, .skips_offsets = true, .accepts_missing = true}),
                   "may stay offline");
  REQUIRE(node.fetch(0).error_code == KafkaError::kKafkaStorageError);
}

TEST_CASE(
    "a new cluster gets topics, offsets, settings, users and paused mirrors, and claims the "
    "store") {
  BackupNode old;
  old.write(5);
  REQUIRE(old.commit(7) == kOk);
  old.set_for_cluster("millrace.tier.new.topics", "true");
  old.broker.commit(
      {controller::MirrorRecord{"m", controller::Mirror{"source", {{"x"}}}},
       controller::ScramRecord{{"alice", controller::ScramMechanism::kSha256},
                               controller::ScramCredential{.salt = "salt",

                                                           .stored_key = std::string(32, 'a'),
                                                           .server_key = std::string(32, 'b'),
                                                           .iterations = 4096}}});
  REQUIRE(old.run(BackupAction::kBackUp) == kNoTrouble);
  const std::string store = old.broker.image().tier_store().to_string();
  REQUIRE_CONTAINS(old.run(BackupAction::kRestoreCluster, {.store = store}),
                   "belongs to this cluster");

  sim::BrokerOptions options = TieredNode::options(3200);
  options.seed = 99;
  options.settings["log.retention.bytes"] = "1";
  options.settings["offsets.topic.num.partitions"] = "7";
  Fixture fresh(options);
  fresh.broker.bucket = old.broker.bucket;
  const TopicId stranger = fresh.broker.create_topic("stranger");
  REQUIRE_CONTAINS(
      trouble_in(manage(fresh.broker, BackupAction::kRestoreCluster, {.store = store})), "not new");
  fresh.broker.commit({controller::RemoveTopicRecord{stranger}});
  const bool is_drill = GENERATE(false, true);
  REQUIRE(trouble_in(manage(
              fresh.broker, BackupAction::kRestoreCluster,
              {.store = store, .replaces = true, .is_drill = is_drill, .accepts_loss = true})) ==
          kNoTrouble);
  REQUIRE(sim::list_offset(fresh.broker, "t", -1).offset == Offset(5));
  REQUIRE(fresh.committed() == Offset(0));  // its topic was not tiered
  REQUIRE(fresh.broker.image().cluster_configs() == old.broker.image().cluster_configs());
  REQUIRE(fresh.broker.image().scram_credentials()->size() == 1);
  REQUIRE(fresh.broker.image().mirror("m")->is_paused);
  REQUIRE(fresh.broker.topic("twin").configs ==
          SettingMap{{"retention.bytes", "-1"}, {"retention.ms", "-1"}});
  REQUIRE(fresh.broker.bucket.objects.contains(store + "/backups/claim") != is_drill);
  REQUIRE(trouble_in(manage(fresh.broker, BackupAction::kRestoreTopic,
                            {.store = store, .topics = {"t"}, .new_name = "again"}))
              .empty() != is_drill);
  REQUIRE(trouble_in(manage(fresh.broker, BackupAction::kAdoptStore, {.store = store})).empty() !=
          is_drill);
  options.seed = 100;
  Fixture third(options);
  third.broker.bucket = fresh.broker.bucket;
  REQUIRE(trouble_in(manage(third.broker, BackupAction::kRestoreCluster,
                            {.store = store, .replaces = true, .accepts_loss = true}))
              .empty() == is_drill);
}

TEST_CASE("many deletions at a time all get their last backup") {
  BackupNode node;
  node.set_for_cluster("millrace.tier.upload.interval.ms", "300000");
  for (int i = 0; i < 30; ++i) {
    const std::string name = std::to_string(i);
    node.broker.create_topic(name, 1, {{"remote.storage.enable", "true"}, {"retention.ms", "-1"}});
    sim::produce(node.broker, {.topic = name}, {}, 12);
    node.broker.send(node.broker.connect(), 5,
                     kafka::DeleteTopicsRequest{.topic_names = {name}, .timeout_ms = 30'000});
  }
  node.wait();
  REQUIRE(node.run(BackupAction::kRestoreTopic, {.topics = {"29"}}) == kNoTrouble);
  REQUIRE(node.offset(-1, "29") == 1);
}

TEST_CASE("a node runs a limited number of backup jobs, and ends those of closed connections") {
  BackupNode node;
  node.broker.bucket_responds = false;
  std::vector<ConnectionId> connections;
  for (std::size_t i = 0; i < kBackupJobsMax; ++i)
    node.broker.send(connections.emplace_back(node.broker.connect(1)), 0,
                     kafka::ManageBackupsRequest{.action = 2, .timeout_ms = 60'000});
  node.wait(1);
  REQUIRE_CONTAINS(node.run(BackupAction::kBackUp), "already");
  node.broker.disconnect(connections.front());
  node.wait(1);
  REQUIRE_CONTAINS(node.run(BackupAction::kBackUp), "slow or unreachable");
}

}  // namespace

}  // namespace millrace::broker
