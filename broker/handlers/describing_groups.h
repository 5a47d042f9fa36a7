#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/handlers/group_call.h"
#include "broker/handlers/repeat_limit.h"

namespace millrace::broker {

/// DescribeGroups or ConsumerGroupDescribe, while the coordinators of its groups answer.
template <class Response>
class DescribingGroups final : public Running {
 public:
  using Running::on;
  using Row = typename Response::DescribedGroup;
  /// Takes out of a coordinator's answer what the client may not see.
  using Censor = void (*)(const Access& access, Row& row);

  DescribingGroups(Call call, Censor censor) : Running(std::move(call)), censor_(censor) {}

  Response response;
  std::size_t outstanding = 0;

  bool on(Desk& desk, GroupAnswer& answer) override {
    Row& row = response.groups[answer.slot];
    const std::int32_t operations = row.authorized_operations;
    row = std::get<Row>(std::move(answer.response));
    if (censor_ != nullptr) censor_(desk.access(call_), row);
    row.authorized_operations = operations;
    if (--outstanding > 0) return false;
    desk.reply(call_, response);
    return true;
  }

 private:
  const Censor censor_;
};

/// `Question` is what each group's coordinator is asked.
template <class Response, class Question>
void describe_groups(Desk& desk, const Call& call, const std::vector<std::string>& group_ids,
                     bool with_operations,
                     typename DescribingGroups<Response>::Censor censor = nullptr) {
  const Token token = desk.next_token();
  auto describing = std::make_unique<DescribingGroups<Response>>(call, censor);
  describing->response.groups.resize(group_ids.size());
  RepeatLimit<std::string_view> repeats;
  for (std::size_t slot = 0; slot < group_ids.size(); ++slot) {
    auto& row = describing->response.groups[slot];
    row.group_id = group_ids[slot];
    if (with_operations)
      row.authorized_operations = desk.access(call).group_operations(row.group_id);
    const GroupPlace place = find_group(desk, call, Operation::kDescribe, row.group_id);
    row.error_code = place.error;
    if (place.error == kafka::KafkaError::kNone && !repeats.admits(group_ids[slot]))
      row.error_code = kafka::KafkaError::kInvalidRequest;
    if (row.error_code != kafka::KafkaError::kNone) continue;
    ask_group(desk, call, token, static_cast<std::uint32_t>(slot), place.id,
              Question{row.group_id});
    ++describing->outstanding;
  }
  if (describing->outstanding == 0) return desk.reply(call, describing->response);
  desk.keep(token, std::move(describing));
}

}  // namespace millrace::broker
