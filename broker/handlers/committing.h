#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "broker/handlers/group_call.h"

namespace millrace::broker {

/// OffsetCommit or TxnOffsetCommit, while the group's coordinator stores the offsets.
template <class Response>
class Committing final : public Running {
 public:
  using Running::on;
  /// What a version of the request knows an error as.
  using NameError = kafka::KafkaError (*)(kafka::KafkaError error, std::int16_t version);

  explicit Committing(Call call, NameError name_error = nullptr)
      : Running(std::move(call)), name_error_(name_error) {}

  Response response;

  /// The coordinator is asked for the partition that was added to the response last.
  void expect_last() {
    places_.emplace_back(response.topics.size() - 1, response.topics.back().partitions.size() - 1);
  }

  bool on(Desk& desk, GroupAnswer& answer) override {
    finish(desk, std::get<OffsetErrors>(answer.response).errors);
    return true;
  }

  void finish(Desk& desk, const std::vector<kafka::KafkaError>& errors) {
    for (std::size_t i = 0; i < places_.size(); ++i) {
      response.topics[places_[i].first].partitions[places_[i].second].error_code =
          name_error_ == nullptr ? errors[i] : name_error_(errors[i], call_.version);
    }
    desk.reply(call_, response);
  }

 private:
  const NameError name_error_;
  std::vector<std::pair<std::size_t, std::size_t>> places_;  // topic and partition in the response
};

template <class Response>
void commit_offsets(Desk& desk, const GroupPlace& place, CommitOffsets commit,
                    std::unique_ptr<Committing<Response>> committing) {
  if (place.error != kafka::KafkaError::kNone || commit.offsets.empty())
    return committing->finish(desk, std::vector(commit.offsets.size(), place.error));
  const Token token = desk.next_token();
  ask_group(desk, committing->call(), token, 0, place.id, std::move(commit));
  desk.keep(token, std::move(committing));
}

}  // namespace millrace::broker
