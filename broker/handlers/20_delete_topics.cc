#include "broker/handlers/20_delete_topics.h"

#include <fmt/format.h>

#include <map>

#include "base/duration_text.h"
#include "broker/backup/messages.h"
#include "broker/handler_support/mutation_quota.h"
#include "broker/requests/controller_request.h"

namespace millrace::broker {

namespace {

using kafka::DeleteTopicsResponse;
using kafka::KafkaError;

class PendingDeleteTopics final : public ControllerRequest {
 public:
  explicit PendingDeleteTopics(const Call& call)
      : ControllerRequest(call), quota(call, /*first_with_error=*/5) {}

  MutationQuota quota;
  DeleteTopicsResponse response;
  std::vector<std::size_t> places;  // in the response, by item of the command
  bool has_resolved_names = false;  // the command has ids in their place

  void finish(HandlerContext& context, const controller::CommandResult& result) override {
    for (std::size_t item = 0; item < places.size(); ++item) {
      if (const Error* const error = error_of(result, item)) {
        auto& topic = response.responses[places[item]];
        topic.error_code = translate(error->code);
        topic.error_message = error->message;
      }
    }
    quota.settle(context, result);
    context.reply(call_, response);
  }

 private:
  [[nodiscard]] KafkaError translate(ErrorCode code) const {
    // Clients from before version 3 do not know the code.
    if (code == ErrorCode::kTopicDeletionDisabled && call_.version < 3) {
      return KafkaError::kInvalidRequest;
    }
    if (code == ErrorCode::kUnknownTopicId && has_resolved_names)
      return KafkaError::kUnknownTopicOrPartition;
    return to_kafka(code);
  }
};

/// The gaps of a backup begin with the partition that they concern.
bool is_gap_in(std::string_view gap, const std::string& topic) {
  const std::string_view partition = gap.substr(0, gap.find(':'));
  return partition.size() < gap.size() && partition.substr(0, partition.rfind('-')) == topic;
}

/// Returns nothing if a restore will have all of the topic. The cause of a failure names the bucket
/// or other topics, so only the log has it.
std::optional<std::string> describe_loss(HandlerContext& context, const controller::Topic& topic,
                                         const kafka::ManageBackupsResponse& backup) {
  if (backup.error_message) {
    const controller::BackupCatalog& catalog = context.metadata().image().backups();
    TimestampMs newest = kNoTimestamp;
    for (const auto& [number, each] : catalog.all()) {
      if (catalog.can_restore(each) && each.image_end > topic.created_at)
        newest = std::max(newest, each.time);
    }
    const auto age =
        std::chrono::milliseconds(std::max<std::int64_t>(0, context.now().wall - newest));
    return "its last backup has failed, so " +
           (newest == kNoTimestamp ? std::string("it cannot be restored")
                                   : fmt::format("a restore lacks all that was written after its "
                                                 "newest backup, which is {} old",
                                                 age_text(age))) +
           "; the node's log has the cause";
  }
  if (backup.gaps.empty()) return std::nullopt;
  const auto is_own = [&](const std::string& gap) { return is_gap_in(gap, topic.name); };
  const auto count = std::ranges::count_if(backup.gaps, is_own);
  if (count == 0)
    return "its last backup is partial, so a restore may lack its newest records or offsets; "
           "millrace topic restore --dry-run names them";
  return fmt::format(
      "its last backup is partial, and a restore lacks records of {}{} of its partitions; {}",
      backup.gaps.size() < kNamedProblemsMax ? "" : "at least ", count,
      *std::ranges::find_if(backup.gaps, is_own));
}

/// Deletes the topics after a backup of their newest records, whether that succeeds or not. If the
/// client cannot wait so long, the BackupHost deletes them.
class PendingLastBackup final : public PendingRequestFor<BackupResponse> {
 public:
  PendingLastBackup(std::unique_ptr<PendingDeleteTopics> deleting, controller::DeleteTopics command,
                    ReplyAddress address, std::int32_t timeout_ms)
      : PendingRequestFor(deleting->call()),
        deleting_(std::move(deleting)),
        command_(std::move(command)),
        address_(address),
        timeout_ms_(timeout_ms) {}

  bool on_response(HandlerContext& context, BackupResponse& done) override {
    for (const std::size_t place : deleting_->places) {
      auto& row = deleting_->response.responses[place];
      const controller::Topic* const topic = context.metadata().image().topic(row.topic_id);
      if (topic != nullptr && topic->is_backed_up())
        row.error_message = describe_loss(context, *topic, done.response);
    }
    submit_and_wait(context, std::move(deleting_), controller::Command{std::move(command_)},
                    timeout_ms_);
    return true;
  }

  bool on_deadline(HandlerContext& context) override {
    on_abandoned(context);
    controller::CommandResult late;
    late.error =
        Error{ErrorCode::kTimedOut,
              "the topic's last records are still being backed up; it is deleted afterwards"};
    deleting_->finish(context, late);
    return true;
  }

  void on_abandoned(HandlerContext& context) override {
    DeleteAfterBackup request{address_, {}};
    for (const std::size_t place : deleting_->places)
      request.topics.push_back(deleting_->response.responses[place].topic_id);
    std::erase(request.topics, TopicId());
    context.send_to_shard(ShardIndex(0), std::move(request));
  }

 private:
  std::unique_ptr<PendingDeleteTopics> deleting_;
  controller::DeleteTopics command_;
  const ReplyAddress address_;
  const std::int32_t timeout_ms_;
};

void back_up_and_delete(HandlerContext& context, std::unique_ptr<PendingDeleteTopics> deleting,
                        controller::DeleteTopics command, std::int32_t timeout_ms) {
  // Enough for most backups, and to find that the bucket is down. Clients wait 30 s for a response.
  constexpr std::int32_t kBackupWaitMsMin = 12'000;
  constexpr std::int32_t kControllerWaitMsMax = 30'000;
  BackupBeforeDeletion backup;
  for (controller::TopicRef& ref : command.topics) {
    const controller::MetadataImage& image = context.metadata().image();
    const controller::Topic* const topic =
        ref.name.empty() ? image.topic(ref.id) : image.topic(ref.name);
    if (topic == nullptr || !topic->is_backed_up()) continue;
    backup.topics.push_back(topic->id);
    // Another topic may have the name after the backup.
    deleting->has_resolved_names = deleting->has_resolved_names || !ref.name.empty();
    ref = {"", topic->id};
  }
  if (backup.topics.empty() || !context.metadata().settings().get_bool("delete.topic.enable"))
    return submit_and_wait(context, std::move(deleting), controller::Command{std::move(command)},
                           timeout_ms);
  const Token token = context.pending().next_token();
  const ReplyAddress address = backup.reply_to = context.reply_address(token);
  context.send_to_shard(ShardIndex(0), std::move(backup));
  const std::chrono::milliseconds wait(std::max(timeout_ms - timeout_ms / 10, kBackupWaitMsMin));
  context.pending().add(
      token,
      std::make_unique<PendingLastBackup>(std::move(deleting), std::move(command), address,
                                          std::min(timeout_ms / 2, kControllerWaitMsMax)),
      context.now().mono + wait);
}

void refuse(DeleteTopicsResponse::DeletableTopicResult& answer, KafkaError error, const char* why) {
  answer.error_code = error;
  answer.error_message = why;
}

/// Finds out what is meant, and whether it may be deleted. False: the answer is complete.
bool check(HandlerContext& context, const Access& access, const controller::TopicRef& ref,
           DeleteTopicsResponse::DeletableTopicResult& answer) {
  const controller::MetadataImage& image = context.metadata().image();
  if (answer.name && !ref.id.is_zero()) {
    refuse(answer, KafkaError::kInvalidRequest, "name the topic or give its id, not both");
    return false;
  }
  if (!answer.name && ref.id.is_zero()) {
    refuse(answer, KafkaError::kInvalidRequest, "neither a name nor an id was given");
    return false;
  }
  const controller::Topic* const topic =
      answer.name ? image.topic(*answer.name) : image.topic(ref.id);
  if (topic == nullptr && !answer.name) {
    refuse(answer, KafkaError::kUnknownTopicId, "no topic has this id");
    return false;
  }
  const std::string& name = topic != nullptr ? topic->name : *answer.name;
  // Delete implies Describe, which can still be denied. The right on the cluster covers all topics.
  const bool may_delete = access.cluster_or_topic(Operation::kDelete, name) &&
                          (access.unaudited().cluster(Operation::kDelete) ||
                           access.unaudited().topic(Operation::kDescribe, name));
  // Who may not even see the topic does not learn its name.
  if (!answer.name && (may_delete || access.unaudited().topic(Operation::kDescribe, name)))
    answer.name = name;
  if (!may_delete) {
    refuse(answer, KafkaError::kTopicAuthorizationFailed, "not allowed to delete the topic");
    return false;
  }
  if (is_internal_topic(name)) {
    refuse(answer, KafkaError::kInvalidTopicException,
           "an internal topic holds group offsets or transaction state and cannot be deleted");
    return false;
  }
  if (topic == nullptr && name.empty()) {
    refuse(answer, KafkaError::kUnknownTopicOrPartition, "no topic has an empty name");
    return false;
  }
  if (topic != nullptr) answer.topic_id = topic->id;
  return true;
}

/// How often each topic is meant, by its name or its id.
class TimesNamed {
 public:
  explicit TimesNamed(const controller::MetadataImage& image) : image_(image) {}

  void add(const controller::TopicRef& ref) { ++times_[name_of(ref)]; }
  [[nodiscard]] bool is_once(const controller::TopicRef& ref) const {
    return times_.at(name_of(ref)) == 1;
  }

 private:
  [[nodiscard]] std::string name_of(const controller::TopicRef& ref) const {
    const controller::Topic* const topic =
        ref.name.empty() ? image_.topic(ref.id) : image_.topic(ref.name);
    return topic != nullptr ? topic->name : ref.name;
  }

  const controller::MetadataImage& image_;
  std::map<std::string, int> times_;
};

/// What the request means, and a row of the answer for each.
std::vector<controller::TopicRef> list_asked(const kafka::DeleteTopicsRequest& request,
                                             DeleteTopicsResponse& response) {
  std::vector<controller::TopicRef> asked;
  for (const std::string& name : request.topic_names) {
    asked.push_back({name, {}});
    response.responses.emplace_back().name = name;
  }
  for (const auto& topic : request.topics) {
    asked.push_back({topic.name.value_or(""), topic.topic_id});
    response.responses.emplace_back().name = topic.name;
    response.responses.back().topic_id = topic.topic_id;
  }
  return asked;
}

}  // namespace

void start_delete_topics(HandlerContext& context, Call call, kafka::DeleteTopicsRequest request) {
  const Access access = context.access(call);
  auto deleting = std::make_unique<PendingDeleteTopics>(call);
  auto asked = list_asked(request, deleting->response);
  TimesNamed times(context.metadata().image());
  for (const controller::TopicRef& ref : asked) times.add(ref);
  controller::DeleteTopics command;
  for (std::size_t place = 0; place < asked.size(); ++place) {
    auto& answer = deleting->response.responses[place];
    if (!check(context, access, asked[place], answer)) continue;
    if (!times.is_once(asked[place])) {
      refuse(answer, KafkaError::kInvalidRequest, "the request names the topic more than once");
      continue;
    }
    const controller::Topic* const topic = context.metadata().image().topic(answer.topic_id);
    if (!deleting->quota.admit(context, topic == nullptr ? 0 : std::ssize(topic->partitions))) {
      refuse(answer, KafkaError::kThrottlingQuotaExceeded, MutationQuota::kRefusal);
      continue;
    }
    deleting->places.push_back(place);
    command.topics.push_back(std::move(asked[place]));
  }
  if (command.topics.empty()) return deleting->finish(context, {});
  back_up_and_delete(context, std::move(deleting), std::move(command), request.timeout_ms);
}

}  // namespace millrace::broker
