#pragma once

#include <type_traits>
#include <variant>

#include "broker/shard_message.h"

namespace millrace::broker {

/// Returns the message's body if it has this type, whatever its subject; otherwise null.
template <class Body>
const Body* body_if(const ShardMessage& message) {
  const Body* found = nullptr;
  const auto check = [&found]<class Type>(const Type& body) {
    if constexpr (std::is_same_v<Type, Body>) found = &body;
  };
  std::visit([&check](const auto& subject) { std::visit(check, subject); }, message.body);
  return found;
}

}  // namespace millrace::broker
