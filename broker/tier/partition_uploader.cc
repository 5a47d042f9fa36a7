#include "broker/tier/partition_uploader.h"

#include <fmt/format.h>

#include "broker/planted.h"
#include "storage/tier/index_codec.h"
#include "storage/tier/object_names.h"
#include "storage/tier/tier_retention.h"

namespace millrace::broker {

namespace {

/// The most data objects that are not committed yet, of one partition.
constexpr std::size_t kUncommittedObjectsMax = 16;
/// Longer than the time between two advances of a partition.
constexpr Duration kJoinTime = std::chrono::seconds(2);

/// Further shared entries would make the manifest grow without a limit, because merges fail.
bool has_too_many_shared_entries(const storage::TierIndex& manifest) {
  return std::cmp_greater_equal(
      std::ranges::count_if(manifest.entries, &storage::TierEntry::is_shared),
      2 * kSharedEntriesMax);
}

}  // namespace

Offset PartitionUploader::upload_limit() const {
  return planted(Bug::kUploadBeyondStable) ? replica_.high_watermark
                                           : replica_.last_stable_offset();
}

storage::ObjectNamer PartitionUploader::names() {
  pipeline_.round = oldest_round();
  return context_.names(storage::partition_prefix(pipeline_.store, replica_.id));
}

Offset PartitionUploader::next_offset() const {
  if (!pipeline_.uploads.empty()) return pipeline_.uploads.back().entry.end;
  return pipeline_.extends_copy ? copy_.next_offset() : pipeline_.base_end;
}

void PartitionUploader::reset_pipeline() {
  pipeline_ = {
      .base_manifest = state().manifest, .base_end = state().end, .store = context_.store()};
}

void PartitionUploader::advance() {
  follow_committed_state();
  if (pipeline_.store != context_.store() || oldest_round() < context_.backup_status().floor)
    reset_pipeline();
  const Offset requested = context_.backup_status().uploads_requested_of(replica_.id.topic_id);
  if (requested > seen_request_ && replica_.is_high_watermark_current()) {
    seen_request_ = requested;
    requested_end_ = replica_.high_watermark;
  }
  advance_whole_copy();
  merge_.advance();
  const storage::TierConfig& config = replica_.log->config().tier;
  const auto update = [&](std::optional<MonotonicTime>& since, Offset end) {
    const bool has_records = config.uploads() && end < upload_limit();
    since = has_records ? std::optional(since.value_or(context_.now())) : std::nullopt;
  };
  update(waiting_since_, next_offset());
  update(replica_.tier.pending_since, state().end);
  const bool has_stored_object = !pipeline_.uploads.empty() && pipeline_.uploads.front().is_stored;
  const bool has_merge =
      merge_.is_stored() && !pipeline_.extends_copy && backoff_.is_over(context_);
  if (!pipeline_.has_manifest && (has_stored_object || has_merge)) write_manifest();
}

/// A copy pauses while a backup waits for the newest records.
void PartitionUploader::advance_whole_copy() {
  copy_.advance();
  const bool is_finishing = pipeline_.extends_copy && pipeline_.has_manifest;
  const bool has_request = state().end < std::min(requested_end_, upload_limit());
  const bool extends_copy =
      copy_.is_running() && (copy_.is_required() || is_finishing || !has_request);
  if (extends_copy != pipeline_.extends_copy) {
    reset_pipeline();
    pipeline_.extends_copy = extends_copy;
    if (extends_copy) pipeline_.round = copy_.round();
  }
  if (!extends_copy || pipeline_.has_manifest) return;
  std::vector<Upload>& uploads = pipeline_.uploads;
  for (; !uploads.empty() && uploads.front().is_stored &&
         uploads.front().entry.end < copy_.wanted_end();
       uploads.erase(uploads.begin())) {
    copy_.index().entries.push_back(std::move(uploads.front().entry));
    copy_.index().end_state = std::move(uploads.front().end_state);
  }
}

/// DeleteRecords may pass the tier's end more often than an upload takes.
void PartitionUploader::follow_emptied_tier() {
  if (!state().is_empty() || state().end < pipeline_.base_end || pipeline_.extends_copy) return;
  std::vector<Upload>& uploads = pipeline_.uploads;
  if ((!uploads.empty() && uploads.back().entry.end <= state().end) ||
      (pipeline_.uncommitted && pipeline_.uncommitted->end <= state().end))
    return reset_pipeline();
  std::erase_if(uploads, [&](const Upload& each) { return each.entry.end <= state().end; });
  pipeline_.base_manifest.clear();
  pipeline_.base_end = state().end;
}

void PartitionUploader::follow_committed_state() {
  follow_emptied_tier();
  if (state().manifest == pipeline_.base_manifest && state().end == pipeline_.base_end) return;
  if (!pipeline_.uncommitted || pipeline_.uncommitted->manifest != state().manifest)
    return reset_pipeline();
  std::erase_if(pipeline_.uploads,
                [&](const Upload& each) { return each.entry.end <= state().end; });
  if (std::exchange(pipeline_.extends_copy, false)) copy_.on_committed();
  pipeline_.uncommitted.reset();
  pipeline_.has_manifest = false;
  pipeline_.base_manifest = state().manifest;
  pipeline_.base_end = state().end;
  pipeline_.round =
      pipeline_.uploads.empty() ? pipeline_.building_round : pipeline_.uploads.front().round;
  replica_.tier.pending_since.reset();
  backoff_.on_success();
}

std::uint64_t PartitionUploader::uncommitted_bytes() const {
  std::uint64_t bytes = 0;
  for (const Upload& each : pipeline_.uploads) {
    if (pipeline_.uncommitted && each.entry.end <= pipeline_.uncommitted->end)
      bytes += each.entry.record_bytes;
  }
  return bytes;
}

bool PartitionUploader::is_quiet() const {
  return context_.has_shared_tiers() && !pipeline_.extends_copy && pipeline_.uploads.empty() &&
         storage::estimated_bytes(*replica_.log, next_offset(), upload_limit()) <=
             context_.shard.config.tier->quiet_bytes_max();
}

Duration PartitionUploader::interval() const {
  const std::int64_t local_ms = replica_.log->config().tier.local_retention_ms;
  const bool is_shorter =
      local_ms >= 0 && local_ms < context_.upload_interval / std::chrono::milliseconds(1);
  return is_shorter ? std::chrono::milliseconds(local_ms) : context_.upload_interval;
}

bool PartitionUploader::has_waited() const {
  const Duration waited = context_.now() - *waiting_since_;
  return waited >= interval() ||
         (waited >= interval() / 2 && context_.last_timed_upload &&
          context_.now() - *context_.last_timed_upload < kJoinTime && is_quiet());
}

bool PartitionUploader::wants_to_upload() const {
  const storage::Log& log = *replica_.log;
  if (!waiting_since_ || pipeline_.building_round ||
      pipeline_.uploads.size() >= kUncommittedObjectsMax || !backoff_.is_over(context_) ||
      next_offset() < log.log_start() || next_offset() >= upload_limit() ||
      (pipeline_.has_manifest && pipeline_.uploads.empty()))
    return false;
  if (pipeline_.extends_copy ? log.compactor().is_running() : copy_.is_required()) return false;
  // Small objects would follow each other as fast as they can be built.
  const std::size_t object_bytes = context_.shard.config.tier->object_bytes;
  const bool may_be_small =
      pipeline_.uploads.empty() || pipeline_.uploads.back().entry.record_bytes >= object_bytes;
  const bool is_due =
      may_be_small && (pipeline_.extends_copy || next_offset() < requested_end_ || has_waited());
  return is_due || storage::estimated_bytes(log, next_offset(), upload_limit()) >= object_bytes;
}

bool PartitionUploader::wants_to_merge() const {
  return !pipeline_.has_manifest && !copy_.is_running() && merge_.is_due();
}

/// Returns nothing while the manifest is being read, or if that has failed.
std::optional<storage::TierIndex> PartitionUploader::base_index() {
  if (pipeline_.extends_copy) return copy_.index();
  if (state().is_empty()) return copy_.new_index();
  const auto manifest = context_.cache.index(replica_.id, manifest_entry(state()));
  if (manifest) return **manifest;
  if (!is_pending(manifest.error())) on_failure(manifest.error());
  return std::nullopt;
}

void PartitionUploader::upload_next() {
  if (wants_to_merge()) merge_.start();
  if (!wants_to_upload()) return;
  std::optional<storage::TierIndex> base;
  if (pipeline_.uploads.empty()) {
    base = base_index();
    if (!base) return;
  }
  auto plan = storage::plan_upload(
      *replica_.log, next_offset(), upload_limit(),
      {names().next(storage::TierPart::kFooter, next_offset().value()),
       context_.shard.config.tier->object_bytes,
       base ? base->end_state : pipeline_.uploads.back().end_state, context_.shard.now.wall});
  if (!plan) return on_failure(plan.error());
  pipeline_.building_round = context_.backup_status().round;
  if (is_quiet() && !has_too_many_shared_entries(*base) &&
      base->memory_bytes() < storage::kTierIndexBytesMax / 8)
    return share(std::move(*plan), std::move(*base));
  build_object(std::move(*plan));
}

void PartitionUploader::build_object(storage::UploadPlan plan) {
  const TierMemory& memory = *context_.shard.config.tier;
  auto done = [this, round = *pipeline_.building_round, reads = plan.reads, limit = upload_limit(),
               charge = MemoryCharge(memory.uploads, memory.object_bytes)](
                  Result<storage::DataObject> object) mutable {
    pipeline_.building_round.reset();
    context_.io.wake(replica_.id);
    if (!object) return on_build_failed(reads, object.error());
    if (object->entry.end >= limit) waiting_since_.reset();
    put_object(std::move(*object), round, std::move(charge));
  };
  context_.io.compute(
      pipeline_.scope, /*is_background=*/true,
      [plan = std::move(plan)](storage::FileSystem& files) {
        return storage::build_data_object(files, plan);
      },
      std::move(done));
}

void PartitionUploader::share(storage::UploadPlan plan, storage::TierIndex base) {
  pipeline_.has_manifest = true;
  if (context_.now() - *waiting_since_ >= interval()) context_.last_timed_upload = context_.now();
  context_.cache.mark_read(manifest_entry(state()));
  auto done = [this, round = *pipeline_.building_round, reads = plan.reads,
               limit = upload_limit()](Result<storage::SharedManifest> manifest) {
    pipeline_.building_round.reset();
    context_.io.wake(replica_.id);
    if (manifest) {
      if (manifest->entry.end >= limit) waiting_since_.reset();
      return on_shared(std::move(*manifest), round);
    }
    pipeline_.has_manifest = false;
    if (manifest.error().code == ErrorCode::kStorageError) return on_failure(manifest.error());
    if (!is_pending(manifest.error())) on_build_failed(reads, manifest.error());
  };
  context_.shared_uploads.add(
      pipeline_.scope, {replica_.id, std::move(plan), std::move(base), state().start},
      storage::estimated_bytes(*replica_.log, next_offset(), upload_limit()), std::move(done));
}

void PartitionUploader::on_shared(storage::SharedManifest manifest, std::int64_t round) {
  const storage::TierEndState& end_state = manifest.index.end_state;
  pipeline_.uploads.push_back(
      {manifest.index.entries.back(),
       end_state,
       {context_.shard.config.tier->uploads, 2 * end_state.producer_snapshot.size()},
       round,
       true});
  on_manifest_stored(manifest.entry, std::move(manifest.index));
}

void PartitionUploader::on_build_failed(const std::vector<storage::ReadPlan>& reads,
                                        const Error& error) {
  if (std::ranges::any_of(reads, [&](const auto& read) { return replica_.log->outdated(read); }))
    return;
  if (is_read_failure(error))
    replica_.context.read_failures.push_back({replica_.id, reads.front().from, error});
  on_failure(error);
}

void PartitionUploader::put_object(storage::DataObject object, std::int64_t round,
                                   MemoryCharge charge) {
  const std::shared_ptr<MemoryBudget>& budget = context_.shard.config.tier->uploads;
  const std::uint64_t kept_bytes = std::max(budget->limit() / kUncommittedObjectsOfNodeMax,
                                            2 * object.end_state.producer_snapshot.size());
  pipeline_.uploads.push_back({object.entry,
                               std::move(object.end_state),
                               {budget, kept_bytes},
                               round,
                               planted(Bug::kCommitBeforePut)});
  charge.resize(object.body.size());
  context_.shard.config.tier->copy_rate->charge(object.body.size(), context_.now());
  auto done = [this, end = object.entry.end, charge = std::move(charge)](const auto& response) {
    if (!response) return on_failure(response.error());
    for (Upload& each : pipeline_.uploads) each.is_stored = each.is_stored || each.entry.end == end;
    context_.io.wake(replica_.id);
  };
  context_.io.send(pipeline_.scope,
                   {storage::ObjectOperation::kPut, object.entry.name, std::move(object.body)},
                   std::move(done));
}

void PartitionUploader::write_manifest() {
  std::optional<storage::TierIndex> index = base_index();
  if (!index) return;
  bool has_changed = false;
  if (merge_.is_stored() && !pipeline_.extends_copy) {
    const std::int64_t round = merge_.round();
    const Result<bool> applied = merge_.apply_to(*index);
    if (!applied && is_pending(applied.error())) return;
    has_changed = applied.value_or(false);
    if (has_changed) pipeline_.round = std::min(oldest_round(), round);
  }
  for (const Upload& upload : pipeline_.uploads) {
    if (!upload.is_stored) break;
    index->entries.push_back(upload.entry);
    index->end_state = upload.end_state;
    has_changed = true;
  }
  if (!has_changed) return;
  context_.cache.mark_read(manifest_entry(state()));
  pipeline_.has_manifest = true;
  put_manifest(context_, pipeline_.scope,
               storage::encode_manifest(std::move(*index), state().start, names()),
               [this](Result<storage::EncodedManifest> stored) {
                 stored ? on_manifest_stored(stored->entry, std::move(stored->index))
                        : on_failure(stored.error());
               });
}

void PartitionUploader::on_manifest_stored(const storage::TierEntry& entry,
                                           storage::TierIndex index) {
  pipeline_.uncommitted = with_manifest(state(), entry, index);
  context_.cache.insert(entry, std::move(index));
  context_.io.wake(replica_.id);
}

void PartitionUploader::on_failure(const Error& error) {
  context_.io.report("records cannot be uploaded, and stay on disk",
                     {error.code, fmt::format("{}-{}: {}", replica_.topic,
                                              replica_.id.partition.value(), error.message)});
  reset_pipeline();
  waiting_since_ = replica_.tier.pending_since;
  backoff_.on_failure(context_);
}

}  // namespace millrace::broker
