#pragma once

#include <list>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/mirror/group_sync.h"
#include "broker/mirror/messages.h"
#include "broker/mirror/mirror_fetcher.h"
#include "broker/mirror/source_inspection.h"
#include "broker/mirror/topic_sync.h"

namespace millrace::broker {

/// The work of one shard for all mirrors. Every shard copies the partitions that it leads. The
/// first shard of a node also copies the offsets of the node's groups, and that of the unfenced
/// node with the lowest id the topics, settings and ACLs. Owned by the Shard.
class MirrorHost {
 public:
  /// `shard` and `partitions` outlive the host.
  MirrorHost(ShardContext& shard, const MirrorContext::Partitions& partitions,
             GroupTopicCommands group_topics)
      : context_{shard, partitions}, group_topics_(group_topics) {}

  void on_metadata();
  void on_tick();
  /// Handles a request. Ignores response messages.
  void on_message(MirrorMessage&& message);
  void on_response(std::uint64_t token, AnyResponse response);
  void on_source_response(SourceResponse response);
  void on_lag(const LagResponse& response);
  /// Stops all mirrors for good.
  void close();

  [[nodiscard]] std::vector<MirrorStats> stats() const;

 private:
  struct Running {
    Running(MirrorContext& context, const std::string& name, const controller::Mirror& mirror)
        : fetcher(context, name, mirror) {}

    controller::Mirror applied;  // without its copied ACLs
    MirrorFetcher fetcher;
    std::optional<TopicSync> topics;
    std::map<std::string, GroupSync::History> group_history;
    std::optional<GroupSync> groups;
  };
  struct SourceCheck {
    SourceCheck(MirrorContext& context, SourceCheckRequest check,
                std::optional<std::string> cluster_id)
        : request(std::move(check)),
          survey(context, request.mirror, std::move(cluster_id), request.spec) {}

    SourceCheckRequest request;
    SourceSurvey survey;
    std::optional<SourceInspection> inspection;
  };

  void update(const std::string& name, const controller::Mirror& mirror);
  [[nodiscard]] bool syncs_topics() const;
  [[nodiscard]] bool needs_topic_sync(const std::string& name) const;
  void begin_check(SourceCheckRequest request);
  bool try_finish(SourceCheck& check);
  SourceCheckResponse judge_survey(const SourceCheckRequest& request,
                                   SourceContents contents) const;
  void send_reports();

  MirrorContext context_;
  const GroupTopicCommands group_topics_;
  InternalRequests requests_{context_};
  std::map<std::string, Running> running_;
  std::list<SourceCheck> checks_;
  bool is_reporting_ = false;
  bool is_closed_ = false;
};

}  // namespace millrace::broker
