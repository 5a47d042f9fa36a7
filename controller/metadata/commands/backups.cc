#include "controller/metadata/entries/backups.h"

#include "controller/metadata/codec.h"
#include "controller/metadata/commands/bodies.h"
#include "controller/metadata/commands/parts.h"
#include "proto/command.pb.h"

namespace millrace::controller::commands {

void fill(const AlterBackups& from, pb::Request& to) {
  auto& body = *to.mutable_alter_backups();
  body.set_action(static_cast<std::uint32_t>(from.action));
  body.set_store(bytes_of(from.store));
  body.set_time_ms(from.time.value());
  entries::fill_backup(from.backup, *body.mutable_backup());
  for (const TopicId& topic : from.topics) body.add_topics(bytes_of(topic));
}

Result<AlterBackups> read_alter_backups(const pb::Request& request) {
  using enum AlterBackups::Action;
  const auto& from = request.alter_backups();
  ASSIGN_OR_RETURN(const auto action, choice_of(from.action(), kBegin, kAdoptStore));
  ASSIGN_OR_RETURN(const Uuid store, uuid_of(from.store()));
  AlterBackups command{action, store, TimestampMs(from.time_ms()),
                       entries::read_backup(from.backup())};
  for (const std::string& each : from.topics()) {
    ASSIGN_OR_RETURN(const Uuid topic, uuid_of(each));
    command.topics.emplace_back(topic);
  }
  return command;
}

void fill(const ReportOffsetLists& from, pb::Request& to) {
  auto& body = *to.mutable_report_offset_lists();
  body.set_broker(from.broker.value());
  for (const OffsetList& list : from.uploaded)
    entries::fill_offset_list(list, *body.add_uploaded());
  for (const auto& [restore, partition] : from.imported) {
    auto& added = *body.add_imported();
    added.set_restore(restore.value());
    added.set_partition(partition.value());
  }
}

Result<ReportOffsetLists> read_report_offset_lists(const pb::Request& request) {
  const auto& from = request.report_offset_lists();
  ReportOffsetLists command{NodeId(from.broker())};
  for (const auto& each : from.uploaded())
    command.uploaded.push_back(entries::read_offset_list(each));
  for (const auto& each : from.imported())
    command.imported.emplace_back(each.restore(), each.partition());
  return command;
}

void fill(const RestoreTopics& from, pb::Request& to) {
  auto& body = *to.mutable_restore_topics();
  body.set_backup(from.backup);
  body.set_time_ms(from.time.value());
  body.set_new_name(from.new_name);
  body.set_replaces(from.replaces);
  body.set_is_drill(from.is_drill);
  body.set_validate_only(from.validate_only);
  body.set_excerpt(std::string(as_text(encode(from.excerpt))));
  for (const OffsetList& list : from.offset_lists)
    entries::fill_offset_list(list, *body.add_offset_lists());
  for (const Uuid& store : from.stores) body.add_stores(bytes_of(store));
}

Result<RestoreTopics> read_restore_topics(const pb::Request& request) {
  const auto& from = request.restore_topics();
  RestoreTopics command{.backup = from.backup(),
                        .time = TimestampMs(from.time_ms()),
                        .new_name = from.new_name(),
                        .replaces = from.replaces(),
                        .is_drill = from.is_drill(),
                        .validate_only = from.validate_only()};
  auto excerpt = decode(as_bytes(from.excerpt()));
  if (!excerpt) return malformed(excerpt.error().message);
  command.excerpt = std::move(*excerpt);
  for (const auto& each : from.offset_lists())
    command.offset_lists.push_back(entries::read_offset_list(each));
  RETURN_IF_ERROR(read_each(from.stores(), command.stores, uuid_of));
  return command;
}

}  // namespace millrace::controller::commands
