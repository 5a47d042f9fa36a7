#include "node/assembly/listener_options.h"

#include <algorithm>

#include "base/settings/address_limit.h"
#include "base/settings/listener_prefix.h"
#include "node/log/log.h"

namespace millrace::node {
namespace {

/// A limit that is altered while the node runs leaves so many, or nobody could raise it again.
constexpr std::size_t kConnectionsToAlter = 10;

std::size_t connection_limit(const Settings& settings, const std::string& name) {
  const auto limit = static_cast<std::size_t>(settings.get_long(name));
  return settings.value(name).source == SettingSource::kFile ? limit
                                                             : std::max(limit, kConnectionsToAlter);
}

/// `unlimited` stands for max.connections=0.
ConnectionCaps caps_with_prefix(const Settings& settings, const std::string& prefix,
                                std::size_t unlimited) {
  const std::int64_t rate = settings.get_long(prefix + "max.connection.creation.rate");
  const std::string count = prefix + "max.connections";
  return {settings.get_long(count) == 0 ? unlimited : connection_limit(settings, count),
          rate < INT32_MAX ? std::optional(static_cast<double>(rate)) : std::nullopt};
}

std::map<std::string, std::size_t> per_ip_overrides_of(const Settings& settings) {
  std::map<std::string, std::size_t> overrides;
  for (const std::string& entry : settings.get_list(kAddressLimitsSetting)) {
    if (const auto limit = parse_address_limit(entry); limit && limit->address) {
      overrides[*limit->address] = limit->connections_max;
      continue;
    }
    // The warnings of the NodeConfig cover the node's file.
    if (settings.value(kAddressLimitsSetting).source == SettingSource::kFile) continue;
    warn_once(
        "override " + entry,
        "an entry of max.connections.per.ip.overrides has no effect: write ADDRESS:COUNT with "
        "an IP address, because host names are not looked up",
        {{"entry", entry}});
  }
  return overrides;
}

void apply_memory_limit(const NodeConfig& config, KafkaListener::Options& options) {
  const auto in_flight =
      static_cast<std::uint64_t>(config.settings.get_long("millrace.inflight.bytes"));
  options.memory = ClientMemory(in_flight);
  // A leader holds a request twice while it replicates the records, and gRPC copies them again.
  for (const auto& [bytes, name] :
       {std::pair(2 * in_flight, "twice millrace.inflight.bytes"),
        std::pair(config.memory_bytes / 8, "an eighth of millrace.memory.bytes")}) {
    if (bytes >= options.limits.request_bytes_max) continue;
    options.limits.request_bytes_max = bytes;
    options.limits.request_limit_name = name;
  }
  // Socket buffers count against a container's limit. Those of 512 slow consumers get a quarter.
  constexpr std::uint64_t kKernelDefault = 4 << 20;
  if (const std::uint64_t unsent = config.memory_bytes / 4 / 512; unsent < kKernelDefault)
    options.unsent_bytes_max = static_cast<int>(unsent);
}

}  // namespace

AdmissionLimits admission_limits_of(const Settings& settings,
                                    const std::vector<ListenerSpec>& listeners,
                                    std::size_t connections_by_files) {
  AdmissionLimits limits{caps_with_prefix(settings, "", connections_by_files),
                         {},
                         connection_limit(settings, "max.connections.per.ip"),
                         per_ip_overrides_of(settings)};
  for (const ListenerSpec& listener : listeners) {
    limits.by_listener[listener.name] =
        caps_with_prefix(settings, listener_prefix(listener.name), SIZE_MAX);
  }
  return limits;
}

KafkaListener::Options listener_options_of(const NodeConfig& config,
                                           std::size_t connections_by_files) {
  const Settings& settings = config.settings;
  const auto number = [&](const char* name) {
    return static_cast<std::uint64_t>(settings.get_long(name));
  };
  KafkaListener::Options options;
  options.limits.request_bytes_max = number("socket.request.max.bytes");
  options.limits.in_flight_bytes_max = number("millrace.connection.inflight.bytes");
  options.limits.idle_timeout = idle_timeout_of(settings.get_long("connections.max.idle.ms"));
  options.admission = admission_limits_of(settings, config.listeners.clients, connections_by_files);
  options.bursts = {std::min<std::chrono::seconds>(
                        std::chrono::hours(24),
                        std::chrono::seconds(settings.get_long("quota.window.num") *
                                             settings.get_long("quota.window.size.seconds"))),
                    std::chrono::seconds(settings.get_long("controller.quota.window.num") *
                                         settings.get_long("controller.quota.window.size.seconds")),
                    std::chrono::seconds(settings.get_long("quota.window.size.seconds"))};
  apply_memory_limit(config, options);
  return options;
}

}  // namespace millrace::node
