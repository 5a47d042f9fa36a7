#pragma once

#include "controller/metadata/quota.h"

/// Converts a quota entity to and from protobuf. The record and the command have messages of their
/// own with the same fields.
namespace millrace::controller {

template <class Message>
void fill_quota_entity(const QuotaEntity& from, Message& to) {
  const auto fill = [](const EntityPart& part, auto& message) {
    if (part.kind == EntityPart::Kind::kNamed) message.set_name(part.name);
  };
  if (from.user.is_present()) fill(from.user, *to.mutable_user());
  if (from.client_id.is_present()) fill(from.client_id, *to.mutable_client_id());
  if (from.ip.is_present()) fill(from.ip, *to.mutable_ip());
}

template <class Message>
QuotaEntity read_quota_entity(const Message& from) {
  const auto read = [](bool is_present, const auto& part) {
    if (!is_present) return EntityPart();
    return EntityPart::of(part.has_name() ? std::optional(part.name()) : std::nullopt);
  };
  return {read(from.has_user(), from.user()), read(from.has_client_id(), from.client_id()),
          read(from.has_ip(), from.ip())};
}

}  // namespace millrace::controller
