#include "broker/tier/partition_uploader.h"

#include <fmt/format.h>

#include "broker/planted.h"
#include "storage/tier/index_codec.h"
#include "storage/tier/object_names.h"
#include "storage/tier/tier_retention.h"

namespace millrace::broker {

namespace {

/// The most data objects that are not committed yet, of a partition and of a node.
constexpr std::size_t kUncommittedObjectsMax = 16;
constexpr std::size_t kUncommittedObjectsOfNodeMax = 256;

}  // namespace

Offset PartitionUploader::upload_limit() const {
  return planted(Bug::kUploadBeyondStable) ? replica_.high_watermark
                                           : replica_.last_stable_offset();
}

std::string PartitionUploader::prefix() const {
  return storage::partition_prefix(context_.store(), replica_.id);
}

void PartitionUploader::advance() {
  follow_committed_state();
  const storage::TierConfig& config = replica_.log->config().tier;
  const auto update = [&](std::optional<MonotonicTime>& since, Offset end) {
    const bool has_records = config.is_enabled && !config.is_copy_disabled && end < upload_limit();
    since = has_records ? std::optional(since.value_or(context_.now())) : std::nullopt;
  };
  update(waiting_since_, next_offset());
  update(replica_.tier.pending_since, state().end);
  if (!pipeline_.has_manifest && !pipeline_.uploads.empty() && pipeline_.uploads.front().is_stored)
    write_manifest();
}

void PartitionUploader::follow_committed_state() {
  if (state().manifest == pipeline_.base_manifest && state().end == pipeline_.base_end) return;
  if (pipeline_.uncommitted && pipeline_.uncommitted->manifest == state().manifest) {
    std::erase_if(pipeline_.uploads,
                  [&](const Upload& each) { return each.entry.end <= state().end; });
    pipeline_.uncommitted.reset();
    pipeline_.has_manifest = false;
    replica_.tier.pending_since.reset();
    backoff_.on_success();
  } else {
    pipeline_ = {};
  }
  pipeline_.base_manifest = state().manifest;
  pipeline_.base_end = state().end;
}

bool PartitionUploader::wants_to_upload() const {
  const storage::Log& log = *replica_.log;
  if (!waiting_since_ || pipeline_.is_building ||
      pipeline_.uploads.size() >= kUncommittedObjectsMax || !backoff_.is_over(context_) ||
      next_offset() < log.log_start() || next_offset() >= upload_limit())
    return false;
  const auto waited =
      std::chrono::duration_cast<std::chrono::milliseconds>(context_.now() - *waiting_since_);
  const std::int64_t local_ms = log.config().tier.local_retention_ms;
  // Small objects would follow each other as fast as they can be built.
  const bool is_due = pipeline_.uploads.empty() && (waited >= context_.upload_interval ||
                                                    (local_ms >= 0 && waited.count() >= local_ms));
  return is_due || storage::estimated_bytes(log, next_offset(), upload_limit()) >=
                       context_.shard.config.tier->object_bytes;
}

/// Returns nothing while the manifest is being read, or if that has failed.
std::optional<storage::TierIndex> PartitionUploader::base_index() {
  if (state().is_empty()) return storage::TierIndex();
  const auto manifest = context_.cache.index(replica_.id, manifest_entry(state()));
  if (manifest) return **manifest;
  if (!is_pending(manifest.error())) on_failure(manifest.error());
  return std::nullopt;
}

void PartitionUploader::upload_next() {
  const TierMemory& memory = *context_.shard.config.tier;
  storage::UploadPlan next{storage::new_object_name(prefix(), storage::TierPart::kFooter,
                                                    next_offset(), context_.random),
                           memory.object_bytes,
                           {},
                           context_.shard.now.wall};
  if (!pipeline_.uploads.empty()) {
    next.previous = pipeline_.uploads.back().end_state;
  } else if (auto base = base_index()) {
    next.previous = std::move(base->end_state);
  } else {
    return;
  }
  auto plan = storage::plan_upload(*replica_.log, next_offset(), upload_limit(), std::move(next));
  if (!plan) return on_failure(plan.error());
  pipeline_.is_building = true;
  auto done = [this, reads = plan->reads, limit = upload_limit(),
               charge = MemoryCharge(memory.uploads, memory.object_bytes)](
                  Result<storage::DataObject> object) mutable {
    pipeline_.is_building = false;
    context_.io.wake(replica_.id);
    if (!object) return on_build_failed(reads, object.error());
    if (object->entry.end >= limit) waiting_since_.reset();
    put_object(std::move(*object), std::move(charge));
  };
  context_.io.compute(
      pipeline_.scope, /*is_background=*/true,
      [plan = std::move(*plan)](storage::FileSystem& files) {
        return storage::build_data_object(files, plan);
      },
      std::move(done));
}

void PartitionUploader::on_build_failed(const std::vector<storage::ReadPlan>& reads,
                                        const Error& error) {
  if (std::ranges::any_of(reads, [&](const auto& read) { return replica_.log->outdated(read); }))
    return;
  if (is_read_failure(error))
    replica_.context.read_failures.push_back({replica_.id, reads.front().from, error});
  on_failure(error);
}

void PartitionUploader::put_object(storage::DataObject object, MemoryCharge charge) {
  const std::shared_ptr<MemoryBudget>& budget = context_.shard.config.tier->uploads;
  const std::uint64_t kept_bytes = std::max(budget->limit() / kUncommittedObjectsOfNodeMax,
                                            2 * object.end_state.producer_snapshot.size());
  pipeline_.uploads.push_back({object.entry,
                               std::move(object.end_state),
                               {budget, kept_bytes},
                               planted(Bug::kCommitBeforePut)});
  charge.resize(object.body.size());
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
  context_.cache.mark_read(manifest_entry(state()));
  for (const Upload& upload : pipeline_.uploads) {
    if (!upload.is_stored) break;
    index->entries.push_back(upload.entry);
    index->end_state = upload.end_state;
  }
  pipeline_.has_manifest = true;
  put_manifest(
      storage::encode_manifest(std::move(*index), state().start, prefix(), context_.random), 0);
}

void PartitionUploader::put_manifest(storage::EncodedManifest manifest, std::size_t next) {
  if (manifest.entry.stored_bytes > storage::kTierIndexBytesMax)
    return on_failure(
        {ErrorCode::kLimitReached,
         "the manifest is too large; lower millrace.producers.per.partition.max or the retention"});
  if (next == manifest.puts.size()) {
    pipeline_.uncommitted = with_manifest(state(), manifest.entry, manifest.index);
    context_.cache.insert(manifest.entry, std::move(manifest.index));
    return context_.io.wake(replica_.id);
  }
  storage::ObjectRequest request = std::move(manifest.puts[next]);
  context_.io.send(pipeline_.scope, std::move(request),
                   [this, next, manifest = std::move(manifest)](const auto& response) mutable {
                     response ? put_manifest(std::move(manifest), next + 1)
                              : on_failure(response.error());
                   });
}

void PartitionUploader::on_failure(const Error& error) {
  context_.io.report("records cannot be uploaded, and stay on disk",
                     {error.code, fmt::format("{}-{}: {}", replica_.topic,
                                              replica_.id.partition.value(), error.message)});
  pipeline_ = {};
  waiting_since_ = replica_.tier.pending_since;
  backoff_.on_failure(context_);
}

}  // namespace millrace::broker
