#include "storage/kv/rocks_store.h"

#include <fmt/format.h>
#include <rocksdb/db.h>
#include <rocksdb/listener.h>
#include <rocksdb/options.h>
#include <rocksdb/write_batch.h>

#include <cstdarg>
#include <filesystem>
#include <map>

#include "base/check.h"

namespace millrace::storage {
namespace {

constexpr std::size_t kWriteBufferBytes = 16 << 20;
constexpr int kOpenFilesMax = 64;
/// One flush has to fit.
constexpr std::uint64_t kFreeBytesMin = kWriteBufferBytes;

/// Replaces RocksDB's file `LOG`. Debian 12 builds RocksDB with assertions, and one of them ends
/// the process if that file cannot be written on a full disk. Each call's status reports errors.
class NoLog final : public rocksdb::Logger {
 public:
  using rocksdb::Logger::Logv;
  void Logv(const char* /*format*/, va_list /*arguments*/) override {}
};

/// Makes a failed write fatal: RocksDB does not retry by itself, and rejects all later writes.
class StopAtFailedWrite final : public rocksdb::EventListener {
 public:
  void OnBackgroundError(rocksdb::BackgroundErrorReason /*reason*/,
                         rocksdb::Status* error) override {
    *error = rocksdb::Status(*error, rocksdb::Status::kFatalError);
  }
  void OnErrorRecoveryBegin(rocksdb::BackgroundErrorReason /*reason*/, rocksdb::Status /*error*/,
                            bool* recovers) override {
    *recovers = false;
  }
};

rocksdb::Options options() {
  rocksdb::Options options;
  options.create_if_missing = true;
  options.write_buffer_size = kWriteBufferBytes;
  options.max_open_files = kOpenFilesMax;
  options.max_background_jobs = 2;
  options.max_bgerror_resume_count = 0;
  options.avoid_flush_during_shutdown = true;
  options.info_log = std::make_shared<NoLog>();
  options.listeners.push_back(std::make_shared<StopAtFailedWrite>());
  return options;
}

rocksdb::WriteOptions unlogged() {
  rocksdb::WriteOptions options;
  options.disableWAL = true;
  return options;
}

rocksdb::Slice slice(std::string_view text) {
  return {text.data(), text.size()};
}
std::string_view view(const rocksdb::Slice& slice) {
  return {slice.data(), slice.size()};
}

Status status_of(const rocksdb::Status& status) {
  if (status.ok()) return {};
  const ErrorCode code = status.IsNoSpace()      ? ErrorCode::kNoSpace
                         : status.IsCorruption() ? ErrorCode::kCorrupt
                                                 : ErrorCode::kIo;
  return fail(code, status.ToString());
}

Status check_space(const std::filesystem::path& directory) {
  std::error_code unknown;
  const auto space = std::filesystem::space(directory.parent_path(), unknown);
  if (unknown || space.available >= kFreeBytesMin) return {};
  return fail(ErrorCode::kNoSpace,
              fmt::format("{} bytes are free on the disk of {}, and the store may need {}",
                          space.available, directory.string(), kFreeBytesMin));
}

/// The first key that does not begin with `prefix`. Requires: a byte of it is not 0xFF.
std::string end_of(std::string_view prefix) {
  std::string end(prefix);
  while (!end.empty() && static_cast<unsigned char>(end.back()) == 0xFF) end.pop_back();
  CHECK(!end.empty());
  ++end.back();
  return end;
}

}  // namespace

RocksStore::RocksStore(std::unique_ptr<rocksdb::DB> db) : db_(std::move(db)) {}
RocksStore::~RocksStore() = default;

Result<std::unique_ptr<RocksStore>> RocksStore::open(const std::string& directory) {
  RETURN_IF_ERROR(check_space(directory));
  rocksdb::DB* db = nullptr;
  RETURN_IF_ERROR(status_of(rocksdb::DB::Open(options(), directory, &db)));
  return std::unique_ptr<RocksStore>(new RocksStore(std::unique_ptr<rocksdb::DB>(db)));
}

Status RocksStore::destroy(const std::string& directory) {
  return status_of(rocksdb::DestroyDB(directory, options()));
}

Status RocksStore::write(const std::vector<Change>& changes) {
  // Groups commit the same keys again and again. The memtable would keep every version, and it
  // inserts fastest in the order of keys.
  std::map<std::string_view, const Change*> last_changes;
  for (const Change& change : changes) last_changes[change.key] = &change;
  rocksdb::WriteBatch batch;
  for (const auto& [key, change] : last_changes) {
    const auto done =
        change->value ? batch.Put(slice(key), *change->value) : batch.Delete(slice(key));
    RETURN_IF_ERROR(status_of(done));
  }
  return status_of(db_->Write(unlogged(), &batch));
}

Status RocksStore::erase(std::string_view prefix) {
  return status_of(
      db_->DeleteRange(unlogged(), db_->DefaultColumnFamily(), slice(prefix), end_of(prefix)));
}

Result<std::optional<std::string>> RocksStore::get(std::string_view key) const {
  std::string value;
  const auto found = db_->Get({}, slice(key), &value);
  if (found.IsNotFound()) return std::optional<std::string>();
  RETURN_IF_ERROR(status_of(found));
  return std::optional(std::move(value));
}

Status RocksStore::scan(std::string_view prefix, const Visit& visit) const {
  const std::unique_ptr<rocksdb::Iterator> at(db_->NewIterator({}));
  for (at->Seek(slice(prefix)); at->Valid() && view(at->key()).starts_with(prefix); at->Next())
    visit(view(at->key()), view(at->value()));
  return status_of(at->status());
}

Status RocksStore::flush() {
  return status_of(db_->Flush({}));
}

}  // namespace millrace::storage
