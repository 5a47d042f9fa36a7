#include "health/backup_reasons.h"

#include <fmt/format.h>

#include "base/duration_text.h"

namespace millrace::health {

HealthReasons restoring_topics(const BackupState& backups) {
  HealthReasons reasons;
  for (const std::string& topic : backups.restoring_topics) {
    reasons.push_back(
        {"restoring", "topic " + topic,
         fmt::format("topic {} is being restored, and opens when all group coordinators have "
                     "imported its offsets; if that takes long, see their logs",
                     topic)});
  }
  return reasons;
}

HealthReasons backup_warnings(const BackupState& backups) {
  constexpr std::int64_t kBackupDelayMsMax = 600'000;
  HealthReasons reasons;
  if (backups.unprotected_ms > 2 * backups.interval_ms + kBackupDelayMsMax) {
    reasons.push_back(
        {"backup_old", "cluster",
         fmt::format("no backup has been complete for {}; millrace backup now names the cause",
                     age_text(std::chrono::milliseconds(backups.unprotected_ms)))});
  }
  for (const std::string& topic : backups.topics_without_backup)
    reasons.push_back(
        {"not_backed_up", "topic " + topic,
         fmt::format("backups lack the records of {0}; to add them, run millrace backup enable {0}",
                     topic)});
  return reasons;
}

}  // namespace millrace::health
