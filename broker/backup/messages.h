#pragma once

#include <variant>

#include "broker/reply_address.h"
#include "broker/requests/call.h"
#include "proto/kafka/codec/backup_action.h"
#include "proto/kafka/messages/manage_backups.h"

namespace millrace::broker {

/// The most gaps or problems that a job names.
inline constexpr std::size_t kNamedProblemsMax = 100;

/// The messages to and from the BackupHost of a node's first shard.

struct BackupRequest {
  ReplyAddress reply_to;
  kafka::ManageBackupsRequest request;
  Call call{};  // without its quota; for the ACLs of topics that only the backup names
};

/// Gets a BackupResponse.
struct BackupBeforeDeletion {
  ReplyAddress reply_to;
  std::vector<TopicId> topics;
};

/// The client no longer waits for that backup, so the BackupHost deletes the topics after it.
struct DeleteAfterBackup {
  ReplyAddress reply_to;
  std::vector<TopicId> topics;  // also those without backups
};

/// The client of that request has closed its connection.
struct CancelBackupRequest {
  ReplyAddress reply_to;
};

struct BackupResponse {
  std::uint64_t token = 0;
  kafka::ManageBackupsResponse response;
};

struct BackupMessage : std::variant<BackupRequest, CancelBackupRequest, BackupBeforeDeletion,
                                    DeleteAfterBackup, BackupResponse> {
  using variant::variant;
};

}  // namespace millrace::broker
