#pragma once

#include <memory>
#include <string>

#include "storage/key_value_store.h"

namespace rocksdb {
class DB;
}

namespace millrace::storage {

/// RocksDB without its write-ahead log: a crash and the destructor lose what was not flushed, and
/// the owner replays that from the source log. After a failed write or flush the store rejects all
/// further ones, and has to be destroyed. Blocks on the disk.
class RocksStore final : public KeyValueStore {
 public:
  /// Opens the directory, or makes it. Errors: kCorrupt, kIo; kNoSpace, also when a flush may not
  /// fit.
  static Result<std::unique_ptr<RocksStore>> open(const std::string& directory);
  /// Removes the store in `directory` with all its data.
  static Status destroy(const std::string& directory);
  ~RocksStore() override;

  Status write(const std::vector<Change>& changes) override;
  Status erase(std::string_view prefix) override;
  Result<std::optional<std::string>> get(std::string_view key) const override;
  Status scan(std::string_view prefix, const Visit& visit) const override;
  /// Makes everything durable that was written so far.
  Status flush();

 private:
  explicit RocksStore(std::unique_ptr<rocksdb::DB> db);

  std::unique_ptr<rocksdb::DB> db_;
};

}  // namespace millrace::storage
