#include "broker/tier/shared_uploads.h"

namespace millrace::broker {

namespace {

/// The partitions of a backup arrive one after the other, as their manifests are read.
constexpr Duration kCollectionPause = std::chrono::milliseconds(150);
constexpr Duration kCollectionTimeMax = std::chrono::seconds(1);

}  // namespace

void SharedUploads::add(const CallbackScope& scope, storage::SharedPlan plan, std::uint64_t bytes,
                        Done done) {
  if (next_.plans.empty()) {
    next_.first_added = io_.now();
    next_.charge = {memory_->uploads, 0};
  }
  next_.last_added = io_.now();
  // The manifest exists before and after the change, and encoded.
  next_.bytes += bytes + 3 * plan.base.memory_bytes();
  next_.charge.resize(next_.bytes);
  next_.plans.push_back(std::move(plan));
  next_.waiters.push_back({scope.alive, std::move(done)});
}

bool SharedUploads::is_full() const {
  return next_.plans.size() >= storage::kSharedPartitionsMax ||
         (!next_.plans.empty() && next_.bytes >= memory_->shared_object_bytes);
}

bool SharedUploads::is_due() const {
  return !next_.plans.empty() && (is_full() || io_.now() - next_.last_added >= kCollectionPause ||
                                  io_.now() - next_.first_added >= kCollectionTimeMax);
}

void SharedUploads::upload(const storage::ObjectNamer& names) {
  Collection collection = std::exchange(next_, {});
  const std::string name = names.next(storage::TierPart::kFooter, std::ssize(collection.plans));
  auto build = [name, plans = std::move(collection.plans),
                bytes_max = memory_->shared_object_bytes](storage::FileSystem& files) {
    return storage::build_shared_object(files, name, plans, bytes_max);
  };
  io_.compute(
      scope_, /*is_background=*/true, std::move(build),
      [this, name, collection = std::move(collection)](storage::SharedObject object) mutable {
        put(name, std::move(object), std::move(collection));
      });
}

void SharedUploads::put(const std::string& name, storage::SharedObject object,
                        Collection collection) {
  collection.charge.resize(std::max<std::uint64_t>(collection.bytes, object.body.size()));
  memory_->copy_rate->charge(object.body.size(), io_.now());
  auto done = [manifests = std::move(object.manifests), collection = std::move(collection)](
                  const Result<storage::ObjectResponse>& response) mutable {
    for (std::size_t i = 0; i < manifests.size(); ++i) {
      if (manifests[i] && !response)
        manifests[i] = fail(ErrorCode::kStorageError, response.error().message);
      const Waiter& waiter = collection.waiters[i];
      if (!waiter.alive.expired()) waiter.done(std::move(manifests[i]));
    }
  };
  io_.send(scope_, {storage::ObjectOperation::kPut, name, std::move(object.body)}, std::move(done));
}

}  // namespace millrace::broker
