#include "base/cluster_id.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>

#include "base/check.h"
#include "base/utf8.h"

namespace millrace {

Result<ClusterId> ClusterId::parse(std::string_view text) {
  if (const auto uuid = Uuid::parse(text); uuid && !uuid->is_zero()) return ClusterId{*uuid};
  const auto is_control = [](char c) { return absl::ascii_iscntrl(static_cast<unsigned char>(c)); };
  if (text.empty() || text.size() > kClusterIdBytesMax || !is_utf8(text) ||
      std::ranges::any_of(text, is_control) || text.front() == ' ' || text.back() == ' ') {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("a cluster id is 1 to {} bytes of UTF-8, without control characters "
                            "and without a space at either end",
                            kClusterIdBytesMax));
  }
  std::array<std::uint8_t, SHA256_DIGEST_LENGTH> digest{};
  CHECK(SHA256(reinterpret_cast<const std::uint8_t*>(text.data()), text.size(), digest.data()) !=
        nullptr);
  std::array<std::uint8_t, Uuid::kBytes> bytes{};
  std::copy_n(digest.begin(), bytes.size(), bytes.begin());
  return ClusterId{Uuid(bytes), std::string(text)};
}

}  // namespace millrace
