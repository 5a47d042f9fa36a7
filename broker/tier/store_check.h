#pragma once

#include "broker/tier/tier_context.h"

namespace millrace::broker {

/// Proves that this node reads the same bucket as the others, before it uploads or deletes local
/// records. In a cluster without a store, it creates one. Owned by the TierHost.
class StoreCheck {
 public:
  explicit StoreCheck(TierContext& context) : context_(context) {}

  void advance(bool may_create);

 private:
  void create();
  void read(const Uuid& store);
  void on_failure(const Error& error);

  TierContext& context_;
  CallbackScope scope_;
  TierBackoff backoff_;
  Uuid created_;
  bool is_in_flight_ = false;
};

}  // namespace millrace::broker
