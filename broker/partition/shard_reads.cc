#include "broker/partition/shard_reads.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/limits.h"

namespace millrace::broker {

template <class Work>
std::uint64_t ShardReads::start_cold(Work work, ColdWaiter waiter, ColdReads& queue) {
  const std::uint64_t token = next_token_++;
  started_.emplace(token, StartedRead{std::move(waiter), &queue});
  queue.start({token, std::move(work)}, context_.output);
  return token;
}

void ShardReads::fetch(ShardFetchRequest request) {
  resume_fetches();
  FetchJob job(std::move(request), context_.record_memory);
  job.set_behind_others(!without_memory_.empty());
  continue_fetch(std::move(job), false);
}

void ShardReads::resume_fetches() {
  while (!without_memory_.empty()) {
    const bool has_expired = context_.now.mono >= without_memory_.front().deadline;
    if (!has_expired && !context_.record_memory->try_admit()) return;
    FetchJob job = std::move(without_memory_.front().job);
    without_memory_.pop_front();
    job.set_behind_others(false);
    job.stop_waiting();
    continue_fetch(std::move(job), false);
  }
}

TopicPartitionId ShardReads::partition_of(std::uint64_t job_id) const {
  const ColdWaiter& waiter = started_.at(job_id).waiter;
  if (const auto* job = std::get_if<FetchJob>(&waiter)) return job->current_partition();
  if (const auto* scan = std::get_if<KeyScan>(&waiter)) return scan->read.id;
  return std::get<ReplicaFeed::ColdFeed>(waiter).id;
}

void ShardReads::cancel_fetch(const ReplyAddress& reply_to) {
  std::erase_if(without_memory_, [&](const WaitingFetch& each) {
    return key_of(each.job.reply_to()) == key_of(reply_to);
  });
  const auto read = fetch_reads_.extract(key_of(reply_to));
  if (read.empty()) return;
  StartedRead& started = started_.at(read.mapped());
  started.is_cancelled = true;
  if (started.queue->cancel(read.mapped())) started_.erase(read.mapped());
}

ColdReads& ShardReads::queue_for(const FetchJob& job, bool has_read_disk) {
  const TokenOwner owner = owner_of_token(job.reply_to().token);
  if (owner != TokenOwner::kClientRequests && owner != TokenOwner::kShareGroups)
    return undelayed_reads_;
  // Only the first read of a fetch may be delayed, or the delays could add up to a timeout.
  const bool may_be_delayed = !has_read_disk && job.response_bytes() <= kDelayedFetchBytesMax;
  return may_be_delayed ? consumer_reads_ : undelayed_consumer_reads_;
}

void ShardReads::continue_fetch(FetchJob job, bool has_read_disk) {
  auto plan = job.run(find_, read_memory_);
  for (auto& each : job.take_unreadable()) context_.read_failures.push_back(std::move(each));
  if (job.awaits_memory())
    return without_memory_.push_back({std::move(job), context_.now.mono + kFetchMemoryWaitMax});
  if (!plan) {
    context_.output.send(job.reply_to().shard, job.take_response());
    return;
  }
  ColdReads& queue = queue_for(job, has_read_disk);
  if (queue.may_be_throttled()) plan->max_bytes = std::min(plan->max_bytes, kDelayedFetchBytesMax);
  const FetchKey key = key_of(job.reply_to());
  fetch_reads_[key] = start_cold(std::move(*plan), std::move(job), queue);
}

void ShardReads::look_up(const OffsetLookupRequest& request) {
  Partition* const partition = find_(request.id);
  if (partition == nullptr) {
    context_.output.send(
        request.reply_to.shard,
        OffsetLookupResponse{request.reply_to.token, request.slot, not_hosted_error(), {}});
    return;
  }
  if (needs_remote_lookup(partition->replica(), request))
    return context_.remote_lookups.push_back(request);
  auto found = look_up_offset(partition->replica(), request);
  if (auto* response = std::get_if<OffsetLookupResponse>(&found)) {
    context_.output.send(request.reply_to.shard, std::move(*response));
    return;
  }
  auto& search = std::get<FindByTime>(found);
  auto plans = search.plans;
  start_cold(
      std::move(search),
      OffsetSearch{request, std::move(plans), partition->replica().is_high_watermark_current()},
      undelayed_reads_);
}

void ShardReads::finish(OffsetSearch search, Result<storage::FoundRecord> found) {
  const Partition* const partition = find_(search.request.id);
  const bool must_plan_again =
      partition == nullptr ||
      std::any_of(search.plans.begin(), search.plans.end(),
                  [&](const auto& plan) { return is_outdated(partition->replica(), plan); });
  if (must_plan_again) {
    look_up(search.request);
    return;
  }
  OffsetLookupResponse response{search.request.reply_to.token, search.request.slot, {}, {}};
  if (found && found->offset == kNoOffset && !search.was_high_watermark_current) {
    response.error = high_watermark_not_current_error();
  } else if (found) {
    response.found = *found;
  } else {
    if (is_read_failure(found.error()))
      context_.read_failures.push_back(
          {search.request.id, search.plans.front().from, found.error()});
    response.error = std::move(found).error();
    if (response.error->code == ErrorCode::kIo) response.error->code = ErrorCode::kStorageError;
  }
  context_.output.send(search.request.reply_to.shard, std::move(response));
}

void ShardReads::start_requested_reads() {
  if (!feed_.has_cold() && context_.truncations.empty() && context_.conditions.scans.empty())
    return;
  for (auto& cold : feed_.take_cold()) {
    auto plan = cold.plan;
    const bool is_catch_up = cold.data_class == DataClass::kCatchUp;
    start_cold(std::move(plan), std::move(cold), is_catch_up ? catch_up_reads_ : undelayed_reads_);
  }
  for (auto& truncation : std::exchange(context_.truncations, {}))
    start_cold(std::move(truncation.plan), Truncation{truncation.id}, undelayed_reads_);
  for (const KeyScan& scan : std::exchange(context_.conditions.scans, {}))
    start_cold(scan, scan, undelayed_reads_);
}

void ShardReads::on_done(ColdDone done) {
  auto started = started_.extract(done.job_id);
  CHECK(!started.empty());
  started.mapped().queue->finish(done.job_id, context_.output);
  ColdWaiter& waiting = started.mapped().waiter;
  if (auto* job = std::get_if<FetchJob>(&waiting)) {
    if (started.mapped().is_cancelled) return;
    fetch_reads_.erase(key_of(job->reply_to()));
    job->on_read(find_, std::move(std::get<Result<storage::ReadResult>>(done.result)));
    continue_fetch(std::move(*job), true);
    return;
  }
  if (const auto* cold = std::get_if<ReplicaFeed::ColdFeed>(&waiting)) {
    feed_.on_read(*cold, std::move(std::get<Result<storage::ReadResult>>(done.result)));
    return;
  }
  if (const auto* plan = std::get_if<storage::ScrubPlan>(&waiting))
    return on_scrubbed(*plan, std::move(std::get<Result<storage::ScrubStep>>(done.result)));
  if (const auto* scan = std::get_if<KeyScan>(&waiting))
    return on_keys_scanned(*scan, std::move(std::get<Result<ScannedKeys>>(done.result)));
  if (const auto* truncation = std::get_if<Truncation>(&waiting)) {
    Partition* const partition = find_(truncation->id);
    if (partition == nullptr) return;  // deleted meanwhile
    partition->on_truncation_located(
        std::move(std::get<Result<storage::TruncationPoint>>(done.result)));
    publish_changes_(*partition);
    return;
  }
  finish(std::move(std::get<OffsetSearch>(waiting)),
         std::move(std::get<Result<storage::FoundRecord>>(done.result)));
}

void ShardReads::maybe_scrub() {
  if (const auto plan = scrubber_.next_step(partitions_, context_.now))
    start_cold(*plan, *plan, undelayed_reads_);
}

void ShardReads::on_scrubbed(const storage::ScrubPlan& plan, Result<storage::ScrubStep> step) {
  scrubber_.on_step(step);
  if (Partition* const partition = find_(plan.read.id)) {
    partition->repair().on_scrubbed(plan, std::move(step));
    publish_changes_(*partition);
  }
  maybe_scrub();
}

void ShardReads::on_keys_scanned(const KeyScan& scan, Result<ScannedKeys> scanned) {
  Partition* const partition = find_(scan.read.id);
  if (partition == nullptr || partition->leader() == nullptr) return;
  if (!scanned && is_read_failure(scanned.error()) && !is_outdated(partition->replica(), scan.read))
    context_.read_failures.push_back({scan.read.id, scan.read.from, scanned.error()});
  partition->leader()->conditions().on_scanned(scan, std::move(scanned), context_.now.mono);
}

std::string ShardReads::describe() const {
  const std::size_t running = undelayed_reads_.running() + consumer_reads_.running() +
                              undelayed_consumer_reads_.running() + catch_up_reads_.running();
  return fmt::format("{}+{} disk reads", running, started_.size() - running);
}

}  // namespace millrace::broker
