#include "broker/handlers/16_list_groups.h"

#include <algorithm>

#include "broker/handlers/desk.h"

namespace millrace::broker {

namespace {

class ListingGroups final : public Running {
 public:
  using Running::on;

  ListingGroups(Call call, std::size_t shards) : Running(std::move(call)), outstanding_(shards) {}

  bool on(Desk& desk, ListGroupsAnswer& answer) override {
    if (answer.error != kafka::KafkaError::kNone) response_.error_code = answer.error;
    const Access access = desk.access(call_).unaudited();
    const bool sees_all = access.cluster(Operation::kDescribe);
    for (auto& group : answer.groups) {
      if (sees_all || access.group(Operation::kDescribe, group.group_id))
        response_.groups.push_back(std::move(group));
    }
    if (--outstanding_ > 0) return false;
    std::sort(response_.groups.begin(), response_.groups.end(),
              [](const auto& a, const auto& b) { return a.group_id < b.group_id; });
    desk.reply(call_, response_);
    return true;
  }

 private:
  std::size_t outstanding_;
  kafka::ListGroupsResponse response_;
};

}  // namespace

void start_list_groups(Desk& desk, Call call, kafka::ListGroupsRequest request) {
  const bool wants_classic =
      request.types_filter.empty() ||
      std::any_of(request.types_filter.begin(), request.types_filter.end(), [](std::string type) {
        std::transform(type.begin(), type.end(), type.begin(),
                       [](char c) { return static_cast<char>(std::tolower(c)); });
        return type == "classic";
      });
  if (!wants_classic) return desk.reply(call, kafka::ListGroupsResponse());
  const Token token = desk.next_token();
  const std::size_t shards = desk.config().shard_count;
  for (std::size_t shard = 0; shard < shards; ++shard)
    desk.ask(ShardIndex(static_cast<std::uint16_t>(shard)),
             ListGroupsAsk{desk.asker(token), 0, request.states_filter});
  desk.keep(token, std::make_unique<ListingGroups>(std::move(call), shards));
}

}  // namespace millrace::broker
