#pragma once

#include <cstdint>

#include "base/bytes.h"
#include "base/result.h"
#include "controller/metadata/command.h"

/// Commands and their answers as bytes between nodes: docs/formats/metadata.md. A result lists its
/// fields in proto/command.proto; bytes are judged wholly before anything of them is used.
namespace millrace::controller {

/// The newest form that this program reads. It writes the lowest that knows the message: 2 for
/// AlterPartitions and its answer; 3 for ACLs, SCRAM credentials and settings of groups, which only
/// nodes at that millrace.version exchange; 4 for mirrors and for FormCluster with a text cluster
/// id; 5 for commands with an id and heartbeats with unreachable nodes; else 1.
inline constexpr std::uint32_t kCommandVersion = 5;
/// Largest message; more is refused before it is parsed.
inline constexpr std::size_t kCommandBytesMax = 64 << 20;

/// The same value gives the same bytes.
SharedBytes encode(const Request& request);
SharedBytes encode(const CommandResult& result);

/// Errors: kMalformed (not such a message, or with something unknown), kUnsupportedVersion (of a
/// newer release).
Result<Request> decode_request(ByteView bytes);
Result<CommandResult> decode_result(ByteView bytes);

}  // namespace millrace::controller
