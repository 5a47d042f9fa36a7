#include "controller/metadata/subjects/maintenance.h"

#include "controller/metadata/commands/parts.h"
#include "controller/metadata/entries/parts.h"
#include "controller/metadata/subjects/image_change.h"
#include "controller/metadata/subjects/snapshot_records.h"
#include "proto/command.pb.h"
#include "proto/metadata.pb.h"

namespace millrace::controller {
namespace {

void fill_turn(const MaintenanceTurn& from, metadata::v1::MaintenanceTurn& to) {
  to.set_node(from.node.value());
  to.set_grant(from.grant.value());
  to.set_since_ms(from.since.value());
  to.set_reason(from.reason);
  to.set_is_forced(from.is_forced);
}

MaintenanceTurn read_turn(const metadata::v1::MaintenanceTurn& from) {
  return {NodeId(from.node()), Offset(from.grant()), TimestampMs(from.since_ms()), from.reason(),
          from.is_forced()};
}

void fill_maintenance(const MaintenanceRecord& from, metadata::v1::Record& entry) {
  auto& to = *entry.mutable_maintenance();
  if (from.turn) fill_turn(*from.turn, *to.mutable_turn());
}

Result<MaintenanceRecord> read_maintenance(const metadata::v1::Record& entry) {
  const auto& from = entry.maintenance();
  RETURN_IF_ERROR(entries::check_known(from));
  if (!from.has_turn()) return MaintenanceRecord();
  RETURN_IF_ERROR(entries::check_known(from.turn()));
  return MaintenanceRecord{read_turn(from.turn())};
}

std::uint64_t hash_of_turn(const std::optional<MaintenanceTurn>& turn) {
  return turn ? hash_of_record(MaintenanceRecord{turn}) : 0;
}

Status apply_maintenance(const MaintenanceRecord& record, ImageChange& change) {
  std::optional<MaintenanceTurn>& turn = change.subject<MaintenanceImage>().turn;
  change.replace_hash(hash_of_turn(turn), hash_of_turn(record.turn));
  turn = record.turn;
  return {};
}

void snapshot_maintenance(const MetadataImage& image, SnapshotRecords& out) {
  if (const auto& turn = image.subject<MaintenanceImage>().turn) out.add(MaintenanceRecord{turn});
}

void fill_alter_maintenance(const AlterMaintenance& from, command::v1::Request& to) {
  auto& body = *to.mutable_alter_maintenance();
  body.set_action(static_cast<std::uint32_t>(from.action));
  fill_turn(from.turn, *body.mutable_turn());
  body.set_accepts_downtime(from.accepts_downtime);
}

Result<AlterMaintenance> read_alter_maintenance(const command::v1::Request& request) {
  using enum AlterMaintenance::Action;
  const auto& from = request.alter_maintenance();
  ASSIGN_OR_RETURN(const auto action, commands::choice_of(from.action(), kBegin, kEnd));
  return AlterMaintenance{action, read_turn(from.turn()), from.accepts_downtime()};
}

}  // namespace

constinit const RecordKind<MaintenanceRecord> MaintenanceRecord::kKind{
    .field = metadata::v1::Record::kMaintenance,
    .version = since_version<kMaintenanceVersion>,
    .encode = fill_maintenance,
    .decode = read_maintenance,
    .apply = apply_maintenance,
    .hash = hash_of_snapshot<MaintenanceRecord>,
    .snapshot = snapshot_maintenance,
};

constinit const CommandKind<AlterMaintenance> AlterMaintenance::kKind{
    .field = command::v1::Request::kAlterMaintenance,
    .is_admin_command = true,
    .version = since_version<kMaintenanceVersion>,
    .encode = fill_alter_maintenance,
    .decode = read_alter_maintenance,
};

}  // namespace millrace::controller
