#pragma once

#include <map>
#include <string>

#include "base/result.h"
#include "node/console/records/scan.h"

namespace millrace::node {

/// Needs no escapes in a URL. It is not signed, because it grants nothing.
std::string cursor_text(const ScanCursor& cursor);

/// Reads the parameters of /api/v1/records, and leaves the principal and the host empty. Requires:
/// the query names the topic. Errors: kInvalidArgument.
Result<ScanRequest> parse_scan_query(const std::map<std::string, std::string>& query,
                                     TopicId topic_id, std::size_t partition_count);

}  // namespace millrace::node
