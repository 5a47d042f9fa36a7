#include "node/kafka_listener/admission.h"

#include <algorithm>

#include "base/check.h"
#include "base/ip_address.h"
#include "base/settings/listener_prefix.h"

namespace millrace::node {
namespace {

/// As in Kafka. So even a rate of 0 admits one connection a second, with which it can be raised.
constexpr Duration kAcceptDelayMax = std::chrono::seconds(1);
constexpr double kCreationRateMin = 0.001;

std::string address_of_client(const std::string& ip) {
  return canonical_ip_address(ip).value_or(ip);
}

}  // namespace

void Admission::set_limits(AdmissionLimits limits) {
  const MutexLock lock(mutex_);
  limits_ = std::move(limits);
  node_.creations.reset();
  for (auto& [listener, usage] : by_listener_) usage.creations.reset();
}

void Admission::set_quotas(std::shared_ptr<const controller::Quotas> quotas) {
  const MutexLock lock(mutex_);
  quotas_ = std::move(quotas);
}

ConnectionCaps Admission::caps_of(const std::string& listener) const {
  const auto found = limits_.by_listener.find(listener);
  return found == limits_.by_listener.end() ? ConnectionCaps() : found->second;
}

Duration Admission::accept_delay(const std::string& listener, MonotonicTime now) const {
  const auto delay_of = [&](const Usage& usage) {
    return usage.creations ? usage.creations->debt(now) : Duration(0);
  };
  const MutexLock lock(mutex_);
  const auto own = by_listener_.find(listener);
  return std::max(delay_of(node_), own == by_listener_.end() ? Duration(0) : delay_of(own->second));
}

std::optional<Admission::Refusal> Admission::check_counts(const std::string& listener,
                                                          const std::string& address) const {
  if (node_.connections >= limits_.node.connections_max) return Refusal{"max.connections"};
  const auto own = by_listener_.find(listener);
  if (own != by_listener_.end() && own->second.connections >= caps_of(listener).connections_max)
    return Refusal{listener_prefix(listener) + "max.connections"};
  const auto counted = by_address_.find(address);
  const std::size_t count = counted == by_address_.end() ? 0 : counted->second;
  const auto overridden = limits_.per_ip_overrides.find(address);
  if (overridden != limits_.per_ip_overrides.end()) {
    if (count >= overridden->second) return Refusal{"max.connections.per.ip.overrides"};
  } else if (count >= limits_.per_ip_max) {
    return Refusal{"max.connections.per.ip"};
  }
  return std::nullopt;
}

bool Admission::try_charge_address(const std::string& address, MonotonicTime now) {
  const std::optional<double> rate = controller::find_connection_rate(*quotas_, address);
  if (!rate) return true;
  TokenBucket& bucket = address_rates_.try_emplace(address, *rate, burst_).first->second;
  bucket.set_rate(*rate, now);
  if (bucket.available(now) < 1) return false;
  bucket.spend(1, now);
  return true;
}

void Admission::add_connection(Usage& usage, const ConnectionCaps& caps, MonotonicTime now) const {
  ++usage.connections;
  if (!caps.creation_rate) return;
  if (!usage.creations)
    usage.creations.emplace(std::max(*caps.creation_rate, kCreationRateMin), burst_,
                            kAcceptDelayMax);
  usage.creations->spend(1, now);
}

std::optional<Admission::Refusal> Admission::admit(const std::string& listener,
                                                   const std::string& ip, MonotonicTime now) {
  const std::string address = address_of_client(ip);
  const MutexLock lock(mutex_);
  std::optional<Refusal> refusal = check_counts(listener, address);
  if (!refusal && !try_charge_address(address, now))
    refusal = Refusal{"connection_creation_rate", /*is_delayed=*/true};
  if (refusal) {
    ++refusals_[refusal->limit];
    return refusal;
  }
  ++by_address_[address];
  add_connection(node_, limits_.node, now);
  add_connection(by_listener_[listener], caps_of(listener), now);
  return std::nullopt;
}

void Admission::leave(const std::string& listener, const std::string& ip) {
  const std::string address = address_of_client(ip);
  const MutexLock lock(mutex_);
  const auto found = by_address_.find(address);
  CHECK(found != by_address_.end() && node_.connections > 0);
  if (--found->second == 0) by_address_.erase(found);
  --by_listener_.at(listener).connections;
  --node_.connections;
}

void Admission::sweep(MonotonicTime now) {
  const MutexLock lock(mutex_);
  absl::erase_if(address_rates_, [&](const auto& each) { return each.second.is_full(now); });
}

std::map<std::string, std::uint64_t> Admission::refusals() const {
  const MutexLock lock(mutex_);
  return refusals_;
}

}  // namespace millrace::node
