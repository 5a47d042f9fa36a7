#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "controller/metadata/quota.h"
#include "controller/metadata/subjects/kinds.h"

namespace millrace::controller {

/// Sets a quota, or removes it if `value` is not set.
struct QuotaRecord {
  QuotaId id;
  std::optional<double> value;

  static const RecordKind<QuotaRecord> kKind;
  friend bool operator==(const QuotaRecord&, const QuotaRecord&) = default;
};

/// Each entity succeeds or fails by itself.
struct AlterQuotas {
  std::vector<QuotaAlteration> entities;
  bool validate_only = false;

  static const CommandKind<AlterQuotas> kKind;
  friend bool operator==(const AlterQuotas&, const AlterQuotas&) = default;
};

struct QuotasImage {
  using Records = TypeList<QuotaRecord>;
  using Commands = TypeList<AlterQuotas>;

  /// Never null. Another pointer means that a quota has changed.
  std::shared_ptr<const Quotas> quotas = std::make_shared<const Quotas>();
};

}  // namespace millrace::controller
