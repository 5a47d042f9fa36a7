#include "broker/handlers/10001_alter_mirror.h"

#include "broker/handler_support/simple_controller_request.h"
#include "broker/mirror/messages.h"
#include "broker/mirror/name_patterns.h"

namespace millrace::broker {

namespace {

using kafka::AlterMirrorResponse;
using MirrorAction = controller::AlterMirror::Action;

constexpr std::int8_t kCheckSourceAction = 0;

class PendingSourceCheck final : public PendingRequestFor<SourceCheckResponse> {
 public:
  using PendingRequestFor::PendingRequestFor;

  bool on_response(HandlerContext& context, SourceCheckResponse& checked) override {
    if (checked.error) {
      refuse<AlterMirrorResponse>(context, call_, kafka::KafkaError::kInvalidConfig,
                                  std::move(checked.error->message));
      return true;
    }
    AlterMirrorResponse response;
    response.error_message.reset();
    response.source_cluster_id = std::move(checked.cluster_id);
    response.topics = std::move(checked.topics);
    response.problems = std::move(checked.problems);
    response.warnings = std::move(checked.warnings);
    response.topic_bytes = std::move(checked.topic_bytes);
    for (const GroupCopyStats& group : checked.incomplete_groups)
      response.incomplete_groups.push_back({group.id, group.missing_topics});
    context.reply(call_, response);
    return true;
  }

  bool on_deadline(HandlerContext& context) override {
    refuse<AlterMirrorResponse>(context, call_, kafka::KafkaError::kRequestTimedOut,
                                "the source has not responded within the request's timeout");
    return true;
  }
};

class PendingAlterMirror final : public ControllerRequest {
 public:
  using ControllerRequest::ControllerRequest;

  void finish(HandlerContext& context, const controller::CommandResult& result) override {
    if (result.error) {
      return refuse<AlterMirrorResponse>(context, call_, to_kafka(result.error->code),
                                         result.error->message);
    }
    AlterMirrorResponse response;
    response.error_message.reset();
    response.metadata_end = result.metadata_end;
    context.reply(call_, response);
  }
};

/// An older controller could not even decode the command, so the version is checked here too.
Status check_mirror_request(const controller::MetadataImage& image,
                            const kafka::AlterMirrorRequest& request,
                            const controller::MirrorSpec& spec) {
  RETURN_IF_ERROR(controller::check_mirrors_version(image.version_level()));
  RETURN_IF_ERROR(controller::check_mirror_name(request.name));
  if (request.action < kCheckSourceAction ||
      request.action > static_cast<int>(MirrorAction::kDelete))
    return fail(ErrorCode::kInvalidRequest, fmt::format("there is no action {}", request.action));
  return check_patterns(spec);
}

}  // namespace

void start_alter_mirror(HandlerContext& context, Call call, kafka::AlterMirrorRequest request) {
  if (!check_alters_this_cluster<AlterMirrorResponse>(context, call)) return;
  controller::MirrorSpec spec{
      std::move(request.topic_patterns), std::move(request.excluded_topic_patterns),
      std::move(request.group_patterns), request.copies_acls, request.max_bytes_per_second};
  if (const Status valid = check_mirror_request(context.metadata().image(), request, spec);
      !valid) {
    return refuse<AlterMirrorResponse>(context, call, to_kafka(valid.error().code),
                                       valid.error().message);
  }
  if (request.action != kCheckSourceAction) {
    controller::AlterMirror command{std::move(request.name),
                                    static_cast<MirrorAction>(request.action),
                                    std::move(request.source_cluster_id),
                                    std::move(spec),
                                    std::move(request.topics),
                                    request.accepts_loss};
    return submit_and_wait(context, std::make_unique<PendingAlterMirror>(std::move(call)),
                           controller::Command{std::move(command)}, request.timeout_ms);
  }
  const Token token = context.pending().next_token();
  const ReplyAddress reply_to = context.reply_address(token);
  context.send_to_shard(reply_to.shard, SourceCheckRequest{reply_to, std::move(request.name),
                                                           std::move(spec), request.inspects});
  const Duration timeout = std::clamp<Duration>(std::chrono::milliseconds(request.timeout_ms),
                                                Duration(0), kCommandWaitMax);
  context.pending().add(token, std::make_unique<PendingSourceCheck>(std::move(call)),
                        context.now().mono + timeout);
}

}  // namespace millrace::broker
