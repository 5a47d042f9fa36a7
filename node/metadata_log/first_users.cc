#include "node/metadata_log/first_users.h"

#include <fmt/format.h>

#include "base/crc32c.h"
#include "controller/metadata/command_codec.h"
#include "node/metadata_log/metadata_partition.h"
#include "storage/whole_file.h"

namespace millrace::node {
namespace {

using controller::AlterScramCredentials;

constexpr std::size_t kChecksumBytes = 4;

/// Returns nothing if the bytes are not a valid output of write().
std::optional<std::vector<controller::ScramChange>> decode_users(ByteView bytes) {
  if (bytes.size() < kChecksumBytes) return std::nullopt;
  const auto content = bytes.subspan(kChecksumBytes);
  if (load_be<std::uint32_t>(bytes.data()) != crc32c(content)) return std::nullopt;
  auto request = controller::decode_request(content);
  if (!request) return std::nullopt;
  auto* const command = std::get_if<controller::Command>(&*request);
  if (command == nullptr) return std::nullopt;
  auto* const users = std::get_if<AlterScramCredentials>(&command->body);
  if (users == nullptr) return std::nullopt;
  return std::move(users->changes);
}

}  // namespace

FirstUsers::FirstUsers(storage::FileSystem& files, const std::string& log_dir)
    : files_(files), path_(log_dir + "/" + kMetadataLogDirectory + "/" + kFileName) {}

Status FirstUsers::write(const std::vector<controller::ScramChange>& users) const {
  const auto content = controller::encode(
      controller::Request{controller::Command{AlterScramCredentials{users, true}}});
  std::vector<std::uint8_t> bytes(kChecksumBytes);
  store_be<std::uint32_t>(bytes.data(), crc32c(content.view()));
  bytes.insert(bytes.end(), content.view().begin(), content.view().end());
  return storage::replace_whole_file(files_, path_, bytes);
}

Result<std::vector<controller::ScramChange>> FirstUsers::read() const {
  ASSIGN_OR_RETURN(const auto bytes, storage::read_whole_file(files_, path_));
  if (!bytes) return std::vector<controller::ScramChange>();
  if (auto users = decode_users(*bytes)) return std::move(*users);
  return fail(ErrorCode::kCorrupt,
              fmt::format("{} is damaged; it holds the first users of a new cluster: if the "
                          "cluster has users, remove it, otherwise format the directory again",
                          path_));
}

Status FirstUsers::remove() const {
  RETURN_IF_ERROR(storage::remove_if_there(files_, path_));
  return files_.sync_directory(storage::directory_of(path_));
}

}  // namespace millrace::node
