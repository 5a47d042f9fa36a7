#pragma once

#include <memory>

#include "broker/mirror/messages.h"
#include "broker/mirror/name_patterns.h"
#include "broker/mirror/source_groups.h"
#include "proto/kafka/messages/describe_log_dirs.h"

namespace millrace::broker {

/// Completes the check of a source with the sizes of the topics that would be copied, and with the
/// topics that the groups would lack. What it has not found within kSourceInspectionTime stays
/// unknown. It has its own connections.
class SourceInspection {
 public:
  SourceInspection(MirrorContext& context, const SourceCheckRequest& request,
                   SourceCheckResponse checked);

  /// Returns the result when it is complete, once.
  std::optional<SourceCheckResponse> on_tick();

 private:
  void on_topics(const kafka::MetadataResponse& response);
  void on_sizes(const kafka::DescribeLogDirsResponse& response);
  void add_sizes();
  void add_groups();
  [[nodiscard]] bool is_selected(const std::string& topic) const;

  MirrorContext& context_;
  const NamePatterns group_patterns_;
  const bool has_group_patterns_;
  const MonotonicTime deadline_;
  SourceCheckResponse result_;
  SourceClient client_;
  std::size_t in_flight_ = 1;
  std::set<std::string> all_topics_;
  /// Of each partition's largest replica; -1 if unknown.
  std::map<std::string, std::vector<std::int64_t>> bytes_;
  std::unique_ptr<SourceGroups> groups_;
};

}  // namespace millrace::broker
