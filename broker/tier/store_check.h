#pragma once

#include "broker/tier/tier_context.h"

namespace millrace::broker {

/// Proves that this node reads the same bucket as the others, before it uploads or deletes local
/// records. In a cluster without a store, it creates one. Owned by the TierHost.
class StoreCheck {
 public:
  explicit StoreCheck(TierContext& context) : context_(context) {}

  void advance(bool may_create);
  /// The store that this node has read, or zero. It may not be the cluster's yet.
  [[nodiscard]] const Uuid& readable_store() const { return readable_; }
  [[nodiscard]] bool has_passed() const {
    return !readable_.is_zero() && readable_ == context_.store();
  }

 private:
  void create();
  void read(const Uuid& store);
  void on_failure(const Error& error);

  TierContext& context_;
  CallbackScope scope_;
  TierBackoff backoff_;
  Uuid created_;
  Uuid readable_;
  bool is_in_flight_ = false;
};

}  // namespace millrace::broker
