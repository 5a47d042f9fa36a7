#pragma once

#include "health/reasons.h"

namespace millrace::health {

/// restoring: clients cannot use a restored topic yet. One reason per topic.
HealthReasons restoring_topics(const BackupState& backups);
/// backup_old: several backups in a row have failed or were partial. not_backed_up: the cluster
/// makes backups, but without the records of some topics.
HealthReasons backup_warnings(const BackupState& backups);

}  // namespace millrace::health
