#include <fmt/format.h>

#include "controller/metadata/commands/bodies.h"
#include "controller/metadata/commands/parts.h"
#include "controller/metadata/error_numbers.h"
#include "proto/command.pb.h"

namespace millrace::controller::commands {
namespace {

void fill(const Error& from, pb::Error& to) {
  to.set_code(number_of(from.code));
  to.set_message(from.message);
}

void fill(const QuorumReplica& from, pb::QuorumReplica& to) {
  to.set_id(from.id.value());
  to.set_directory(bytes_of(from.directory));
  to.set_log_end(from.log_end.value());
  to.set_last_fetch(from.last_fetch.value());
  to.set_last_caught_up(from.last_caught_up.value());
  for (const auto& endpoint : from.endpoints) fill_endpoint(endpoint, *to.add_endpoints());
}

void fill(const ItemResult& from, pb::Item& to) {
  to.set_name(from.name);
  if (from.error) fill(*from.error, *to.mutable_error());
  to.set_id(bytes_of(from.id));
  to.set_partitions(from.partitions);
  to.set_replication_factor(from.replication_factor);
  for (const auto& [name, value] : from.configs) fill_setting(name, value, *to.add_configs());
  for (const auto& acl : from.acls) fill_acl(acl, *to.add_acls());
}

void fill(const QuorumDescription& from, pb::QuorumDescription& to) {
  to.set_leader(from.leader.value());
  to.set_epoch(from.epoch);
  to.set_high_watermark(from.high_watermark.value());
  for (const auto& each : from.voters) fill(each, *to.add_voters());
  for (const auto& each : from.observers) fill(each, *to.add_observers());
}

Result<Error> read_error(const pb::Error& from) {
  const auto code = error_code_of(from.code());
  if (!code) return malformed(fmt::format("error number {}", from.code()));
  return Error{*code, from.message()};
}

Result<ItemResult> read_item(const pb::Item& from) {
  ItemResult item;
  item.name = from.name();
  if (from.has_error()) {
    ASSIGN_OR_RETURN(item.error, read_error(from.error()));
  }
  ASSIGN_OR_RETURN(const auto id, uuid_of(from.id()));
  item.id = TopicId(id);
  item.partitions = from.partitions();
  ASSIGN_OR_RETURN(item.replication_factor, int16_of(from.replication_factor()));
  for (const auto& config : from.configs()) {
    const bool is_new = item.configs.emplace(config.name(), config.value()).second;
    if (!config.has_value() || !is_new) return malformed("a setting without or with two values");
  }
  RETURN_IF_ERROR(read_each(from.acls(), item.acls, read_acl));
  return item;
}

Result<IsrOutcome> read_outcome(const pb::IsrOutcome& from) {
  if (!from.has_error()) return IsrOutcome{};
  ASSIGN_OR_RETURN(auto error, read_error(from.error()));
  return IsrOutcome{std::move(error)};
}

Result<QuorumReplica> read_replica(const pb::QuorumReplica& from) {
  QuorumReplica replica{NodeId(from.id()),
                        {},
                        Offset(from.log_end()),
                        TimestampMs(from.last_fetch()),
                        TimestampMs(from.last_caught_up()),
                        {}};
  ASSIGN_OR_RETURN(const auto directory, uuid_of(from.directory()));
  replica.directory = DirectoryId(directory);
  RETURN_IF_ERROR(read_each(from.endpoints(), replica.endpoints, read_endpoint));
  return replica;
}

Result<QuorumDescription> read_quorum(const pb::QuorumDescription& from) {
  QuorumDescription quorum;
  quorum.leader = NodeId(from.leader());
  quorum.epoch = from.epoch();
  quorum.high_watermark = Offset(from.high_watermark());
  RETURN_IF_ERROR(read_each(from.voters(), quorum.voters, read_replica));
  RETURN_IF_ERROR(read_each(from.observers(), quorum.observers, read_replica));
  return quorum;
}

}  // namespace

void fill(const CommandResult& from, pb::Result& to) {
  if (from.error) fill(*from.error, *to.mutable_error());
  for (const auto& item : from.items) fill(item, *to.add_items());
  to.set_broker_epoch(from.broker_epoch.value());
  to.set_first_producer_id(from.first_producer_id.value());
  to.set_producer_ids(from.producer_ids);
  to.set_is_fenced(from.is_fenced);
  to.set_may_shut_down(from.may_shut_down);
  to.set_peer_sync_time_us(static_cast<std::uint32_t>(from.peer_sync_time.count()));
  if (from.quorum) fill(*from.quorum, *to.mutable_quorum());
  to.set_metadata_end(from.metadata_end.value());
  for (const auto& outcome : from.isr_outcomes) {
    auto& added = *to.add_isr_outcomes();
    if (outcome.error) fill(*outcome.error, *added.mutable_error());
  }
}

Result<CommandResult> read_result(const pb::Result& from) {
  CommandResult result;
  if (from.has_error()) {
    ASSIGN_OR_RETURN(result.error, read_error(from.error()));
  }
  RETURN_IF_ERROR(read_each(from.items(), result.items, read_item));
  result.broker_epoch = BrokerEpoch(from.broker_epoch());
  result.first_producer_id = ProducerId(from.first_producer_id());
  result.producer_ids = from.producer_ids();
  result.is_fenced = from.is_fenced();
  result.may_shut_down = from.may_shut_down();
  result.peer_sync_time = std::chrono::microseconds(from.peer_sync_time_us());
  if (from.has_quorum()) {
    ASSIGN_OR_RETURN(result.quorum, read_quorum(from.quorum()));
  }
  result.metadata_end = Offset(from.metadata_end());
  RETURN_IF_ERROR(read_each(from.isr_outcomes(), result.isr_outcomes, read_outcome));
  return result;
}

}  // namespace millrace::controller::commands
