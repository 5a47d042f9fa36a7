#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "controller/metadata/scram_credential.h"
#include "controller/metadata/shared_set.h"
#include "controller/metadata/subjects/kinds.h"

namespace millrace::controller {

/// Sets a user's credential for one mechanism, or removes it if `credential` is not set. In a
/// snapshot, the empty record says that all users have been removed.
struct ScramRecord {
  ScramId id;
  std::optional<ScramCredential> credential;

  static const RecordKind<ScramRecord> kKind;
  friend bool operator==(const ScramRecord&, const ScramRecord&) = default;
};

/// Sets a user's credential for one mechanism, or removes it if `credential` is not set.
struct ScramChange {
  ScramId id;
  std::optional<ScramCredential> credential;

  friend bool operator==(const ScramChange&, const ScramChange&) = default;
};

struct AlterScramCredentials {
  std::vector<ScramChange> changes;
  /// The command changes nothing, and succeeds, if the cluster has ever had a credential. Several
  /// nodes may send the first users, also again after a crash.
  bool only_first = false;

  static const CommandKind<AlterScramCredentials> kKind;
  friend bool operator==(const AlterScramCredentials&, const AlterScramCredentials&) = default;
};

using ScramCredentials = SharedMap<ScramId, ScramCredential>;

struct CredentialsImage {
  using Records = TypeList<ScramRecord>;
  using Commands = TypeList<AlterScramCredentials>;

  /// Never null. Another pointer means that a credential has changed.
  std::shared_ptr<const ScramCredentials> credentials = std::make_shared<const ScramCredentials>();
  bool had_credentials = false;  // see AlterScramCredentials::only_first
};

}  // namespace millrace::controller
