#include "broker/partition/fetch_job.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/planted.h"

namespace millrace::broker {

namespace {

/// An answer with less room than this part of its limit is full: trying to fill it to the last byte
/// reads batches that do not fit.
constexpr std::size_t kFullParts = 16;

}  // namespace

std::size_t FetchJob::left() const {
  return ask_.max_bytes > bytes_ ? ask_.max_bytes - bytes_ : 0;
}

std::size_t FetchJob::room_for(const FetchPart& part) const {
  // A plan returns one whole batch at least: a partition whose first batch is larger than the
  // client's limit for a partition would never be read otherwise.
  return full_ || left() == 0 ? 0 : std::max<std::size_t>(1, std::min(part.max_bytes, left()));
}

std::optional<storage::ReadPlan> FetchJob::run(const Find& find, storage::ReadMemory& memory) {
  for (; next_ < ask_.parts.size(); ++next_) {
    const FetchPart& part = ask_.parts[next_];
    Partition* const partition = find(part.id);
    if (partition == nullptr) {
      FetchedPart missing;
      missing.slot = part.slot;
      missing.error = Error{ErrorCode::kNotLeaderOrFollower, "the partition is not on this node"};
      answer_.parts.push_back(std::move(missing));
      continue;
    }
    auto start = partition->begin_read(part, ask_, room_for(part));
    if (!start.plan) {
      answer_.parts.push_back(std::move(start.part));
      continue;
    }
    start.plan->first_batch_bytes_max =
        bytes_ == 0 ? std::max(left(), ask_.first_batch_bytes_max) : left();
    auto read = storage::read_cached(*start.plan, memory);
    if (!read && read.error().code == ErrorCode::kWouldBlock) {
      waiting_ = std::move(start);
      return waiting_->plan;
    }
    take(*partition, std::move(start), std::move(read));
  }
  return std::nullopt;
}

void FetchJob::on_read(const Find& find, Result<storage::ReadResult> read) {
  CHECK(waiting_.has_value());
  Partition::ReadStart start = std::move(*waiting_);
  waiting_.reset();
  Partition* const partition = find(ask_.parts[next_].id);
  if (partition == nullptr || partition->is_outdated(*start.plan)) return;  // run() plans again
  if (read && read->loaded) partition->keep_index(*start.plan, read->loaded);
  take(*partition, std::move(start), std::move(read));
  ++next_;
}

void FetchJob::take(const Partition& partition, Partition::ReadStart start,
                    Result<storage::ReadResult> read) {
  FetchedPart part = std::move(start.part);
  if (!read) {
    const bool is_unreadable = says_unreadable(read.error());
    if (is_unreadable) unreadable_.push_back({partition.id(), start.plan->from, read.error()});
    part.error = std::move(read).error();
    part.has_more = false;
    // A client that is told of corrupt records gives up; another replica will serve them soon.
    if (is_unreadable && (part.error->code == ErrorCode::kIo || partition.can_be_relieved()))
      part.error->code = ErrorCode::kStorageError;
  } else {
    bytes_ += read->bytes.size();
    // Nothing, though there was a plan: the next batch does not fit.
    full_ = bytes_ > 0 && (read->bytes.empty() || left() < ask_.max_bytes / kFullParts);
    part.has_more = read->next < start.plan->limit;
    if (ask_.read_committed && !planted(Bug::kAbortedNotListed))
      part.aborted = partition.log()->aborted_in(*start.plan, *read);
    part.records = std::move(read->bytes);
  }
  answer_.parts.push_back(std::move(part));
}

}  // namespace millrace::broker
