#pragma once

#include <utility>
#include <variant>

#include "broker/backup/messages.h"
#include "broker/groups/messages.h"
#include "broker/mirror/messages.h"
#include "broker/partition/messages.h"
#include "broker/shard_events.h"
#include "broker/share/messages.h"
#include "broker/transactions/messages.h"

namespace millrace::broker {

/// Any message that can arrive in a shard's mailbox: for the partitions, the group coordinators,
/// the transaction coordinators, the mirrors, the share groups, the backups or the shard as a
/// whole. Each of these defines its own messages.
struct ShardMessage {
  std::variant<PartitionMessage, GroupCoordinatorMessage, TransactionCoordinatorMessage,
               MirrorMessage, ShareHostMessage, BackupMessage, ShardEvent>
      body;
};

/// A message in ShardOutput, with its destination.
struct OutgoingMessage {
  template <class Subject>
  OutgoingMessage(ShardIndex shard, Subject&& subject)
      : to(shard), message{std::forward<Subject>(subject)} {}

  ShardIndex to;
  ShardMessage message;
};

}  // namespace millrace::broker
