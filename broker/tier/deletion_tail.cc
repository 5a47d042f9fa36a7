#include "broker/tier/deletion_tail.h"

#include <fmt/format.h>

namespace millrace::broker {

bool DeletionTail::is_needed() const {
  const storage::Log& log = *replica_.log;
  return context_.now() < replica_.awaits_deletion_until && replica_.uploads_tail &&
         log.config().tier.uploads() && log.log_start() <= state().end &&
         replica_.last_stable_offset() <= state().end && state().end < replica_.high_watermark &&
         !replica_.tier.has_decided_transaction_of(log);
}

void DeletionTail::advance() {
  if (!is_needed()) return progress_.reset();
  const Base base{state().manifest, state().end, replica_.log->log_end(), context_.store()};
  if (!progress_ || progress_->base != base || oldest_round() < context_.backup_status().floor)
    progress_ = Progress{base, {}, {}, context_.backup_status().round};
}

bool DeletionTail::is_due() const {
  return progress_ && is_committed() && next_offset() < replica_.high_watermark &&
         backoff_.is_over(context_);
}

std::optional<controller::TierTail> DeletionTail::tail_of(
    const controller::TierState& state) const {
  const bool continues = progress_ && progress_->base.manifest == state.manifest &&
                         progress_->base.tier_end == state.end;
  return continues ? progress_->stored : std::nullopt;
}

std::int64_t DeletionTail::oldest_round() const {
  return progress_ && !is_committed() ? progress_->round : context_.backup_status().round;
}

storage::ObjectNamer DeletionTail::names() const {
  return context_.names(storage::partition_prefix(progress_->base.store, replica_.id));
}

Status DeletionTail::load_index() {
  if (progress_->index) return {};
  if (state().is_empty()) {
    progress_->index = {{},
                        {.copied_at = context_.shard.now.wall,
                         .compaction = replica_.log->compactor().state().marks}};
    return {};
  }
  ASSIGN_OR_RETURN(const auto manifest, context_.cache.index(replica_.id, manifest_entry(state())));
  progress_->index = *manifest;
  return {};
}

void DeletionTail::upload_next() {
  if (const Status loaded = load_index(); !loaded) {
    if (!is_pending(loaded.error())) on_failure(loaded.error());
    return;
  }
  const TierMemory& memory = *context_.shard.config.tier;
  auto plan = storage::plan_upload(
      *replica_.log, next_offset(), replica_.high_watermark,
      {names().next(storage::TierPart::kFooter, next_offset().value()), memory.object_bytes,
       progress_->index->end_state, context_.shard.now.wall});
  if (!plan) return on_failure(plan.error());
  storage::abort_open_transactions(*replica_.log, *plan);
  progress_->is_uploading = true;
  progress_->round = context_.backup_status().round;
  context_.io.compute(
      progress_->scope, /*is_background=*/true,
      [plan = std::move(*plan)](storage::FileSystem& files) {
        return storage::build_data_object(files, plan);
      },
      [this, charge = MemoryCharge(memory.uploads, memory.object_bytes)](
          Result<storage::DataObject> object) mutable {
        object ? put_object(std::move(*object), std::move(charge)) : on_failure(object.error());
      });
}

void DeletionTail::put_object(storage::DataObject object, MemoryCharge charge) {
  charge.resize(std::max<std::uint64_t>(
      object.body.size(),
      context_.shard.config.tier->uploads->limit() / kUncommittedObjectsOfNodeMax));
  context_.shard.config.tier->copy_rate->charge(object.body.size(), context_.now());
  progress_->index->entries.push_back(object.entry);
  progress_->index->end_state = std::move(object.end_state);
  context_.io.send(progress_->scope,
                   {storage::ObjectOperation::kPut, object.entry.name, std::move(object.body)},
                   [this, charge = std::move(charge)](const auto& response) {
                     response ? write_manifest() : on_failure(response.error());
                   });
}

void DeletionTail::write_manifest() {
  // The log start offset may have passed the records, and then the next advance() starts again.
  if (progress_->index->entries.back().end <= state().start) return progress_.reset();
  put_manifest(
      context_, progress_->scope,
      storage::encode_manifest(*progress_->index, state().start, names(), storage::TierPart::kTail),
      [this](Result<storage::EncodedManifest> stored) {
        if (!stored) return on_failure(stored.error());
        progress_->stored = {stored->entry.end, stored->index.end_state.epochs.latest(),
                             stored->entry.name, stored->entry.stored_bytes};
        progress_->index = std::move(stored->index);
        progress_->is_uploading = false;
        context_.io.wake(replica_.id);
      });
}

void DeletionTail::on_failure(const Error& error) {
  context_.io.report("the last records of a topic that is being deleted cannot be uploaded",
                     {error.code, fmt::format("{}-{}: {}", replica_.topic,
                                              replica_.id.partition.value(), error.message)});
  progress_.reset();
  backoff_.on_failure(context_);
}

}  // namespace millrace::broker
