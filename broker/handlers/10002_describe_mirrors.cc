#include "broker/handlers/10002_describe_mirrors.h"

#include <absl/strings/str_split.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <set>

#include "broker/handler_support/acl_requests.h"
#include "broker/handler_support/simple_controller_request.h"
#include "broker/mirror/messages.h"
#include "broker/requests/fan_out_request.h"

namespace millrace::broker {

namespace {

using kafka::DescribeMirrorsResponse;
using DescribedMirror = DescribeMirrorsResponse::DescribedMirror;

DescribedMirror describe_mirror(const controller::MetadataImage& image, const std::string& name,
                                const controller::Mirror& mirror) {
  DescribedMirror described;
  described.name = name;
  described.source_cluster_id = mirror.source_cluster_id;
  described.topic_patterns = mirror.spec.topics;
  described.excluded_topic_patterns = mirror.spec.excluded_topics;
  described.group_patterns = mirror.spec.groups;
  described.copies_acls = mirror.spec.copies_acls;
  described.max_bytes_per_second = mirror.spec.max_bytes_per_second;
  described.is_paused = mirror.is_paused;
  described.are_acls_paused = mirror.are_acls_paused;
  described.copied_acls = static_cast<std::int32_t>(mirror.copied_acls.size());
  described.groups_metadata_end = kNoOffset;
  for (const controller::Topic* topic : image.topics_of_mirror(name)) {
    const controller::MirroredTopic& state = *topic->mirrored;
    described.topics.push_back(
        {topic->name, std::string(name_of(state.state)), state.reason,
         static_cast<std::int32_t>(state.partitions.size()),
         std::ranges::any_of(state.partitions,
                             &controller::MirroredPartition::may_lack_tombstones)});
  }
  return described;
}

void add_copied_acls(const controller::Mirror& mirror, DescribedMirror& described) {
  for (const controller::Acl& acl : mirror.copied_acls)
    described.acls.push_back({static_cast<std::int8_t>(acl.resource), acl.name,
                              static_cast<std::int8_t>(acl.pattern), acl.principal, acl.host,
                              static_cast<std::int8_t>(acl.operation),
                              static_cast<std::int8_t>(acl.permission)});
}

void add_shard_stats(const MirrorStats& stats, DescribedMirror& mirror) {
  constexpr std::array kGroupStates{"equal", "active",   "behind", "incomplete",
                                    "moved", "diverged", "error"};
  mirror.warnings.insert(mirror.warnings.end(), stats.warnings.begin(), stats.warnings.end());
  mirror.problems.insert(mirror.problems.end(), stats.problems.begin(), stats.problems.end());
  mirror.groups_metadata_end = std::max(mirror.groups_metadata_end, stats.groups_metadata_end);
  for (const GroupCopyStats& group : stats.groups)
    mirror.groups.push_back({group.id, kGroupStates.at(static_cast<std::size_t>(group.state)),
                             group.detail, group.missing_topics});
  for (const CopyStats& copy : stats.partitions) {
    const auto topic = std::ranges::lower_bound(mirror.topics, copy.topic, {},
                                                &DescribeMirrorsResponse::MirroredTopic::name);
    if (topic == mirror.topics.end() || topic->name != copy.topic) continue;
    topic->partitions.push_back({copy.partition, copy.copied_end, copy.source_end, copy.lag,
                                 copy.behind_ms, std::llround(copy.copied_per_second),
                                 std::llround(copy.written_per_second), copy.open_transactions,
                                 copy.problem, copy.waits_for, copy.source_start});
  }
}

/// A problem or a warning about one resource begins with "topic 'NAME': " or "group 'NAME': ".
bool is_about_hidden_resource(const Access& access, std::string_view text) {
  constexpr std::size_t kNameAt = std::string_view("topic '").size();
  const auto name = [&] { return text.substr(kNameAt, text.find("': ") - kNameAt); };
  if (text.starts_with("topic '")) return !access.topic(Operation::kDescribe, name());
  return text.starts_with("group '") && !access.group(Operation::kDescribe, name());
}

/// Replaces a text that names one of `topics`, or a partition of one.
void redact(std::string& text, const std::set<std::string>& topics) {
  const std::vector<std::string> words = absl::StrSplit(text, absl::ByAnyChar(" ',:;"));
  if (std::ranges::any_of(words, [&](const std::string& word) {
        return topics.contains(word) || topics.contains(word.substr(0, word.rfind('-')));
      }))
    text = "the cause lies in a topic that this user may not describe";
}

/// A pattern is treated as a name, because it may be one.
void hide_names(const Access& access, DescribedMirror& mirror) {
  const auto hides_topic = [&](const std::string& name) {
    return !access.topic(Operation::kDescribe, name);
  };
  const auto hides_group = [&](const std::string& name) {
    return !access.group(Operation::kDescribe, name);
  };
  std::set<std::string> hidden;
  std::erase_if(mirror.topics, [&](const auto& topic) {
    return hides_topic(topic.name) && hidden.insert(topic.name).second;
  });
  std::erase_if(mirror.groups, [&](const auto& group) { return hides_group(group.group_id); });
  std::erase_if(mirror.topic_patterns, hides_topic);
  std::erase_if(mirror.excluded_topic_patterns, hides_topic);
  std::erase_if(mirror.group_patterns, hides_group);
  for (auto* findings : {&mirror.problems, &mirror.warnings})
    std::erase_if(*findings,
                  [&](const auto& text) { return is_about_hidden_resource(access, text); });
  for (auto& topic : mirror.topics) redact(topic.reason, hidden);
  for (auto& group : mirror.groups) {
    std::erase_if(group.missing_topics, hides_topic);
    redact(group.detail, hidden);
  }
}

class PendingDescribeMirrors final : public FanOutRequest<MirrorStatsResponse> {
 public:
  PendingDescribeMirrors(Call call, std::size_t shards, std::optional<std::string> name,
                         bool lists_acls)
      : FanOutRequest(std::move(call), shards), name_(std::move(name)), lists_acls_(lists_acls) {}

  void finish(HandlerContext& context) override {
    const controller::MetadataImage& image = context.metadata().image();
    DescribeMirrorsResponse response;
    response.error_message.reset();
    response.metadata_end = image.end_offset();
    for (const auto& [name, mirror] : *image.mirrors()) {
      if (name_ && *name_ != name) continue;
      DescribedMirror& described =
          response.mirrors.emplace_back(describe_mirror(image, name, mirror));
      if (lists_acls_) add_copied_acls(mirror, described);
      for (const MirrorStatsResponse& shard : responses_) {
        const auto stats = std::ranges::find(shard.mirrors, name, &MirrorStats::name);
        if (stats != shard.mirrors.end()) add_shard_stats(*stats, described);
      }
      // A promotion has to cover all topics, and a user who may start one can also create any ACL.
      const Access access = context.access(call_).unaudited();
      if (!access.cluster(Operation::kAlter)) hide_names(access, described);
    }
    context.reply(call_, response);
  }

 private:
  const std::optional<std::string> name_;
  const bool lists_acls_;
};

}  // namespace

void start_describe_mirrors(HandlerContext& context, Call call,
                            kafka::DescribeMirrorsRequest request) {
  if (!context.access(call).cluster(Operation::kDescribe)) {
    return refuse<DescribeMirrorsResponse>(context, call,
                                           kafka::KafkaError::kClusterAuthorizationFailed,
                                           "not allowed to describe the cluster");
  }
  const bool lists_acls =
      request.include_acls && !check_acl_request(context, call, Operation::kDescribe).has_value();
  const Token token = context.pending().next_token();
  const std::size_t shards = context.config().shard_count;
  auto pending = std::make_unique<PendingDescribeMirrors>(std::move(call), shards,
                                                          std::move(request.name), lists_acls);
  for (std::uint32_t shard = 0; shard < shards; ++shard) {
    pending->expect();
    context.send_to_shard(ShardIndex(static_cast<std::uint16_t>(shard)),
                          MirrorStatsRequest{context.reply_address(token), shard});
  }
  finish_or_wait(context, token, std::move(pending));
}

}  // namespace millrace::broker
