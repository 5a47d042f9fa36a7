#pragma once

#include "cli/backup/backup_requests.h"
#include "cli/commands/group_view.h"
#include "cli/commands/topic_configs.h"

namespace millrace::cli {

/// Which records of tiered topics are on the leaders' disks, and which in the bucket.
class TierView {
 public:
  /// Sends no request unless a topic has remote.storage.enable.
  TierView(Client& client, const kafka::MetadataResponse& metadata,
           const std::map<std::string, TopicConfigs>& configs);

  /// Fills in the fields of add_tier_fields().
  void add_to(Json& topic) const;
  /// Returns the line to print below the table; nothing for a topic without a tier.
  [[nodiscard]] std::optional<std::string> line(const std::string& topic) const;
  [[nodiscard]] std::int64_t offsets_only_in_bucket(const std::string& topic) const;

 private:
  [[nodiscard]] std::int64_t backup_time_ms(const std::string& topic) const;

  GroupOffsets starts_;
  GroupOffsets local_starts_;
  GroupOffsets uploaded_ends_;
  GroupOffsets ends_;
  std::optional<kafka::ManageBackupsResponse> status_;
};

void add_tier_fields(std::vector<Field>& topic_fields);

}  // namespace millrace::cli
