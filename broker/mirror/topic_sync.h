#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/mirror/source_survey.h"

namespace millrace::broker {

/// Periodically surveys the source of one mirror, and has the controller create and update the
/// copies of its topics and ACLs. One node of the cluster runs it; a second one for a moment does
/// no harm. Owned by the MirrorHost.
class TopicSync {
 public:
  TopicSync(MirrorContext& context, std::string name) : context_(context), name_(std::move(name)) {}

  /// Makes the next round begin as soon as the current one is over.
  void hurry() { is_hurried_ = true; }
  void on_tick(const controller::Mirror& mirror);
  /// What the last round could not copy, and why.
  [[nodiscard]] const std::vector<std::string>& problems() const { return problems_; }
  [[nodiscard]] const std::vector<std::string>& warnings() const { return warnings_; }

 private:
  void submit_next();
  void on_result(const controller::CommandResult& result, std::size_t topic_count);
  void finish(Duration pause);

  MirrorContext& context_;
  const std::string name_;
  InternalRequests requests_{context_};
  std::optional<SourceSurvey> survey_;
  std::optional<SourceContents> unsubmitted_;  // set while commands are in flight
  std::vector<std::string> found_problems_;    // in the current round
  std::vector<std::string> problems_;
  std::vector<std::string> warnings_;
  MonotonicTime next_round_;
  bool is_hurried_ = false;
};

}  // namespace millrace::broker
