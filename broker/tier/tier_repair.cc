#include "broker/tier/tier_repair.h"

#include <fmt/format.h>

#include "storage/tier/index_codec.h"
#include "storage/tier/object_names.h"

namespace millrace::broker {

std::optional<controller::TierState> TierRepair::advance() {
  if (is_listing_ || !backoff_.is_over(context_)) return std::nullopt;
  if (!is_listed_) {
    // The cluster may have left the store that has the lost uploads.
    stores_ = {context_.store()};
    for (const auto& [store, adopted_at] : context_.backup_status().other_stores)
      stores_.push_back(store);
    list("");
    return std::nullopt;
  }
  const storage::Log& log = *replica_.log;
  if (!manifest_) return controller::TierState{.start = log.log_start(), .end = log.log_start()};
  const auto index = context_.cache.index(replica_.id, *manifest_);
  if (!index) {
    if (!is_pending(index.error())) on_failure(index.error());
    return std::nullopt;
  }
  ReplicaTier repaired;
  repaired.state = with_manifest(*replica_.tier.state, *manifest_, **index);
  if (!repaired.contradicts(log)) return repaired.state;
  on_failure({ErrorCode::kCorrupt,
              manifest_->name + " does not match the leader's log; move the leadership, or delete "
                                "the records below the local start"});
  return std::nullopt;
}

void TierRepair::list(std::string page_token) {
  is_listing_ = true;
  context_.io.send(scope_,
                   {.operation = storage::ObjectOperation::kList,
                    .name = storage::partition_prefix(stores_.back(), replica_.id),
                    .page_token = std::move(page_token)},
                   [this](const auto& response) {
                     response ? on_listed(*response) : on_failure(response.error());
                   });
}

void TierRepair::on_listed(const storage::ObjectResponse& response) {
  for (const storage::ListedObject& object : response.objects) {
    const auto name = storage::parse_object_name(object.name);
    if (!name || name->kind != storage::TierPart::kManifest) continue;
    const Offset end(name->number);
    if (end < replica_.log->log_start() || object.bytes > storage::kTierIndexBytesMax ||
        (manifest_ && manifest_->end <= end))
      continue;
    manifest_ = {storage::TierPart::kManifest,
                 object.name,
                 0,
                 static_cast<std::uint32_t>(object.bytes),
                 end,
                 end};
  }
  if (!response.next_page_token.empty()) return list(response.next_page_token);
  stores_.pop_back();
  if (!stores_.empty()) return list("");
  is_listing_ = false;
  is_listed_ = true;
  context_.io.wake(replica_.id);
}

void TierRepair::on_failure(const Error& error) {
  context_.io.report("the uploaded records end below the local ones, and uploads wait",
                     {error.code, fmt::format("{}-{}: {}", replica_.topic,
                                              replica_.id.partition.value(), error.message)});
  is_listing_ = is_listed_ = false;
  manifest_.reset();
  backoff_.on_failure(context_);
}

}  // namespace millrace::broker
