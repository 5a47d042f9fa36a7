#pragma once

#include <variant>

#include "broker/reply_address.h"
#include "proto/kafka/codec/backup_action.h"
#include "proto/kafka/messages/manage_backups.h"

namespace millrace::broker {

/// The messages to and from the BackupHost of a node's first shard.

struct BackupRequest {
  ReplyAddress reply_to;
  kafka::ManageBackupsRequest request;
  std::vector<TopicId> deleted_topics{};  // a backup before their deletion waits only for these
};

/// The client of that request has closed its connection.
struct CancelBackupRequest {
  ReplyAddress reply_to;
};

struct BackupResponse {
  std::uint64_t token = 0;
  kafka::ManageBackupsResponse response;
};

struct BackupMessage : std::variant<BackupRequest, CancelBackupRequest, BackupResponse> {
  using variant::variant;
};

}  // namespace millrace::broker
