#pragma once

#include <optional>

#include "cli/context.h"
#include "proto/kafka/codec/backup_action.h"
#include "proto/kafka/messages/manage_backups.h"

namespace millrace::cli {

/// What the commands for backups share.

Option backup_wait_option(const char* fallback);
Option backup_time_option();

/// Returns a request with the values of all options that the command line has.
Answer<kafka::ManageBackupsRequest> backup_request(const Invocation& invocation,
                                                   kafka::BackupAction action);
/// `attempted` begins the message of a refusal.
Answer<kafka::ManageBackupsResponse> send_backup_request(Context& context,
                                                         const kafka::ManageBackupsRequest& request,
                                                         const std::string& attempted);

/// Returns nothing if the cluster makes no backups, or does not say so to this user.
std::optional<kafka::ManageBackupsResponse> find_backup_status(Client& client);
/// The names of the topics whose records are not uploaded.
std::vector<std::string> topics_without_backup(const kafka::ManageBackupsResponse& response);
/// Prints those names. Returns whether the response also has a topic with backups.
bool warn_of_missing_backups(Context& context, const kafka::ManageBackupsResponse& status);
/// A time as text; null if it is negative.
Json moment_json(std::int64_t ms);

}  // namespace millrace::cli
