#pragma once

#include "base/bytes.h"
#include "base/result.h"
#include "node/console/node_report.h"

/// Requests for reports, and the reports, as bytes between nodes: docs/formats/console.md.
namespace millrace::node {

/// Distinguishes these requests from commands for the controller, which use the same call.
bool is_report_request(ByteView bytes);

SharedBytes encode_report_request(const ReportRequest& request);
/// Errors: kMalformed; kUnsupportedVersion for a kind of report that this release lacks.
Result<ReportRequest> decode_report_request(ByteView bytes);

SharedBytes encode_report(const NodeReport& report);
/// Errors: kMalformed.
Result<NodeReport> decode_report(ByteView bytes);

}  // namespace millrace::node
