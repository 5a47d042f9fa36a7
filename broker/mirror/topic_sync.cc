#include "broker/mirror/topic_sync.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "broker/mirror/mirror_limits.h"

namespace millrace::broker {

void TopicSync::on_tick(const controller::Mirror& mirror) {
  if (unsubmitted_) return;
  if (!survey_) {
    if (!std::exchange(is_hurried_, false) && context_.now() < next_round_) return;
    controller::MirrorSpec spec = mirror.spec;
    spec.copies_acls = spec.copies_acls && !mirror.are_acls_paused;
    survey_.emplace(context_, name_, mirror.source_cluster_id, std::move(spec));
  }
  survey_->on_tick();
  std::optional<Result<SourceContents>> result = std::move(survey_->result());
  if (!result) return;
  survey_.reset();
  if (!*result) {
    found_problems_ = {result->error().message};
    return finish(kTopicSyncRetry);
  }
  found_problems_ = std::move((*result)->problems);
  warnings_ = std::move((*result)->warnings);
  unsubmitted_ = std::move(**result);
  submit_next();
}

void TopicSync::submit_next() {
  if (!unsubmitted_ || (unsubmitted_->topics.empty() && !unsubmitted_->acls))
    return finish(kTopicSyncInterval);
  auto& topics = unsubmitted_->topics;
  const std::size_t count = std::min(topics.size(), kSyncedTopicsPerRequestMax);
  const auto end = topics.begin() + static_cast<std::ptrdiff_t>(count);
  controller::SyncMirror command{
      name_,
      context_.shard.now.wall,
      {std::make_move_iterator(topics.begin()), std::make_move_iterator(end)},
      std::exchange(unsubmitted_->acls, std::nullopt)};
  topics.erase(topics.begin(), end);
  requests_.submit({std::move(command)}, [this, count](const controller::CommandResult& result) {
    on_result(result, count);
  });
}

void TopicSync::on_result(const controller::CommandResult& result, std::size_t topic_count) {
  if (result.error) {
    found_problems_.push_back("the controller has not stored the topics: " + result.error->message);
    return finish(kTopicSyncRetry);
  }
  for (std::size_t i = 0; i < result.items.size(); ++i) {
    const controller::ItemResult& item = result.items[i];
    if (!item.error || found_problems_.size() >= kMirrorProblemsMax) continue;
    found_problems_.push_back(fmt::format("{} '{}': {}", i < topic_count ? "topic" : "ACL",
                                          item.name, item.error->message));
  }
  submit_next();
}

void TopicSync::finish(Duration pause) {
  for (const std::string& problem : found_problems_) {
    if (std::ranges::count(problems_, problem) == 0)
      context_.shard.output.reports.emplace_back(MirrorProblem{name_, problem});
  }
  problems_ = std::exchange(found_problems_, {});
  unsubmitted_.reset();
  next_round_ = context_.now() + pause;
}

}  // namespace millrace::broker
