#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/groups/group_context.h"

namespace millrace::broker {

/// Commits, returns and deletes the offsets of one coordinator's groups. The offsets are stored in
/// each Group, and change there only when their records are committed. Owned by the
/// GroupCoordinator.
class OffsetManager {
 public:
  using Offsets = std::vector<std::pair<NamedPartition, CommittedOffset>>;

  /// `context` outlives the manager.
  explicit OffsetManager(const GroupContext& context)
      : context_(context), actions_(context.actions), groups_(context.groups) {}

  /// Applies an offset record while the coordinator loads the partition. `producer` is the producer
  /// id if the record is transactional.
  void replay(OffsetRecord record, ProducerId producer);
  /// Called when a transaction marker is committed in the log. A commit marker makes the
  /// transaction's pending offsets the committed offsets of their groups; an abort marker discards
  /// them.
  void on_marker(const kafka::TransactionMarker& marker);

  /// The results of the partitions are added to `reply`.
  void commit(const GroupReplyAddress& from, std::int16_t version, const CommitOffsets& request,
              OffsetErrors reply = {});
  void copy(const GroupReplyAddress& from, const CopyOffsets& request);
  void fetch(const GroupReplyAddress& from, const FetchOffsets& request);
  void on_offset_delete(const GroupReplyAddress& from, const DeleteOffsets& request);

  /// Commits offsets that the coordinator has made itself. Requires: the group exists.
  void store(const std::string& group_id, Offsets offsets, GroupActions::Completion completion);
  /// Writes tombstones for these offsets. Requires: the group exists.
  void delete_offsets(const std::string& group_id, const std::vector<NamedPartition>& partitions,
                      GroupActions::Completion completion);
  /// Writes tombstones for a group and all its offsets. A share group adds its own `records` to the
  /// batch, and `apply_outcome` is called first. Requires: the group exists and is not one of
  /// KIP-848.
  void delete_group(const std::string& id, GroupActions::Completion completion,
                    std::vector<KeyedRecord> records = {},
                    GroupActions::ApplyOutcome apply_outcome = nullptr);
  /// Deletes the group if it has neither members nor offsets, and is not a share group.
  void delete_if_idle(const std::string& id);

 private:
  [[nodiscard]] kafka::KafkaError check_commit(const CommitOffsets& request, std::int16_t version);
  void end_commit(const std::string& group_id, Offsets offsets, ProducerId producer,
                  bool is_stored);
  void add_pending(Group& group, ProducerId producer, const NamedPartition& partition,
                   CommittedOffset offset);
  static std::vector<KeyedRecord> begin_deletion(Group& group,
                                                 const std::vector<NamedPartition>& partitions);
  static void end_deletion(Group& group, const std::vector<NamedPartition>& partitions,
                           bool is_committed);

  const GroupContext& context_;
  GroupActions& actions_;
  GroupTable& groups_;
  /// For each producer with an open transaction, the groups in which it has committed offsets.
  std::map<ProducerId, std::set<std::string>> awaiting_marker_;
};

}  // namespace millrace::broker
