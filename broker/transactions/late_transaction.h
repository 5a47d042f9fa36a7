#pragma once

#include <chrono>
#include <optional>

#include "base/settings/settings.h"
#include "broker/limits.h"
#include "broker/shard_config.h"

namespace millrace::broker {

/// Whether the transaction is open for longer than any producer's timeout allows, so that its
/// coordinator should have aborted it.
inline bool is_late(const std::optional<OpenTransaction>& open, const Settings& settings,
                    TimestampMs now) {
  return open && now - open->since > settings.get_long("transaction.max.timeout.ms") +
                                         std::chrono::milliseconds(kLateTransactionMargin).count();
}

}  // namespace millrace::broker
