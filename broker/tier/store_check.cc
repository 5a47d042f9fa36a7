#include "broker/tier/store_check.h"

#include "storage/tier/object_names.h"

namespace millrace::broker {

namespace {

constexpr Duration kStoreCheckTimeout = std::chrono::seconds(10);

std::string store_content(const Uuid& store) {
  return "Millrace store " + store.to_string() + "\n";
}

}  // namespace

void StoreCheck::advance(bool may_create) {
  if (is_in_flight_ || context_.can_use_store() || !backoff_.is_over(context_)) return;
  if (!context_.shard.config.tier)
    return on_failure({ErrorCode::kInvalidConfig,
                       "this node has no bucket; set millrace.s3.url as on the other nodes"});
  for (Uuid* const id : {&created_, &context_.readable_store}) {
    if (context_.backup_status().other_stores.contains(*id)) *id = {};
  }
  if (context_.store().is_zero()) {
    if (may_create && (created_.is_zero() || context_.readable_store != created_)) create();
    return;
  }
  if (!created_.is_zero() && created_ != context_.store()) {  // another shard was first
    context_.readable_store = {};
    context_.io.send(scope_,
                     {storage::ObjectOperation::kDelete,
                      storage::store_object_name(std::exchange(created_, {}))},
                     [](const auto& /*response*/) {});
  }
  read(context_.store());
}

void StoreCheck::create() {
  if (created_.is_zero()) created_ = Uuid::random(context_.random);
  is_in_flight_ = true;
  context_.io.send(
      scope_,
      {.operation = storage::ObjectOperation::kPut,
       .name = storage::store_object_name(created_),
       .body = BytesChain(SharedBytes::copy_of(as_bytes(store_content(created_)))),
       .timeout = kStoreCheckTimeout},
      [this](const auto& response) { response ? read(created_) : on_failure(response.error()); });
}

void StoreCheck::read(const Uuid& store) {
  is_in_flight_ = true;
  const std::string name = storage::store_object_name(store);
  const auto done = [this, store, name](const Result<storage::ObjectResponse>& response) {
    if (!response) return on_failure(response.error());
    if (as_text(response->body.view()) != store_content(store))
      return on_failure({ErrorCode::kCorrupt, "object " + name + " has the wrong content"});
    is_in_flight_ = false;
    context_.readable_store = store;
    context_.store_error.reset();
  };
  context_.io.send(
      scope_, {.name = name, .bytes = store_content(store).size(), .timeout = kStoreCheckTimeout},
      done);
}

void StoreCheck::on_failure(const Error& error) {
  is_in_flight_ = false;
  context_.store_error = error;
  backoff_.on_failure(context_);
  context_.io.report(
      "this node cannot use the cluster's bucket, and keeps all records on disk; check its "
      "millrace.s3 settings and credentials",
      error);
}

}  // namespace millrace::broker
