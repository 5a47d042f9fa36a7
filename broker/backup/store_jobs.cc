#include "broker/backup/store_jobs.h"

#include <fmt/format.h>

#include "broker/tier/store_check.h"

namespace millrace::broker {

using Action = controller::AlterBackups::Action;

void StoreAdoption::start() {
  io_.submit({controller::AlterBackups{Action::kAdoptStore, store_}},
             [this](const auto& /*result*/) {
               io_.send({storage::ObjectOperation::kPut, storage::adoption_name(store_)},
                        [this](const auto& /*response*/) { io_.finish(); });
             });
}

void StoreTest::start() {
  io_.list_all(std::string(storage::kStoresPrefix), [this](const JobIo::Listing& stores) {
    const std::string name = storage::store_object_name(context_.store());
    if (context_.store().is_zero() ||
        std::ranges::count(stores, name, &storage::ListedObject::name) > 0)
      return io_.finish();
    io_.finish(unusable_store({ErrorCode::kNotFound, "the bucket lacks " + name}));
  });
}

void StoreReset::start() {
  if (old_store_.is_zero())
    return io_.finish(
        fail(ErrorCode::kInvalidRequest, "this cluster has no store; run millrace backup enable"));
  if (!context_.has_shared_tiers())
    return io_.finish(fail(ErrorCode::kUnsupportedVersion,
                           "a new store needs millrace.version 6; when all nodes are upgraded, "
                           "run: millrace feature raise millrace.version"));
  context_.io.send(io_.scope(), store_request(old_store_), [this](const auto& response) {
    if (!response && response.error().code == ErrorCode::kNotFound) return reset();
    if (!response) return io_.finish(unusable_store(response.error()));
    io_.finish(fail(ErrorCode::kInvalidRequest,
                    fmt::format("the bucket has this cluster's store; to give it up, first give "
                                "all nodes another millrace.s3.url, or delete the object {}",
                                storage::store_object_name(old_store_))));
  });
}

void StoreReset::reset() {
  if (validate_only_) return io_.finish();
  io_.submit({controller::AlterBackups{Action::kResetStore, old_store_, context_.shard.now.wall}},
             [this](const auto& /*result*/) { reset_at_ = context_.now(); });
}

void StoreReset::on_tick() {
  constexpr Duration kOldErrorTime = std::chrono::seconds(2);  // until the StoreCheck has its turn
  if (!reset_at_) return;
  if (context_.can_use_store()) {
    response_.store = context_.store().to_string();
    return io_.finish();
  }
  if (context_.store_error && context_.now() - *reset_at_ >= kOldErrorTime)
    io_.finish(fail(
        context_.store_error->code,
        "the old store is given up, but this node cannot use a new one yet, and keeps trying: " +
            context_.store_error->message));
}

}  // namespace millrace::broker
