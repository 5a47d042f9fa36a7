#include "node/config/memory_settings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "base/memory_needs.h"

namespace millrace::node {
namespace {

constexpr const char* kMemorySetting = "millrace.memory.bytes";
constexpr std::uint64_t kMemoryBytesPerLoop = 64 << 20;

void set_default(Settings& settings, const char* name, std::uint64_t value) {
  CHECK(settings.set(name, std::to_string(value), SettingSource::kDefault).has_value());
}

std::uint64_t unsigned_setting(const Settings& settings, const char* name) {
  return static_cast<std::uint64_t>(settings.get_long(name));
}

void lower_budgets(NodeConfig& config) {
  struct Budget {
    const char* setting;
    std::uint64_t parts;  // of the limit, of which the budget gets one
    std::uint64_t copies = 1;
  };
  const std::array budgets{Budget{"millrace.inflight.bytes", 4},
                           Budget{"millrace.groups.bytes", 8},
                           Budget{"millrace.tier.memory.bytes", 8},
                           Budget{"millrace.index.cache.bytes", 16},
                           Budget{"millrace.producers.bytes", 16},
                           Budget{"log.cleaner.dedupe.buffer.size", 16},
                           Budget{"millrace.conditions.index.bytes", 16, config.loops},
                           Budget{"millrace.journal.bytes", 4, 2}};
  std::vector<std::string> raised;
  double excess = 0;
  for (const auto& [setting, parts, copies] : budgets) {
    const std::uint64_t share = config.memory_bytes / parts / copies;
    const std::uint64_t value = unsigned_setting(config.settings, setting);
    if (value <= share) continue;
    if (!config.settings.is_set(setting)) {
      set_default(config.settings, setting, share);
      continue;
    }
    raised.push_back(fmt::format("{} (its share is {})", setting, share));
    excess += static_cast<double>(value - share) * static_cast<double>(copies);
  }
  if (excess <= static_cast<double>(config.memory_bytes) / 4) return;
  config.warnings.push_back(
      fmt::format("{}: too large for a memory limit of {} bytes, so the node may exceed it; remove "
                  "the setting, or give the node more memory",
                  fmt::join(raised, ", "), config.memory_bytes));
}

}  // namespace

Status apply_machine_limits(const MachineLimits& machine, NodeConfig& config) {
  config.memory_bytes = unsigned_setting(config.settings, kMemorySetting);
  if (config.memory_bytes == 0) {
    config.memory_bytes = std::max(machine.memory_bytes, kNodeMemoryBytesMin);
    config.settings.unset(kMemorySetting, SettingSource::kFile);
    set_default(config.settings, kMemorySetting, config.memory_bytes);
  } else if (config.memory_bytes < kNodeMemoryBytesMin) {
    return fail(ErrorCode::kInvalidConfig,
                fmt::format("{}: {} bytes are too few, because a node needs at least {}; raise it, "
                            "or remove it to use the limit of the container or machine",
                            kMemorySetting, config.memory_bytes, kNodeMemoryBytesMin));
  }
  if (config.memory_bytes > machine.memory_bytes) {
    config.warnings.push_back(fmt::format(
        "the container or machine has {} bytes of memory, but the node may use {} ({}, at least "
        "{}), and may be killed under load; give it more memory, or lower the setting",
        machine.memory_bytes, config.memory_bytes, kMemorySetting, kNodeMemoryBytesMin));
  }
  config.loops = unsigned_setting(config.settings, "millrace.loops");
  if (config.loops == 0)
    config.loops = std::min(machine.cores, config.memory_bytes / kMemoryBytesPerLoop);
  lower_budgets(config);
  return {};
}

}  // namespace millrace::node
