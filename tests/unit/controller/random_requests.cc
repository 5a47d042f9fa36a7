#include "tests/unit/controller/random_requests.h"

#include "controller/metadata/error_numbers.h"
#include "tests/unit/controller/random_records.h"

namespace millrace::controller {
namespace {

std::int32_t number(Random& random) {
  constexpr std::int32_t kOdd[] = {-1, 0, INT32_MAX, INT32_MIN};
  return random.chance(1, 3) ? kOdd[random.below(std::size(kOdd))]
                             : static_cast<std::int32_t>(random.below(1000));
}
std::int64_t position(Random& random) {
  return random.chance(1, 8) ? INT64_MAX : std::int64_t{number(random)};
}
std::int16_t small(Random& random) {
  return static_cast<std::int16_t>(number(random));
}
bool coin(Random& random) {
  return random.chance(1, 2);
}
std::string text(Random& random) {
  std::string text;
  for (auto count = random.below(9); count > 0; --count) {
    text += static_cast<char>(random.below(256));
  }
  return text;
}
std::optional<std::string> maybe_text(Random& random) {
  return coin(random) ? std::optional(text(random)) : std::nullopt;
}
NodeId node(Random& random) {
  return NodeId(number(random));
}
template <class Id>
Id id(Random& random) {
  return random.chance(1, 5) ? Id() : Id(Uuid::random(random));
}
Endpoint endpoint(Random& random) {
  return {text(random), text(random), static_cast<std::uint16_t>(random.below(65536))};
}

template <class Make>
auto many(Random& random, Make make) {
  std::vector<decltype(make(random))> all;
  for (auto count = random.below(4); count > 0; --count) all.push_back(make(random));
  return all;
}
std::vector<NodeId> nodes(Random& random) {
  return many(random, node);
}

NewTopic new_topic(Random& random) {
  NewTopic topic{text(random), number(random), small(random), {}, {}};
  topic.assignments = many(random, [](Random& r) {
    return std::pair<PartitionIndex, std::vector<NodeId>>{PartitionIndex(number(r)), nodes(r)};
  });
  topic.configs = many(random, [](Random& r) {
    return std::pair<std::string, std::optional<std::string>>{text(r), maybe_text(r)};
  });
  return topic;
}
AlterConfig alter_config(Random& random) {
  return {coin(random) ? ConfigResource::kTopic : ConfigResource::kBroker, text(random),
          many(random, [](Random& r) {
            return ConfigChange{text(r), static_cast<ConfigOperation>(r.below(4)), maybe_text(r)};
          })};
}
AlterPartitions alter_partitions(Random& random) {
  const auto member = [](Random& r) { return IsrMember{node(r), BrokerEpoch(position(r))}; };
  const auto change = [&](Random& r) {
    return IsrChange{{id<TopicId>(r), PartitionIndex(number(r))},
                     LeaderEpoch(number(r)),
                     PartitionEpoch(number(r)),
                     many(r, member)};
  };
  return {node(random), BrokerEpoch(position(random)), many(random, change)};
}
MovePartitions move_partitions(Random& random) {
  const auto move = [](Random& r) {
    MovePartition one{text(r), PartitionIndex(number(r)), std::nullopt};
    if (coin(r)) {
      one.replicas = many(r, node);
      one.replicas->push_back(node(r));
    }
    return one;
  };
  return {many(random, move), coin(random)};
}
RegisterBroker registration(Random& random) {
  RegisterBroker command;
  command.cluster_id = id<Uuid>(random);
  auto& broker = command.broker;
  broker.id = node(random);
  broker.rack = text(random);
  broker.endpoints = many(random, endpoint);
  broker.incarnation = id<IncarnationId>(random);
  broker.directory = id<DirectoryId>(random);
  if (coin(random)) broker.peer = endpoint(random);
  broker.versions = {small(random), small(random)};
  command.lost = many(random, [](Random& r) {
    return TopicPartitionId{id<TopicId>(r), PartitionIndex(number(r))};
  });
  return command;
}
UpdateFeatures features(Random& random) {
  return {many(random,
               [](Random& r) {
                 return FeatureChange{text(r), small(r),
                                      static_cast<FeatureUpgrade>(1 + r.below(3))};
               }),
          coin(random)};
}

std::optional<Error> maybe_error(Random& random) {
  if (coin(random)) return std::nullopt;
  return Error{*error_code_of(static_cast<std::uint32_t>(1 + random.below(58))), text(random)};
}
ItemResult item(Random& random) {
  ItemResult item{text(random),   maybe_error(random), id<TopicId>(random),
                  number(random), small(random),       {}};
  for (auto count = random.below(3); count > 0; --count) item.configs[text(random)] = text(random);
  return item;
}
Acl acl(Random& random) {
  return {static_cast<ResourceType>(2 + random.below(6)),
          static_cast<PatternType>(3 + random.below(2)),
          text(random),
          text(random),
          text(random),
          static_cast<Operation>(2 + random.below(14)),
          static_cast<Permission>(2 + random.below(2))};
}
QuorumReplica replica(Random& random) {
  return {node(random),
          id<DirectoryId>(random),
          Offset(position(random)),
          TimestampMs(position(random)),
          TimestampMs(position(random)),
          many(random, endpoint)};
}

}  // namespace

std::vector<Request> one_request_of_each_kind(Random& random) {
  const auto command = [](auto body) { return Request(Command{std::move(body)}); };
  const auto quorum = [](auto body) { return Request(QuorumCommand{std::move(body)}); };
  const auto refs = [](Random& r) { return TopicRef{text(r), id<TopicId>(r)}; };
  const auto more = [](Random& r) { return MorePartitions{text(r), number(r), many(r, nodes)}; };
  return {
      command(CreateTopics{many(random, new_topic), coin(random)}),
      command(DeleteTopics{many(random, refs)}),
      command(CreatePartitions{many(random, more), coin(random)}),
      command(AlterConfigs{many(random, alter_config), coin(random), coin(random)}),
      command(FormCluster{id<Uuid>(random)}),
      command(registration(random)),
      command(UnfenceBroker{node(random), id<IncarnationId>(random)}),
      command(AllocateProducerIds{node(random), BrokerEpoch(position(random))}),
      command(BrokerHeartbeat{node(random), BrokerEpoch(position(random)), Offset(position(random)),
                              coin(random)}),
      command(ReportBrokerDeath{node(random), id<IncarnationId>(random)}),
      command(UnregisterBroker{node(random)}),
      command(features(random)),
      quorum(DescribeQuorum{}),
      quorum(AddVoter{node(random), id<DirectoryId>(random), coin(random)}),
      quorum(RemoveVoter{node(random), id<DirectoryId>(random)}),
      quorum(TransferLeadership{node(random)}),
  };
}

std::vector<Request> one_request_of_each_new_kind(Random& random) {
  Random beside = random;  // what is recorded of those that follow stays as it is
  auto moves = move_partitions(beside);
  ElectLeaders elections{{}, coin(beside)};
  for (const auto& each : moves.partitions)
    elections.partitions.push_back({each.topic, each.partition});
  ReportUnreadable report{node(beside), BrokerEpoch(position(beside)), many(beside, [](Random& r) {
                            return TopicPartitionId{id<TopicId>(r), PartitionIndex(number(r))};
                          })};
  return {Command{alter_partitions(random)}, Command{std::move(moves)},
          Command{std::move(elections)}, Command{std::move(report)}};
}

std::vector<Request> one_request_of_each_security_kind(Random& random) {
  const auto filter = [](Random& r) {
    AclFilter filter{.pattern = static_cast<AclFilter::Pattern>(1 + r.below(4)),
                     .name = maybe_text(r),
                     .principal = maybe_text(r),
                     .host = maybe_text(r)};
    if (coin(r)) filter.resource = ResourceType::kGroup;
    if (coin(r)) filter.operation = Operation::kAll;
    if (coin(r)) filter.permission = Permission::kDeny;
    return filter;
  };
  const auto change = [](Random& r) {
    ScramChange change{{text(r), static_cast<ScramMechanism>(1 + r.below(2))}, std::nullopt};
    if (coin(r)) change.credential = ScramCredential{text(r), text(r), text(r), 4096};
    return change;
  };
  return {Command{CreateAcls{many(random, acl)}}, Command{DeleteAcls{many(random, filter)}},
          Command{AlterScramCredentials{many(random, change)}}};
}

std::vector<Request> one_request_of_each_mirror_kind(Random& random) {
  const auto topic = [](Random& r) {
    return SourceTopic{text(r), id<TopicId>(r), number(r), {{text(r), text(r)}}};
  };
  const auto report = [](Random& r) {
    return MirrorReport{{id<TopicId>(r), PartitionIndex(number(r))},
                        LeaderEpoch(number(r)),
                        static_cast<MirrorReport::Kind>(r.below(4)),
                        Offset(position(r)),
                        Offset(position(r)),
                        TimestampMs(position(r)),
                        coin(r),
                        text(r)};
  };
  const AlterMirror alter{
      text(random),
      static_cast<AlterMirror::Action>(1 + random.below(10)),
      text(random),
      {many(random, text), many(random, text), many(random, text), coin(random), position(random)},
      many(random, text),
      coin(random)};
  SyncMirror sync{text(random), TimestampMs(position(random)), many(random, topic)};
  if (coin(random)) sync.acls = many(random, acl);
  return {Command{alter}, Command{sync}, Command{ReportMirroredPartitions{many(random, report)}}};
}

static Request random_quota_request(Random& random) {
  const auto part = [](Random& r) {
    return coin(r) ? EntityPart() : EntityPart::of(coin(r) ? std::optional(text(r)) : std::nullopt);
  };
  const auto change = [](Random& r) {
    return QuotaChange{static_cast<QuotaKey>(r.below(5)),
                       coin(r) ? std::optional(number(r) / 8.0) : std::nullopt};
  };
  const auto alteration = [&](Random& r) {
    return QuotaAlteration{{part(r), part(r), part(r)}, many(r, change)};
  };
  return Command{AlterQuotas{many(random, alteration), coin(random)}};
}

Request random_request(Random& random) {
  auto all = one_request_of_each_kind(random);
  all.push_back(random_quota_request(random));
  const auto commit = [](Random& r) {
    return TierCommit{random_tier(r), LeaderEpoch(number(r)), Offset(position(r)), number(r)};
  };
  const std::vector<BackupRecord> backups = random_backup_records(random);
  const std::vector lists{std::get<OffsetList>(backups[2].item)};
  all.emplace_back(Command{AlterBackups{static_cast<AlterBackups::Action>(random.below(6)),
                                        Uuid::random(random),
                                        TimestampMs(5),
                                        std::get<Backup>(backups[1].item),
                                        {TopicId(Uuid::random(random))}}});
  all.emplace_back(
      Command{ReportOffsetLists{node(random), lists, {{Offset(3), PartitionIndex(4)}}}});
  all.emplace_back(Command{RestoreTopics{"backup",
                                         {random_tier(random)},
                                         lists,
                                         {Uuid::random(random)},
                                         TimestampMs(6),
                                         "name",
                                         coin(random),
                                         coin(random),
                                         coin(random)}});
  all.emplace_back(Command{AlterMaintenance{
      static_cast<AlterMaintenance::Action>(random.below(2)),
      {node(random), Offset(position(random)), TimestampMs(7), "reason", coin(random)},
      coin(random)}});
  all.emplace_back(Command{CommitTiers{node(random), Uuid::random(random), many(random, commit)}});
  for (auto& each : one_request_of_each_mirror_kind(random)) all.push_back(std::move(each));
  for (auto& each : one_request_of_each_new_kind(random)) all.push_back(std::move(each));
  for (auto& each : one_request_of_each_security_kind(random)) all.push_back(std::move(each));
  return std::move(all[static_cast<std::size_t>(random.below(all.size()))]);
}

CommandResult random_result(Random& random) {
  CommandResult result;
  result.error = maybe_error(random);
  result.items = many(random, item);
  result.broker_epoch = BrokerEpoch(position(random));
  result.first_producer_id = ProducerId(position(random));
  result.producer_ids = position(random);
  result.is_fenced = coin(random);
  result.may_shut_down = coin(random);
  if (coin(random)) {
    result.quorum = QuorumDescription{node(random), number(random), Offset(position(random)),
                                      many(random, replica), many(random, replica)};
  }
  result.metadata_end = Offset(position(random));
  return result;
}

CommandResult random_isr_result(Random& random) {
  auto result = random_result(random);
  result.isr_outcomes = many(random, [](Random& r) { return IsrOutcome{maybe_error(r)}; });
  return result;
}

}  // namespace millrace::controller
