#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "broker/mirror/copied_settings.h"
#include "broker/mirror/source_client.h"
#include "controller/metadata/subjects/mirrors.h"
#include "proto/kafka/messages/describe_acls.h"
#include "proto/kafka/messages/describe_configs.h"

namespace millrace::broker {

/// What the source has of the things that a MirrorSpec selects.
struct SourceContents {
  std::string cluster_id;
  std::vector<controller::SourceTopic> topics{};  // sorted by name
  std::optional<std::vector<controller::Acl>> acls{};
  std::vector<std::string> problems{};  // what was left out, and why
  std::vector<std::string> warnings{};
  std::size_t tiered_topics = 0;
};

/// Reads the topics, their settings and the ACLs of a source, once. It has its own connection.
class SourceSurvey {
 public:
  /// `cluster_id` is as for SourceClient.
  SourceSurvey(MirrorContext& context, const std::string& mirror,
               std::optional<std::string> cluster_id, controller::MirrorSpec spec);

  void on_tick() { client_.on_tick(); }
  /// Set once the survey is over. An error means that the source cannot be used at all.
  [[nodiscard]] std::optional<Result<SourceContents>>& result() { return result_; }

 private:
  void on_topics(const kafka::MetadataResponse& response);
  void request_settings();
  void on_settings(const kafka::DescribeConfigsResponse& response, std::size_t end);
  void on_topics_described();
  void check_may_list_groups();
  void request_acls();
  void on_acls(const kafka::DescribeAclsResponse& response);
  void add_problem(const std::string& problem);
  /// Returns a callback that ends the survey after an error, and otherwise calls `handle`.
  template <class Response, class Handle>
  std::function<void(Result<Response>)> or_fail(Handle handle);

  const MetadataView& metadata_;
  const controller::MirrorSpec spec_;
  CopiedSettings settings_;
  SourceClient client_;
  std::vector<controller::SourceTopic> selected_;
  std::size_t described_ = 0;  // of `selected_`
  SourceContents contents_;
  std::optional<Result<SourceContents>> result_;
};

}  // namespace millrace::broker
