#include "cli/copy/topic_copy.h"

#include <fmt/format.h>

#include <algorithm>
#include <ostream>

#include "cli/offline/machine.h"
#include "cli/records/selection_options.h"
#include "proto/kafka/records/condition_headers.h"

namespace millrace::cli {
namespace {

constexpr long long kCopyBatchRecordsMax = 1000;
constexpr int kCopyQuietMs = 100;

std::string origin_topic_of(const Record& record) {
  const auto origin = origin_of(record);
  return origin ? origin->topic : "";
}

Problem open_transaction_problem(const std::string& source, std::size_t partitions) {
  const bool is_one = partitions == 1;
  return {ExitCode::kFailed, "OPEN_TRANSACTION", source,
          fmt::format("{} partition{} of {} {} end, because a transaction was open", partitions,
                      is_one ? "" : "s", source,
                      is_one ? "was not read to its" : "were not read to their"),
          "the same command copies the rest when the transaction has ended"};
}

Problem deleted_records_problem(const std::string& source) {
  return {ExitCode::kFailed, "OFFSET_OUT_OF_RANGE", source,
          fmt::format("the copy may lack records: offsets of {} were deleted before it read them",
                      source),
          "copy more often, or raise the topic's retention"};
}

}  // namespace

Outcome TopicCopy::run() {
  const std::string& source = context_.invocation().arguments().front();
  const bool is_dry = parts_.transactions == nullptr;
  for (const std::int32_t partition : parts_.consumer->gaps().deleted)
    parts_.progress[partition].has_gap = true;
  const bool has_gap =
      std::ranges::any_of(parts_.progress, [](const auto& each) { return each.second.has_gap; });
  Answer<void> done = copy_to_end();
  parts_.selector.finish();
  print_warnings(context_, *parts_.consumer);
  Outcome outcome;
  std::int64_t total = 0;
  for (const auto& [topic, records] : committed_) {
    outcome.items.push_back(
        {{"topic", topic}, {"records", records}, {"result", is_dry ? "would copy" : "copied"}});
    total += records;
  }
  outcome.notes.push_back(fmt::format("{} {} record{} from {}", is_dry ? "would copy" : "copied",
                                      total, total == 1 ? "" : "s", source));
  if (parts_.target && total > 0)
    std::ranges::move(parts_.target->warnings(), std::back_inserter(outcome.notes));
  if (done && !is_complete_)
    done = problem({ExitCode::kFailed, "INTERRUPTED", source, "the copy was interrupted", ""});
  if (!done) {
    std::string& hint = done.error().hint;
    hint += hint.empty() ? "the same command tries again, from the last commit"
                         : "; the same command then continues";
    outcome.errors.push_back(std::move(done).error());
  }
  if (const auto& held_back = parts_.consumer->gaps().held_back; !held_back.empty())
    outcome.errors.push_back(open_transaction_problem(source, held_back.size()));
  if (has_gap) outcome.errors.push_back(deleted_records_problem(source));
  if (kept_letters_ > 0) {
    outcome.errors.push_back(
        {ExitCode::kFailed, "NO_ORIGIN", source,
         fmt::format("{} dead letter{} not sent back, and {} in {}", kept_letters_,
                     kept_letters_ == 1 ? " was" : "s were", kept_letters_ == 1 ? "stays" : "stay",
                     source),
         fmt::format("the same command will try {} of them again, and skip the others",
                     blocked_letters_)});
  }
  return outcome;
}

Answer<void> TopicCopy::copy_to_end() {
  using Clock = std::chrono::steady_clock;
  using Event = RecordSource::Event;
  Consumer& consumer = *parts_.consumer;
  // A relative --offset would begin elsewhere in the next run.
  advance_to(consumer.start_offsets());
  for (const std::int32_t partition : advanced_) parts_.progress[partition].plan = parts_.plan;
  CLI_TRY(commit());
  std::vector<Record> batch;
  bool is_due = !parts_.limit.time || parts_.limit.exits_at_end(wall_now());
  for (auto commit_at = Clock::now() + kCommitInterval; !is_complete_ && !context_.interrupted();) {
    CLI_LET(event, read_batch(consumer, kCopyBatchRecordsMax, kCopyQuietMs, batch));
    CLI_LET(is_whole, copy_batch(batch));
    is_complete_ = is_whole && event == Event::kAllAtEnd && (is_due || consumer.is_at_limit());
    if (!is_due && parts_.limit.exits_at_end(wall_now())) {
      CLI_TRY(consumer.recheck_ends());
      is_due = true;
    }
    if (Clock::now() < commit_at && uncommitted_records_ < kUncommittedRecordsMax &&
        uncommitted_bytes_ < kUncommittedBytesMax)
      continue;
    CLI_TRY(commit());
    commit_at = Clock::now() + kCommitInterval;
  }
  if (is_complete_) {
    consumer.on_ends_reached();
    // Otherwise the next run would report deleted transaction markers as missing records.
    advance_to(consumer.end_offsets());
    for (auto& [partition, progress] : parts_.progress) {
      if (std::exchange(progress.has_gap, false)) advanced_.insert(partition);
    }
  }
  return commit();
}

void TopicCopy::advance_to(const PartitionOffsets& offsets) {
  for (const auto& [partition, offset] : offsets) {
    parts_.progress[partition].on_read(offset);
    advanced_.insert(partition);
  }
}

Answer<bool> TopicCopy::copy_batch(std::vector<Record>& batch) {
  PartitionOffsets ends;
  for (const Record& record : batch) ends[record.partition.value()] = record.offset.value() + 1;
  std::erase_if(batch, [&](const Record& record) {
    return !parts_.progress[record.partition.value()].is_pending(
        record.offset.value(), parts_.router ? origin_topic_of(record) : "");
  });
  std::vector<Record> matches;
  CLI_LET(is_whole, parts_.selector.select(batch, [&](const Record& record) {
    matches.push_back({record.topic, record.partition, record.offset, record.timestamp, record.key,
                       record.value, record.headers});
    matches.back().has_partial_headers = record.has_partial_headers;
    return true;
  }));
  if (!is_whole) return false;
  for (Record& record : matches) CLI_TRY(copy_record(std::move(record)));
  advance_to(ends);
  return true;
}

void TopicCopy::keep_letter(const Record& letter, const LetterRouter::Refusal& refusal) {
  if (refusal.blocks_origin) {
    parts_.progress[letter.partition.value()].on_blocked(letter.offset.value(),
                                                         origin_topic_of(letter));
    ++blocked_letters_;
  }
  ++kept_letters_;
  if (refusal.blocks_origin && blocked_letters_ > kReportedLettersMax) return;
  context_.io().err << fmt::format("warning: the letter at offset {} of {}/{} stays: {}\n",
                                   letter.offset.value(), letter.topic, letter.partition.value(),
                                   refusal.reason);
}

Answer<void> TopicCopy::copy_record(Record record) {
  CLI_TRY(check_whole_headers(record));
  if (parts_.router) {
    CLI_LET(refusal, parts_.router->route(record));
    if (refusal) {
      keep_letter(record, *refusal);
      return {};
    }
  } else {
    const std::string& target = context_.invocation().arguments().back();
    const PartitionIndex partition = record.partition;
    record.partition_count = parts_.partition_count;
    auto fits = check_record_fits(record, target, parts_.target->configs(), parts_.compression);
    if (fits) fits = parts_.target->adapt(record, wall_now());
    if (!fits) {
      fits.error().message =
          fmt::format("cannot copy offset {} of {}/{}: {}", record.offset.value(), record.topic,
                      partition.value(), fits.error().message);
      return fits;
    }
    record.topic = target;
  }
  // A condition applied to the first write, and would refuse this one.
  std::erase_if(record.headers, [](const RecordHeader& header) {
    return header.first.starts_with(kafka::kConditionHeaderPrefix);
  });
  ++uncommitted_[record.topic];
  ++uncommitted_records_;
  uncommitted_bytes_ += payload_bytes(record);
  return parts_.transactions ? parts_.transactions->send(record) : Answer<void>();
}

Answer<void> TopicCopy::commit() {
  if (parts_.transactions && !advanced_.empty()) {
    if (uncommitted_records_ > 0 && parts_.target_monitor &&
        parts_.target_monitor->refresh() != TopicMonitor::State::kUnchanged) {
      const std::string& target = context_.invocation().arguments().back();
      return problem({ExitCode::kFailed, "UNKNOWN_TOPIC_OR_PARTITION", target,
                      target + " was deleted during the copy, with all that was copied", ""});
    }
    ProgressByPartition changed;
    for (const std::int32_t partition : advanced_)
      changed.emplace(partition, parts_.progress[partition]);
    CLI_TRY(parts_.transactions->commit(changed));
  }
  advanced_.clear();
  uncommitted_records_ = uncommitted_bytes_ = 0;
  for (const auto& [topic, records] : std::exchange(uncommitted_, {})) committed_[topic] += records;
  return {};
}

}  // namespace millrace::cli
