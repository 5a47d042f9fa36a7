#pragma once

#include "broker/remote/tier_io.h"
#include "storage/tier/object_names.h"
#include "storage/tier/shared_object.h"

namespace millrace::broker {

/// Collects the new records of a shard's quiet partitions for a moment, and stores them with one
/// PUT (docs/decisions/0050-quiet-partitions-share-objects.md). Owned by the TierHost.
class SharedUploads {
 public:
  /// Gets the manifest once it is stored. Errors: those of SharedObject::manifests, and of the PUT
  /// as kStorageError.
  using Done = std::function<void(Result<storage::SharedManifest>)>;

  /// Both arguments outlive this object.
  SharedUploads(TierIo& io, const std::optional<TierMemory>& memory) : io_(io), memory_(memory) {}

  /// `bytes` is an estimate of the records' size. Requires: the collection is not is_full().
  void add(const CallbackScope& scope, storage::SharedPlan plan, std::uint64_t bytes, Done done);
  [[nodiscard]] bool is_full() const;
  /// Whether the collection is full, or has waited long enough for further partitions.
  [[nodiscard]] bool is_due() const;
  /// Requires: is_due().
  void upload(const storage::ObjectNamer& names);

 private:
  struct Waiter {
    std::weak_ptr<const bool> alive;
    Done done;
  };
  struct Collection {
    std::vector<storage::SharedPlan> plans;
    std::vector<Waiter> waiters;
    std::uint64_t bytes = 0;
    MemoryCharge charge;
    MonotonicTime first_added;
    MonotonicTime last_added;
  };

  void put(const std::string& name, storage::SharedObject object, Collection collection);

  TierIo& io_;
  const std::optional<TierMemory>& memory_;
  CallbackScope scope_;
  Collection next_;
};

}  // namespace millrace::broker
