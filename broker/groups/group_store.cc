#include "broker/groups/group_store.h"

#include <algorithm>
#include <array>

#include "base/check.h"

namespace millrace::broker {

namespace {

using storage::KeyValueStore;

/// All keys of a partition begin with its topic id and index. The prefix alone is the key of the
/// partition's StoredEnd.
constexpr std::size_t kPrefixBytes = 20;
/// Earlier releases wrote the StoredEnd without this byte, and could omit records below it.
constexpr std::uint8_t kStoredEndFormat = 1;
constexpr std::size_t kStoredEndBytes = 13;

template <class Number>
void put(std::string& to, Number value) {
  for (int shift = 8 * (static_cast<int>(sizeof value) - 1); shift >= 0; shift -= 8)
    to += static_cast<char>(static_cast<std::uint64_t>(value) >> shift & 0xFF);
}
template <class Number>
Number take(std::string_view& from) {
  std::uint64_t value = 0;
  for (std::size_t i = 0; i < sizeof(Number); ++i)
    value = value << 8 | static_cast<std::uint8_t>(from[i]);
  from.remove_prefix(sizeof(Number));
  return static_cast<Number>(value);
}

std::string prefix_of(const TopicPartitionId& id) {
  std::string prefix(as_text(id.topic_id.uuid().bytes()));
  put(prefix, id.partition.value());
  CHECK(prefix.size() == kPrefixBytes);
  return prefix;
}

std::string encode(const StoredEnd& stored) {
  std::string value;
  put(value, kStoredEndFormat);
  put(value, stored.end.value());
  put(value, stored.epoch.value());
  return value;
}

Result<StoredEnd> read_stored_end(const KeyValueStore& store, const std::string& prefix) {
  ASSIGN_OR_RETURN(const auto value, store.get(prefix));
  if (!value) return StoredEnd{};
  std::string_view left = *value;
  if (left.size() != kStoredEndBytes || take<std::uint8_t>(left) != kStoredEndFormat)
    return fail(ErrorCode::kCorrupt,
                "another release wrote the group store, and records may be missing");
  const Offset end(take<std::int64_t>(left));
  return StoredEnd{end, LeaderEpoch(take<std::int32_t>(left))};
}

Result<StoredEnd> apply(KeyValueStore& store, const std::string& prefix,
                        const GroupStoreJob::Apply& work) {
  ASSIGN_OR_RETURN(const StoredEnd before, read_stored_end(store, prefix));
  const bool follows =
      before == StoredEnd() ? work.after.epoch == kNoLeaderEpoch : before == work.after;
  if (!follows) return before;
  std::vector<KeyValueStore::Change> changes;
  const auto change = [&](ByteView key, std::optional<ByteView> value) {
    if (key.empty()) return;  // not a group record, and would overwrite the StoredEnd
    changes.push_back({prefix + std::string(as_text(key)),
                       value ? std::optional(std::string(as_text(*value))) : std::nullopt});
  };
  const storage::AbortedBatches aborted(work.aborted);
  const auto take = [&](const kafka::BatchHeader& header, ByteView batch) {
    if (aborted.transaction_of(header) != nullptr) return Status();
    return visit_records(header, batch, work.after.end, change);
  };
  ASSIGN_OR_RETURN(const StoredEnd stored, visit_batches(work.batches, work.after.end, take));
  changes.push_back({prefix, encode(stored)});
  RETURN_IF_ERROR(store.write(changes));
  return stored;
}

}  // namespace

bool GroupStoreDone::is_store_broken() const {
  if (!error) return false;
  // The error codes of KeyValueStore. A batch that cannot be decoded causes other codes.
  return error->code == ErrorCode::kNoSpace || error->code == ErrorCode::kIo ||
         error->code == ErrorCode::kCorrupt;
}

GroupStoreDone run_store_job(KeyValueStore& store, const GroupStoreJob& job) {
  const std::string prefix = prefix_of(job.id);
  GroupStoreDone done;
  done.token = job.token;
  const auto run = [&]() -> Result<StoredEnd> {
    if (const auto* work = std::get_if<GroupStoreJob::Apply>(&job.work))
      return apply(store, prefix, *work);
    if (std::holds_alternative<GroupStoreJob::Erase>(job.work)) {
      RETURN_IF_ERROR(store.erase(prefix));
      return StoredEnd{};
    }
    ASSIGN_OR_RETURN(const StoredEnd stored, read_stored_end(store, prefix));
    if (std::holds_alternative<GroupStoreJob::Load>(job.work)) {
      RETURN_IF_ERROR(store.scan(prefix, [&](std::string_view key, std::string_view value) {
        if (key.size() == kPrefixBytes) return;
        done.records.emplace_back(SharedBytes::copy_of(as_bytes(key.substr(kPrefixBytes))),
                                  SharedBytes::copy_of(as_bytes(value)));
      }));
    }
    return stored;
  };
  if (auto stored = run()) {
    done.stored = *stored;
  } else {
    done.error = std::move(stored).error();
  }
  return done;
}

}  // namespace millrace::broker
