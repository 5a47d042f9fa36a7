#include "node/console/pending_reports.h"

#include <memory>

namespace millrace::node {

void PendingReports::start(const ReportRequest& request, ReportCollector::OnReport done) {
  auto finish = [waiting = std::make_shared<ReportCollector::OnReport>(std::move(done))](
                    Result<ReportPtr> report) {
    if (*waiting) std::exchange(*waiting, nullptr)(std::move(report));
  };
  callbacks_.after(kReportTimeout,
                   [finish] { finish(fail(ErrorCode::kTimedOut, "an event loop hangs")); });
  if (count_ >= kPendingReportsMax) return;
  ++count_;
  callbacks_.make(request, [this, finish](ReportPtr report) {
    --count_;
    finish(std::move(report));
  });
}

}  // namespace millrace::node
