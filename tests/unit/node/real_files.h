#pragma once

#include "storage/posix/posix_file_system.h"

namespace millrace::node {

/// The real file system, as a base for tests that change one of its calls.
class RealFiles : public storage::FileSystem {
 public:
  Result<std::shared_ptr<storage::File>> open(const std::string& path,
                                              storage::OpenMode mode) override {
    return files_->open(path, mode);
  }
  Result<bool> exists(const std::string& path) override { return files_->exists(path); }
  Result<std::vector<std::string>> list(const std::string& path) override {
    return files_->list(path);
  }
  Status create_directory(const std::string& path) override {
    return files_->create_directory(path);
  }
  Status rename(const std::string& from, const std::string& to) override {
    return files_->rename(from, to);
  }
  Status remove_file(const std::string& path) override { return files_->remove_file(path); }
  Status remove_directory(const std::string& path) override {
    return files_->remove_directory(path);
  }
  Status sync_directory(const std::string& path) override { return files_->sync_directory(path); }
  Result<storage::Space> space(const std::string& path) override { return files_->space(path); }
  Result<std::unique_ptr<storage::DirectoryLock>> lock(const std::string& path) override {
    return files_->lock(path);
  }

 private:
  std::unique_ptr<storage::FileSystem> files_ = storage::make_posix_file_system();
};

}  // namespace millrace::node
