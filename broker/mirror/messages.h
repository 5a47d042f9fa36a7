#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "broker/mirror/mirror_stats.h"
#include "broker/reply_address.h"

/// The messages to and from the MirrorHost of a shard.
namespace millrace::broker {

struct MirrorStatsRequest {
  ReplyAddress reply_to;
  std::uint32_t slot = 0;
};
struct MirrorStatsResponse {
  std::uint64_t token = 0;
  std::uint32_t slot = 0;
  std::vector<MirrorStats> mirrors{};
};

/// Connects to the source of a mirror that need not exist yet, and finds what `spec` would copy.
struct SourceCheckRequest {
  ReplyAddress reply_to;
  std::string mirror;
  controller::MirrorSpec spec;
  bool inspects = false;  // see SourceInspection
};
struct SourceCheckResponse {
  std::uint64_t token = 0;
  std::optional<Error> error{};  // the source cannot be used at all
  std::string cluster_id{};
  std::vector<std::string> topics{};    // sorted
  std::vector<std::string> problems{};  // with single topics, or with ACLs
  std::vector<std::string> warnings{};
  std::vector<std::int64_t> topic_bytes{};  // for each of `topics`; -1 if unknown
  std::vector<GroupCopyStats> incomplete_groups{};
};

struct MirrorMessage : std::variant<MirrorStatsRequest, MirrorStatsResponse, SourceCheckRequest,
                                    SourceCheckResponse> {
  using variant::variant;
};

}  // namespace millrace::broker
