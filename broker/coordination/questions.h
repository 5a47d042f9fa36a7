#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "base/ids.h"
#include "broker/coordination/tokens.h"

namespace millrace::broker {

/// What a coordinator's host has asked and has no answer to yet, by token. An `Asked` has the `id`
/// of the coordinator's partition and the leader `epoch` in which it was asked.
template <class Asked>
class Questions {
 public:
  explicit Questions(TokenOwner owner) : tokens_(owner) {}

  /// Returns the token that the answer will carry.
  std::uint64_t add(Asked asked) {
    const std::uint64_t token = tokens_.next();
    asked_.emplace(token, std::move(asked));
    return token;
  }

  /// Moves the question into `asked`, and returns its partition among those that are `led`. Null
  /// when it was asked in an earlier leader epoch.
  template <class Led>
  Led* take(std::uint64_t token, std::map<TopicPartitionId, Led>& led, Asked& asked) {
    auto known = asked_.extract(token);
    if (known.empty()) return nullptr;
    asked = std::move(known.mapped());
    const auto found = led.find(asked.id);
    return found != led.end() && found->second.epoch == asked.epoch ? &found->second : nullptr;
  }

 private:
  Tokens tokens_;
  std::map<std::uint64_t, Asked> asked_;
};

}  // namespace millrace::broker
