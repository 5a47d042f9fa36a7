#include "broker/backup/deletion_backups.h"

namespace millrace::broker {

/// A client that repeats its request joins the backup that runs already.
void DeletionBackups::add(const BackupBeforeDeletion& request) {
  const std::set<TopicId> topics(request.topics.begin(), request.topics.end());
  auto batch = std::ranges::find_if(batches_, [&](const Batch& each) {
    return !each.round || std::ranges::includes(each.topics, topics);
  });
  if (batch == batches_.end()) batch = batches_.emplace(batch);
  batch->topics.insert(topics.begin(), topics.end());
  batch->reply_to.push_back(request.reply_to);
}

void DeletionBackups::take_over(const DeleteAfterBackup& request) {
  const auto is_handler = [&](const ReplyAddress& each) {
    return each.shard == request.reply_to.shard && each.token == request.reply_to.token;
  };
  for (Batch& batch : batches_) {
    if (std::erase_if(batch.reply_to, is_handler) > 0)
      return batch.to_delete.insert(request.topics.begin(), request.topics.end());
  }
  delete_topics({request.topics.begin(), request.topics.end()});  // the backup has just ended
}

void DeletionBackups::on_lag(const LagResponse& response) {
  for (const Batch& batch : batches_) {
    if (batch.round) batch.round->on_lag(response);
  }
}

void DeletionBackups::on_tick() {
  std::erase_if(batches_, [&](const Batch& batch) {
    if (!context_.shard.config.tier) {
      finish(batch, fail(ErrorCode::kInvalidConfig, kNoBucket));
      return true;
    }
    if (batch.round && !batch.round->outcome()) batch.round->on_tick();
    if (!batch.round || !batch.round->outcome()) return false;
    finish(batch, *batch.round->outcome());
    return true;
  });
  if (batches_.empty() || batches_.back().round || batches_.size() > kDeletionBackupsMax) return;
  Batch& next = batches_.back();
  next.round = std::make_unique<BackupRound>(
      context_,
      BackupRound::Options{kDeletionStallMax, false, {next.topics.begin(), next.topics.end()}});
  next.round->start();
}

void DeletionBackups::finish(const Batch& batch, const Status& outcome) {
  const kafka::ManageBackupsResponse response = response_of(batch.round.get(), outcome);
  if (!outcome || !response.gaps.empty())
    context_.io.report(
        "a topic is deleted without a backup of its newest records or offsets",
        outcome ? Error{ErrorCode::kTimedOut, response.gaps.front()} : outcome.error());
  for (const ReplyAddress& address : batch.reply_to)
    context_.shard.output.send(address.shard, BackupResponse{address.token, response});
  delete_topics(batch.to_delete);
}

void DeletionBackups::delete_topics(const std::set<TopicId>& topics) {
  if (topics.empty()) return;
  controller::DeleteTopics command;
  for (const TopicId& id : topics) command.topics.push_back({"", id});
  context_.requests.submit(
      scope_, {std::move(command)}, [this](const controller::CommandResult& result) {
        std::optional<Error> error = result.error;
        for (const controller::ItemResult& item : result.items) {
          if (item.error && item.error->code != ErrorCode::kUnknownTopicId) error = item.error;
        }
        if (error)
          context_.io.report("a topic was not deleted after its last backup; delete it again",
                             *error);
      });
}

}  // namespace millrace::broker
