#include "broker/share/share_records.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

namespace millrace::broker {

namespace {

constexpr auto kRenewType = static_cast<std::int8_t>(AcknowledgeType::kRenew);

/// Returns why the acknowledgement is malformed, or null.
const char* fault_of(const Acknowledgement& each, Offset previous_last) {
  if (each.first < Offset(0) || each.last < each.first ||
      each.last.value() == std::numeric_limits<std::int64_t>::max())
    return "is not a range of offsets";
  if (each.first <= previous_last) return "does not follow the previous range";
  if (each.types.size() != 1 && std::cmp_not_equal(each.types.size(), each.last - each.first + 1))
    return "needs one type, or one for each offset";
  if (std::ranges::any_of(each.types, [](auto type) { return type < 0 || type > kRenewType; }))
    return "has an unknown type";
  return nullptr;
}

}  // namespace

ShareOutcome validate_acknowledgements(std::span<const Acknowledgement> acknowledgements,
                                       bool is_renewal) {
  Offset previous_last = kNoOffset;
  for (const Acknowledgement& each : acknowledgements) {
    if (const char* const fault = fault_of(each, std::exchange(previous_last, each.last))) {
      return {kafka::KafkaError::kInvalidRequest,
              fmt::format("the acknowledgement of {} to {} {}", each.first.value(),
                          each.last.value(), fault)};
    }
  }
  if (!is_renewal && has_renewal(acknowledgements))
    return {kafka::KafkaError::kInvalidRequest, "a renewal needs the flag IsRenewAck of version 2"};
  return {};
}

bool has_renewal(std::span<const Acknowledgement> acknowledgements) {
  return std::ranges::any_of(acknowledgements, [](const Acknowledgement& each) {
    return std::ranges::count(each.types, kRenewType) > 0;
  });
}

}  // namespace millrace::broker
