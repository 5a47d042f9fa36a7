#include "broker/handlers/16_list_groups.h"

#include <algorithm>
#include <cctype>
#include <set>

#include "broker/handlers/desk.h"

namespace millrace::broker {

namespace {

class ListingGroups final : public Running {
 public:
  using Running::on;

  ListingGroups(Call call, std::size_t shards, std::vector<std::string> types)
      : Running(std::move(call)), outstanding_(shards) {
    for (std::string& type : types) {
      std::ranges::transform(type, type.begin(),
                             [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
      types_.insert(std::move(type));
    }
  }

  bool on(Desk& desk, ListGroupsAnswer& answer) override {
    if (answer.error != kafka::KafkaError::kNone) response_.error_code = answer.error;
    const Access access = desk.access(call_).unaudited();
    const bool sees_all = access.cluster(Operation::kDescribe);
    for (auto& group : answer.groups) {
      if (!types_.empty() && !types_.contains(group.group_type)) continue;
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
  std::set<std::string> types_;  // all without any
  kafka::ListGroupsResponse response_;
};

}  // namespace

void start_list_groups(Desk& desk, Call call, kafka::ListGroupsRequest request) {
  const Token token = desk.next_token();
  const std::size_t shards = desk.config().shard_count;
  for (std::size_t shard = 0; shard < shards; ++shard)
    desk.ask(ShardIndex(static_cast<std::uint16_t>(shard)),
             ListGroupsAsk{desk.asker(token), 0, request.states_filter});
  desk.keep(token, std::make_unique<ListingGroups>(std::move(call), shards,
                                                   std::move(request.types_filter)));
}

}  // namespace millrace::broker
