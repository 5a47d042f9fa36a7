#pragma once

#include "base/bytes.h"
#include "base/result.h"
#include "node/console/records/scan.h"

namespace millrace::node {

/// Distinguishes scans from requests for reports: docs/formats/console_records.md.
bool is_scan_request(ByteView bytes);

SharedBytes encode_scan_request(const ScanRequest& request);
/// Errors: kMalformed, also for a request beyond the limits of scan.h.
Result<ScanRequest> decode_scan_request(ByteView bytes);

SharedBytes encode_scan_response(const ScanResponse& response);
/// Errors: kMalformed.
Result<ScanResponse> decode_scan_response(ByteView bytes);

}  // namespace millrace::node
