#include "broker/handlers/16_list_groups.h"

#include <algorithm>
#include <cctype>
#include <set>

#include "broker/coordination/coordinator_topics.h"
#include "broker/groups/messages.h"
#include "broker/requests/api_entry.h"
#include "broker/requests/handler_context.h"

namespace millrace::broker {

namespace {

std::int32_t count_leaderless_partitions(const controller::Topic* topic) {
  if (topic == nullptr) return 0;
  return static_cast<std::int32_t>(std::ranges::count_if(
      topic->partitions, [](const controller::Partition& each) { return each.leader == kNoNode; }));
}

class PendingListGroups final : public PendingRequestFor<ShardGroupsResponse> {
 public:
  PendingListGroups(Call call, std::size_t shards, std::vector<std::string> types)
      : PendingRequestFor(std::move(call)), outstanding_(shards) {
    for (std::string& type : types) {
      std::ranges::transform(type, type.begin(),
                             [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
      types_.insert(std::move(type));
    }
  }

  bool on_response(HandlerContext& context, ShardGroupsResponse& answer) override {
    if (answer.error != kafka::KafkaError::kNone) response_.error_code = answer.error;
    const Access access = context.access(call_).unaudited();
    const bool sees_all = access.cluster(Operation::kDescribe);
    for (auto& group : answer.groups) {
      if (!types_.empty() && !types_.contains(group.group_type)) continue;
      if (sees_all || access.group(Operation::kDescribe, group.group_id))
        response_.groups.push_back(std::move(group));
    }
    if (--outstanding_ > 0) return false;
    std::sort(response_.groups.begin(), response_.groups.end(),
              [](const auto& a, const auto& b) { return a.group_id < b.group_id; });
    if (context.clients().software(call_.id.connection).name == kOwnSoftware) {
      response_.leaderless_partitions =
          count_leaderless_partitions(context.metadata().image().topic(kOffsetsTopic));
    }
    context.reply(call_, response_);
    return true;
  }

 private:
  std::size_t outstanding_;
  std::set<std::string> types_;  // empty: all types
  kafka::ListGroupsResponse response_;
};

}  // namespace

void start_list_groups(HandlerContext& context, Call call, kafka::ListGroupsRequest request) {
  // The client sends this request to every broker that it knows.
  context.clients().omits_fenced_until(call.id.connection) = MonotonicTime::max();
  const Token token = context.pending().next_token();
  const std::size_t shards = context.config().shard_count;
  for (std::size_t shard = 0; shard < shards; ++shard)
    context.send_to_shard(
        ShardIndex(static_cast<std::uint16_t>(shard)),
        ShardGroupsRequest{context.reply_address(token), 0, request.states_filter});
  context.pending().add(token, std::make_unique<PendingListGroups>(
                                   std::move(call), shards, std::move(request.types_filter)));
}

}  // namespace millrace::broker
