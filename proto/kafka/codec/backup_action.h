#pragma once

#include <cstdint>

namespace millrace::kafka {

/// The `action` of a ManageBackups request. The first needs Describe on the cluster, and the others
/// Alter.
enum class BackupAction : std::int8_t {
  kStatus = 0,  // from the metadata alone
  kList = 1,
  kListStores =
      2,  // the newest backup of each store; with validate_only, it checks this cluster's store
  kBackUp = 3,
  kVerify = 4,
  kRestoreTopic = 5,
  kRestoreCluster = 6,
  kAdoptStore = 7,
  kResetStore = 8,  // begins a new store, because the bucket lacks the old one
};

}  // namespace millrace::kafka
