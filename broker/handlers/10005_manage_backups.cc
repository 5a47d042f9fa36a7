#include "broker/handlers/10005_manage_backups.h"

#include <fmt/format.h>

#include "broker/backup/backup_image.h"
#include "broker/backup/messages.h"
#include "broker/handler_support/lookup.h"
#include "broker/handler_support/simple_controller_request.h"
#include "controller/metadata/backup_schedule.h"

namespace millrace::broker {

namespace {

using kafka::BackupAction;
using kafka::ManageBackupsResponse;

/// The BackupHost keeps the request's timeout.
class PendingBackupJob final : public PendingRequestFor<BackupResponse> {
 public:
  PendingBackupJob(Call call, ReplyAddress address)
      : PendingRequestFor(std::move(call)), address_(address) {}

  bool on_response(HandlerContext& context, BackupResponse& done) override {
    context.reply(call_, done.response);
    return true;
  }
  void on_abandoned(HandlerContext& context) override {
    context.send_to_shard(ShardIndex(0), CancelBackupRequest{address_});
  }

 private:
  const ReplyAddress address_;
};

void reply_backup_status(HandlerContext& context, const Call& call) {
  if (!context.access(call).cluster(Operation::kDescribe))
    return refuse<ManageBackupsResponse>(context, call,
                                         kafka::KafkaError::kClusterAuthorizationFailed,
                                         "not allowed to describe the cluster");
  const controller::MetadataImage& image = context.metadata().image();
  const controller::BackupStatus& status = image.backups().status();
  const controller::BackupSchedule schedule(context.metadata().settings());
  ManageBackupsResponse response;
  response.error_message.reset();
  if (image.tier_store().is_zero() && status.other_stores.empty())
    return context.reply(call, response);
  response.store = image.tier_store().to_string();
  response.interval_ms = schedule.interval_ms;
  response.keep_ms = std::min(
      schedule.keep_ms, schedule.interval_ms * static_cast<std::int64_t>(controller::kBackupsMax));
  response.unprotected_ms = status.age_ms(status.complete_time, context.now().wall);
  response.complete_time_ms = status.complete_time.value();
  response.sweep_time_ms = status.sweep_time.value();
  for (const auto& [store, adopted_at] : status.other_stores)
    response.other_stores.push_back({store.to_string(), adopted_at != kNoOffset});
  for (const controller::Topic* topic : user_topics(image)) {
    if (context.access(call).unaudited().topic(Operation::kDescribe, topic->name))
      response.topics.push_back(describe_backup_topic(image, *topic));
  }
  context.reply(call, response);
}

Status check_backup_request(const controller::MetadataImage& image,
                            const kafka::ManageBackupsRequest& request) {
  const auto invalid = [](std::string message) {
    return fail(ErrorCode::kInvalidRequest, std::move(message));
  };
  const auto action = static_cast<BackupAction>(request.action);
  if (image.version_level() < controller::kTierVersion)
    return fail(ErrorCode::kUnsupportedVersion,
                "backups need millrace.version 5; when all nodes are upgraded, run: millrace "
                "feature raise millrace.version");
  if (action < BackupAction::kStatus || action > BackupAction::kResetStore)
    return invalid(fmt::format("there is no action {}", request.action));
  const bool needs_store =
      action == BackupAction::kRestoreCluster || action == BackupAction::kAdoptStore;
  if ((needs_store || !request.store.empty()) && !Uuid::parse(request.store))
    return invalid(
        fmt::format("'{:.100}' is not the id of a store; millrace backup list --stores shows them",
                    request.store));
  if (action == BackupAction::kRestoreTopic ? request.topics.size() != 1
                                            : !request.new_name.empty())
    return invalid("the restore of a topic names one topic, and only it takes a new name");
  if (is_internal_topic(request.new_name) || std::ranges::any_of(request.topics, is_internal_topic))
    return invalid(
        "internal topics are not restored; the offsets of groups come with the topics that they "
        "read");
  if (!std::ranges::all_of(request.topics, is_topic_name) ||
      (!request.new_name.empty() && !is_topic_name(request.new_name)))
    return fail(ErrorCode::kInvalidTopic,
                "the name of a topic has 1 to 249 letters, digits, '.', '_' or '-', and is not '.' "
                "or '..'");
  return {};
}

/// A RestoreJob reports its topics itself.
void audit_store_change(HandlerContext& context, const Call& call,
                        const kafka::ManageBackupsRequest& request) {
  const auto action = static_cast<BackupAction>(request.action);
  if (action == BackupAction::kAdoptStore)
    context.access(call).audit_action(Operation::kAlter, "Store:" + request.store, "tier adopt");
  if (action == BackupAction::kResetStore && !request.validate_only)
    context.access(call).audit_action(
        Operation::kAlter, "Store:" + context.metadata().image().tier_store().to_string(),
        "backup reset");
}

}  // namespace

void start_manage_backups(HandlerContext& context, Call call, kafka::ManageBackupsRequest request) {
  const auto action = static_cast<BackupAction>(request.action);
  if (action == BackupAction::kStatus) return reply_backup_status(context, call);
  if (!check_alters_this_cluster<ManageBackupsResponse>(context, call)) return;
  if (const Status valid = check_backup_request(context.metadata().image(), request); !valid)
    return refuse<ManageBackupsResponse>(context, call, to_kafka(valid.error().code),
                                         valid.error().message);
  const Token token = context.pending().next_token();
  const ReplyAddress address = context.reply_address(token);
  audit_store_change(context, call, request);
  BackupRequest message{address, std::move(request), call};
  message.call.context.quota = nullptr;
  context.send_to_shard(ShardIndex(0), std::move(message));
  context.pending().add(token, std::make_unique<PendingBackupJob>(std::move(call), address));
}

}  // namespace millrace::broker
