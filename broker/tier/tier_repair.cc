#include "broker/tier/tier_repair.h"

#include <fmt/format.h>

#include "storage/tier/index_codec.h"
#include "storage/tier/object_names.h"

namespace millrace::broker {

std::optional<controller::TierState> TierRepair::advance() {
  if (is_listing_ || !backoff_.is_over(context_)) return std::nullopt;
  if (!is_listed_) {
    folders_ = {std::string(storage::kStoresPrefix)};
    add_folders_of(context_.store());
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

void TierRepair::add_folders_of(const Uuid& store) {
  folders_.insert(folders_.begin(),
                  {storage::partition_prefix(store, replica_.id), storage::shared_prefix(store)});
}

/// The cluster may have left the store that has the lost uploads. A store without its own object
/// was given up by `backup reset`, and its manifests may name objects that are gone.
void TierRepair::add_other_stores(const storage::ObjectResponse& stores) {
  for (const auto& [store, adopted_at] : context_.backup_status().other_stores) {
    if (std::ranges::count(stores.objects, storage::store_object_name(store),
                           &storage::ListedObject::name) > 0)
      add_folders_of(store);
  }
}

void TierRepair::list(std::string page_token) {
  is_listing_ = true;
  context_.io.send(scope_,
                   {.operation = storage::ObjectOperation::kList,
                    .name = folders_.back(),
                    .page_token = std::move(page_token)},
                   [this](const auto& response) {
                     response ? on_listed(*response) : on_failure(response.error());
                   });
}

void TierRepair::consider(const storage::TierEntry& manifest) {
  if (manifest.end >= replica_.log->log_start() && (!manifest_ || manifest.end < manifest_->end))
    manifest_ = manifest;
}

/// The lost commits have followed the last one that the metadata has.
std::int64_t TierRepair::first_lost_round() const {
  const controller::TierState& state = *replica_.tier.state;
  const auto name = storage::parse_object_name(state.manifest);
  const std::int64_t round = context_.backup_status().round;
  // A restored manifest has a round of another cluster.
  return name && name->round <= round ? name->round : 0;
}

void TierRepair::on_listed(const storage::ObjectResponse& response) {
  if (folders_.back() == storage::kStoresPrefix) add_other_stores(response);
  const std::int64_t first_round = first_lost_round();
  for (const storage::ListedObject& object : response.objects) {
    const auto name = storage::parse_object_name(object.name);
    if (!name) continue;
    const Offset end(name->number);
    if (name->kind == storage::TierPart::kManifest && object.bytes <= storage::kTierIndexBytesMax)
      consider({name->kind, object.name, 0, static_cast<std::uint32_t>(object.bytes), end, end});
    if (!folders_.back().ends_with("/shared/") || name->round < first_round ||
        std::cmp_greater(name->number, storage::kSharedPartitionsMax))
      continue;
    directories_.emplace(
        name->round, storage::directory_entry(object.name, static_cast<std::size_t>(name->number)));
    if (directories_.size() > kSearchedDirectoriesMax) directories_.erase(directories_.begin());
  }
  if (!response.next_page_token.empty()) return list(response.next_page_token);
  folders_.pop_back();
  folders_.empty() ? read_next_directory() : list("");
}

/// The newest first, because the lost commits were the last ones.
void TierRepair::read_next_directory() {
  if (manifest_ || directories_.empty()) {
    directories_.clear();
    is_listing_ = false;
    is_listed_ = true;
    return context_.io.wake(replica_.id);
  }
  const storage::TierEntry directory = directories_.extract(std::prev(directories_.end())).mapped();
  const auto done = [this, directory](const Result<storage::ObjectResponse>& response) {
    if (!response && response.error().code == ErrorCode::kNotFound)
      return read_next_directory();  // swept
    if (!response) return on_failure(response.error());
    const auto manifests = storage::find_shared_manifests(response->body, directory, replica_.id);
    if (!manifests) return on_failure(manifests.error());
    for (const storage::TierEntry& manifest : *manifests) consider(manifest);
    read_next_directory();
  };
  context_.io.send(scope_, {.name = directory.name, .position = 0, .bytes = directory.stored_bytes},
                   done);
}

void TierRepair::on_failure(const Error& error) {
  context_.io.report("the uploaded records end below the local ones, and uploads wait",
                     {error.code, fmt::format("{}-{}: {}", replica_.topic,
                                              replica_.id.partition.value(), error.message)});
  is_listing_ = is_listed_ = false;
  manifest_.reset();
  directories_.clear();
  backoff_.on_failure(context_);
}

}  // namespace millrace::broker
