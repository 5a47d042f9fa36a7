#include "node/metadata_log/recorded_cluster.h"

#include "controller/metadata/codec.h"

namespace millrace::node {
namespace {

constexpr std::size_t kStepBytes = 1 << 20;

template <class Record>
std::optional<Record> record_in(const raft::Entry& entry) {
  const auto* command = std::get_if<raft::Command>(&entry.body);
  if (command == nullptr) return std::nullopt;
  const auto records = controller::decode(command->bytes.view());
  if (!records) return std::nullopt;  // applying it will say what is wrong
  for (const auto& record : *records) {
    if (const auto* found = std::get_if<Record>(&record)) return *found;
  }
  return std::nullopt;
}

/// Searches the entries between the newest snapshot and `end`.
template <class Record>
Result<std::optional<Record>> first_record(QuorumStore& store, Offset end) {
  for (Offset next = store.image()->end_offset(); next < end;) {
    ASSIGN_OR_RETURN(const auto entries, store.read(next, kStepBytes));
    for (const auto& entry : entries) {
      if (entry.offset >= end) break;
      if (auto found = record_in<Record>(entry)) return found;
    }
    next = entries.back().offset + 1;
  }
  return std::optional<Record>();
}

}  // namespace

Result<std::optional<Uuid>> recorded_cluster(QuorumStore& store) {
  const auto& known = store.image()->cluster_id();
  if (!known.is_zero()) return std::optional(known);
  ASSIGN_OR_RETURN(const auto record, first_record<controller::ClusterRecord>(store, store.end()));
  return record ? std::optional(record->cluster_id) : std::nullopt;
}

Result<Uuid> recorded_history(QuorumStore& store) {
  if (!store.image()->history_id().is_zero()) return store.image()->history_id();
  const Offset committed_end = std::min(store.found().log.settled_end, store.end());
  ASSIGN_OR_RETURN(const auto record,
                   first_record<controller::HistoryRecord>(store, committed_end));
  return record ? record->id : Uuid();
}

}  // namespace millrace::node
