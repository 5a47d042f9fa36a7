#include "node/metadata_log/first_voters.h"

#include <fmt/format.h>

#include "base/crc32c.h"
#include "node/metadata_log/metadata_partition.h"
#include "storage/whole_file.h"

namespace millrace::node {
namespace {

constexpr std::size_t kFieldBytes = 4;  // of the checksum, and of each id

}  // namespace

FirstVoters::FirstVoters(storage::FileSystem& files, const std::string& log_dir)
    : files_(files), path_(log_dir + "/" + kMetadataLogDirectory + "/" + kFileName) {}

Status FirstVoters::write(const std::vector<NodeId>& voters) const {
  std::vector<std::uint8_t> bytes(kFieldBytes * (voters.size() + 1));
  for (std::size_t i = 0; i < voters.size(); ++i)
    store_be<std::int32_t>(&bytes[kFieldBytes * (i + 1)], voters[i].value());
  store_be<std::uint32_t>(bytes.data(), crc32c(ByteView(bytes).subspan(kFieldBytes)));
  return storage::replace_whole_file(files_, path_, bytes);
}

Result<std::vector<NodeId>> FirstVoters::read() const {
  ASSIGN_OR_RETURN(const auto file, storage::read_whole_file(files_, path_));
  std::vector<NodeId> voters;
  if (!file) return voters;
  const ByteView bytes(*file);
  if (bytes.size() <= kFieldBytes || bytes.size() % kFieldBytes != 0 ||
      load_be<std::uint32_t>(bytes.data()) != crc32c(bytes.subspan(kFieldBytes))) {
    return fail(
        ErrorCode::kCorrupt,
        fmt::format(
            "{} is corrupt; the node has never served, so empty its directory and format it again",
            path_));
  }
  for (std::size_t at = kFieldBytes; at < bytes.size(); at += kFieldBytes)
    voters.emplace_back(load_be<std::int32_t>(&bytes[at]));
  return voters;
}

Status FirstVoters::remove() const {
  RETURN_IF_ERROR(storage::remove_if_there(files_, path_));
  return files_.sync_directory(storage::directory_of(path_));
}

}  // namespace millrace::node
