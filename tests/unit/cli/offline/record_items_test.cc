#include "cli/offline/record_items.h"

#include "tests/support/catch.h"

namespace millrace::cli {
namespace {

using namespace controller;

const TopicId kTopic(Uuid({1}));

TEST_CASE("every kind of record is shown with all that it says") {
  const Partition state{{NodeId(1), NodeId(2)}, {NodeId(1)},       NodeId(1),
                        LeaderEpoch(3),         PartitionEpoch(4), {DirectoryId(Uuid({7}))}};
  const BrokerRecord broker{NodeId(1),
                            "az-a",
                            {{"PLAINTEXT", "h", 9092}},
                            IncarnationId(Uuid({5})),
                            DirectoryId(Uuid({7}))};
  const struct {
    MetadataRecord record;
    const char* json;
  } cases[] = {
      {ClusterRecord{Uuid({9})}, R"({"type":"cluster","cluster_id":"CQAAAAAAAAAAAAAAAAAAAA"})"},
      {TopicRecord{kTopic, "a"},
       R"({"type":"topic","topic_id":"AQAAAAAAAAAAAAAAAAAAAA","name":"a"})"},
      {TopicRecord{kTopic, "a", Offset(8)},
       R"({"type":"topic","topic_id":"AQAAAAAAAAAAAAAAAAAAAA","name":"a","since":8})"},
      {PartitionRecord{{kTopic, PartitionIndex(2)}, state},
       R"({"type":"partition","topic_id":"AQAAAAAAAAAAAAAAAAAAAA","partition":2,)"
       R"("replicas":[1,2],"isr":[1],"leader":1,"leader_epoch":3,"partition_epoch":4,)"
       R"("directories":["BwAAAAAAAAAAAAAAAAAAAA"]})"},
      {LeadershipRecord{kTopic, {{PartitionIndex(2), kNoNode, {NodeId(1)}}}},
       R"({"type":"leadership_changes","topic_id":"AQAAAAAAAAAAAAAAAAAAAA",)"
       R"("changes":[{"partition":2,"leader":-1,"isr":[1]}]})"},
      {RemoveTopicRecord{kTopic}, R"({"type":"remove_topic","topic_id":"AQAAAAAAAAAAAAAAAAAAAA"})"},
      {ConfigRecord{kTopic, "retention.ms", "5"},
       R"({"type":"config","topic_id":"AQAAAAAAAAAAAAAAAAAAAA","name":"retention.ms",)"
       R"("value":"5"})"},
      {ConfigRecord{std::nullopt, "x", std::nullopt},
       R"({"type":"config","topic_id":null,"name":"x","value":null})"},
      {broker, R"({"type":"broker","node_id":1,"rack":"az-a",)"
               R"("endpoints":[{"listener":"PLAINTEXT","host":"h","port":9092}],)"
               R"("incarnation":"BQAAAAAAAAAAAAAAAAAAAA","directory_id":"BwAAAAAAAAAAAAAAAAAAAA",)"
               R"("peer":null,"versions":{"min":1,"max":6}})"},
      {FeatureRecord{"millrace.version", 1},
       R"({"type":"feature","name":"millrace.version","level":1})"},
      {RemoveBrokerRecord{NodeId(3)}, R"({"type":"remove_broker","node_id":3})"},
      {BrokerFenceRecord{NodeId(1), true}, R"({"type":"broker_fence","node_id":1,"fenced":true})"},
      {AclRecord{{.name = "t", .principal = "User:a", .host = "*"}},
       R"({"type":"acl","resource_type":2,"pattern_type":3,"name":"t","principal":"User:a",)"
       R"("host":"*","operation":2,"permission":3})"},
      {ScramRecord{{"a", ScramMechanism::kSha512}, ScramCredential{"salt", "s", "k", 4096}},
       R"({"type":"scram_credential","user":"a","mechanism":2,"iterations":4096})"},
      {ScramRecord{{"a", ScramMechanism::kSha256}, std::nullopt},
       R"({"type":"remove_scram_credential","user":"a","mechanism":1})"},
      {MirrorRecord{"m", Mirror{"c", {{"t"}, {"x"}, {"g"}, true, 5}}},
       R"({"type":"mirror","name":"m","source_cluster_id":"c","topics":["t"],)"
       R"("excluded_topics":["x"],"groups":["g"],"copies_acls":true,"max_bytes_per_second":5,)"
       R"("paused":false,"acls_paused":false,"copied_acls":0})"},
      {QuotaRecord{{{EntityPart::of("a"), EntityPart::of(std::nullopt)}}, 2.5},
       R"({"type":"quota","entity":"user=a, client-id=<default>","key":"producer_byte_rate",)"
       R"("value":2.5})"},
      {MirrorRecord{"m", std::nullopt}, R"({"type":"remove_mirror","name":"m"})"},
      {MirroredTopicRecord{kTopic, {.mirror = "m", .source_id = kTopic, .partitions = {{}}}},
       R"({"type":"mirrored_topic","topic_id":"AQAAAAAAAAAAAAAAAAAAAA","mirror":"m",)"
       R"("source_topic_id":"AQAAAAAAAAAAAAAAAAAAAA","state":"copying","attempt":-1,)"
       R"("accepts_loss":false,"reason":"","partitions":[{"sealed_epoch":-1,"sealed_end":-1,)"
       R"("caught_up_at":-1,"may_lack_tombstones":false}]})"},
      {ProducerIdsRecord{ProducerId(1000)}, R"({"type":"producer_ids","next":1000})"},
      {CommandRecord{Uuid({9}), "result"}, R"({"type":"command","id":"CQAAAAAAAAAAAAAAAAAAAA"})"},
      {BackupRecord{Backup{.number = Offset(2), .name = "a"}},
       R"({"type":"backup","number":2,"name":"a"})"},
      {TierStoreRecord{Uuid({9})}, R"({"type":"tier_store","id":"CQAAAAAAAAAAAAAAAAAAAA"})"},
      {TierRecord{{TopicId(Uuid({9})), PartitionIndex(2)}, std::nullopt},
       R"({"type":"remove_tier","topic_id":"CQAAAAAAAAAAAAAAAAAAAA","partition":2})"},
      {HistoryRecord{Uuid({9})}, R"({"type":"history","id":"CQAAAAAAAAAAAAAAAAAAAA"})"},
  };
  for (const auto& each : cases)
    REQUIRE(records_json({each.record}).dump() == "[" + std::string(each.json) + "]");
  REQUIRE(records_json({}).dump() == "[]");
}

}  // namespace
}  // namespace millrace::cli
