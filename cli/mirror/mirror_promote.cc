#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <thread>

#include "cli/commands/commands.h"
#include "cli/confirmation.h"
#include "cli/mirror/mirror_view.h"
#include "cli/output/table.h"
#include "cli/text/duration.h"

namespace millrace::cli {
namespace {

constexpr std::chrono::milliseconds kPromotionPollInterval{250};
constexpr auto kCancelAction = static_cast<std::int8_t>(MirrorAction::kCancelPromotion);
constexpr const char* kPromotionWaitDefault = "1m";

/// Removes the topics that the command does not name. Without names, all stay.
void keep_named_topics(MirrorView& mirror, const std::vector<std::string>& names) {
  if (names.empty()) return;
  std::erase_if(mirror.topics,
                [&](const auto& topic) { return std::ranges::count(names, topic.name) == 0; });
}

bool is_being_promoted(const MirroredTopicView& topic) {
  return topic.state == "promoting" || topic.state == "forcing";
}

/// Returns what a forced promotion loses, as far as the leaders know it.
std::vector<std::string> describe_losses(const MirrorView& mirror) {
  std::vector<std::string> losses;
  for (const MirroredTopicView& topic : mirror.topics) {
    if (topic.state == "promoted") continue;
    if (std::ssize(topic.partitions) < topic.partition_count)
      losses.push_back(fmt::format("{}: the lag of {} partitions without a leader is unknown",
                                   topic.name,
                                   topic.partition_count - std::ssize(topic.partitions)));
    if (topic.may_lack_tombstones)
      losses.push_back(topic.name + ": it may hold keys that the source has deleted");
    std::int64_t lag = 0;
    std::int64_t behind_ms = 0;
    for (const auto& partition : topic.partitions) {
      lag += std::max<std::int64_t>(0, partition.lag);
      behind_ms = std::max(behind_ms, partition.behind_ms);
      for (const ProducerId producer : partition.open_transactions) {
        losses.push_back(fmt::format("{}-{}: the open transaction of producer {} is aborted",
                                     topic.name, partition.partition_index.value(),
                                     producer.value()));
      }
    }
    losses.push_back(
        fmt::format("{}: the records that the source has taken in the last {} s may be lost{}",
                    topic.name, behind_ms / 1'000 + 1,
                    lag > 0 ? fmt::format(", and {} offsets are known to be missing", lag) : ""));
  }
  losses.emplace_back("a forced promotion cannot be undone");
  return losses;
}

/// What applications would lack here, apart from records.
std::vector<std::string> describe_uncopied_state(const MirrorView& mirror) {
  std::vector<std::string> lines;
  std::vector<std::string> moved;
  for (const auto& group : mirror.groups) {
    if (group.state == "moved") moved.push_back(printable(group.group_id));
    if (group.state != "equal" && group.state != "moved")
      lines.push_back(
          fmt::format("group '{}' cannot move yet: {}", printable(group.group_id), group.detail));
  }
  if (!moved.empty())
    lines.push_back(fmt::format(
        "these groups have run here, and keep their offsets instead of those of the source: {}",
        fmt::join(moved, ", ")));
  std::ranges::move(describe_missing_topics(mirror), std::back_inserter(lines));
  for (const std::string& each : mirror.warnings) lines.push_back("warning: " + printable(each));
  return lines;
}

std::string describe_obstacle(const MirrorView& mirror) {
  for (const MirroredTopicView& topic : mirror.topics) {
    if (!is_being_promoted(topic)) continue;
    for (const auto& partition : topic.partitions) {
      const std::string name = fmt::format("{}-{}", topic.name, partition.partition_index.value());
      if (!partition.problem.empty() && !partition.waits_for.empty())
        return fmt::format("{}: {}", name, partition.problem);
      if (!partition.waits_for.empty())
        return fmt::format("{} waits for {}", name, partition.waits_for);
    }
    if (std::ssize(topic.partitions) < topic.partition_count)
      return fmt::format("a partition of {} has no leader that responds", topic.name);
  }
  return "the controller has not confirmed the promotion";
}

/// One run of the command, from the request that begins the promotion to its outcome.
class PromotionRun {
 public:
  PromotionRun(Context& context, kafka::AlterMirrorRequest request, std::chrono::milliseconds wait)
      : context_(context),
        request_(std::move(request)),
        deadline_(std::chrono::steady_clock::now() + wait) {}

  Answer<Outcome> run(bool is_forced) {
    if (!is_forced) context_.catch_interrupt();  // so that Ctrl-C cancels the promotion
    CLI_TRY(submit(is_forced ? MirrorAction::kForcePromotion : MirrorAction::kPromote));
    CLI_TRY(poll_until([&] { return std::ranges::none_of(mirror_.topics, is_being_promoted); }));
    if (context_.interrupted() || std::ranges::any_of(mirror_.topics, is_being_promoted))
      CLI_TRY(give_up(is_forced));
    CLI_TRY(check_promoted());
    Outcome outcome;
    if (!is_forced && !mirror_.group_patterns.empty()) CLI_TRY(wait_for_groups(outcome));
    if (!is_forced)
      std::ranges::move(describe_uncopied_state(mirror_), std::back_inserter(outcome.notes));
    for (const MirroredTopicView& topic : mirror_.topics)
      outcome.items.push_back(
          {{"mirror", mirror_.name}, {"topic", topic.name}, {"result", "promoted"}});
    return outcome;
  }

 private:
  Answer<void> submit(MirrorAction action) {
    request_.action = static_cast<std::int8_t>(action);
    CLI_LET(response, alter_mirror(context_, request_, "promote"));
    metadata_end_ = response.metadata_end;
    return {};
  }

  /// Reads the mirror until `is_done` or the deadline. Nodes may fail and lag behind meanwhile.
  template <class IsDone>
  Answer<void> poll_until(IsDone is_done) {
    const Deadline last_chance =
        std::max(deadline_, std::chrono::steady_clock::now()) + context_.globals().timeout;
    for (;; std::this_thread::sleep_for(kPromotionPollInterval)) {
      Answer<MirrorsView> view = describe_mirrors(context_, request_.name);
      const Deadline now = std::chrono::steady_clock::now();
      if (!view || view->metadata_end < metadata_end_) {
        if (context_.interrupted() && request_.action != kCancelAction) return {};
        if (now < last_chance) continue;
        return problem({ExitCode::kTimedOut, "TIMED_OUT", request_.name,
                        "the outcome of the promotion is unknown: " +
                            (view ? "no node has the newest metadata" : view.error().message),
                        fmt::format("millrace mirror status {} shows it", request_.name)});
      }
      metadata_end_ = view->metadata_end;
      mirror_ = std::move(view->mirrors.front());
      keep_named_topics(mirror_, request_.topics);
      if (is_done() || now >= deadline_ || context_.interrupted()) return {};
    }
  }

  /// Cancels a promotion that is not forced. Succeeds if the promotion was complete first.
  Answer<void> give_up(bool is_forced) {
    const std::string obstacle = describe_obstacle(mirror_);
    if (is_forced) {
      return problem(
          {ExitCode::kTimedOut, "TIMED_OUT", request_.name,
           "the forced promotion is not complete yet: " + obstacle,
           fmt::format("it continues; millrace mirror status {} shows it", request_.name)});
    }
    if (const auto cancelled = submit(MirrorAction::kCancelPromotion); !cancelled) {
      Problem why = cancelled.error();
      why.message = "the promotion could not be cancelled and may still complete: " + why.message;
      why.hint = fmt::format("millrace mirror status {} shows its state", request_.name);
      return problem(std::move(why));
    }
    CLI_TRY(poll_until([] { return true; }));
    if (check_promoted()) return {};
    if (context_.interrupted()) {
      return problem(
          {ExitCode::kFailed, "NOT_CONFIRMED", request_.name,
           fmt::format("mirror '{}' was not promoted: the command was interrupted", request_.name),
           "the topics are still being copied"});
    }
    return problem({ExitCode::kTimedOut, "TIMED_OUT", request_.name,
                    fmt::format("mirror '{}' was not promoted: {}", request_.name, obstacle),
                    "the topics are still being copied; try again, or with a longer --wait. If the "
                    "source is lost for good, use --force"});
  }

  [[nodiscard]] Answer<void> check_promoted() const {
    const auto not_promoted = [this](const std::string& why, const char* hint) {
      return problem({ExitCode::kFailed, "POLICY_VIOLATION", request_.name,
                      fmt::format("mirror '{}' was not promoted: {}", request_.name, why), hint});
    };
    const auto failed = std::ranges::find(mirror_.topics, "failed", &MirroredTopicView::state);
    if (failed != mirror_.topics.end()) {
      return not_promoted(failed->reason,
                          "delete the topic to have it copied again, or promote it with --force");
    }
    for (const std::string& name : request_.topics) {
      const auto topic = std::ranges::find(mirror_.topics, name, &MirroredTopicView::name);
      // Only a topic that was created again has no reason for the cancellation.
      if (topic == mirror_.topics.end() || (topic->state == "copying" && topic->reason.empty())) {
        return problem(
            {ExitCode::kFailed, "UNKNOWN_TOPIC_OR_PARTITION", name,
             fmt::format("topic '{}' was deleted here during the promotion", name),
             fmt::format("millrace mirror status {} shows whether the other topics are promoted",
                         request_.name)});
      }
    }
    const auto copying = std::ranges::find(mirror_.topics, "copying", &MirroredTopicView::state);
    if (copying == mirror_.topics.end()) return {};
    return not_promoted(
        copying->reason,
        "stop the producers at the source and try again; the topics are still being copied");
  }

  /// Waits for a round of copying offsets that has begun after the promotion.
  Answer<void> wait_for_groups(Outcome& outcome) {
    const Offset promoted_at = metadata_end_;
    const auto is_compared = [&] { return mirror_.groups_metadata_end >= promoted_at; };
    deadline_ = std::max(deadline_, std::chrono::steady_clock::now() + context_.globals().timeout);
    CLI_TRY(poll_until(is_compared));
    if (!is_compared()) {
      outcome.errors.push_back(
          {ExitCode::kTimedOut, "TIMED_OUT", request_.name,
           "the topics are promoted, but the offsets of groups could not be compared",
           fmt::format("start a consumer when millrace mirror status {} shows its group as equal",
                       request_.name)});
    }
    return {};
  }

  Context& context_;
  kafka::AlterMirrorRequest request_;
  Deadline deadline_;
  Offset metadata_end_ = kNoOffset;  // no older view counts
  MirrorView mirror_;
};

Answer<void> check_copies_all_topics(const MirrorView& mirror) {
  for (const std::string& each : mirror.problems) {
    if (!each.starts_with("topic '")) continue;
    return problem({ExitCode::kFailed, "POLICY_VIOLATION", mirror.name,
                    fmt::format("mirror '{}' does not copy everything: {}", mirror.name, each),
                    "fix that, or name the topics to promote"});
  }
  return {};
}

Answer<Outcome> promote_mirror(Context& context) {
  const Invocation& line = context.invocation();
  kafka::AlterMirrorRequest request = mirror_request(context, MirrorAction::kPromote);
  request.topics.assign(line.arguments().begin() + 1, line.arguments().end());
  request.accepts_loss = line.has("--accept-loss");
  CLI_LET(wait, parse_duration(line.text_or("--wait", kPromotionWaitDefault), "--wait"));
  CLI_LET(view, describe_mirrors(context, request.name));
  MirrorView& mirror = view.mirrors.front();
  if (mirror.topics.empty()) {
    return problem({ExitCode::kFailed, "UNKNOWN_TOPIC_OR_PARTITION", request.name,
                    fmt::format("mirror '{}' has no topics", request.name),
                    fmt::format("millrace mirror status {} shows why", request.name)});
  }
  for (const std::string& name : request.topics) {
    if (std::ranges::count(mirror.topics, name, &MirroredTopicView::name) > 0) continue;
    return problem({ExitCode::kFailed, "UNKNOWN_TOPIC_OR_PARTITION", name,
                    fmt::format("mirror '{}' has no topic '{}'", request.name, name),
                    fmt::format("millrace mirror status {} lists its topics", request.name)});
  }
  keep_named_topics(mirror, request.topics);
  const bool is_forced = line.has("--force");
  if (is_forced) {
    for (const std::string& each : mirror.problems) context.io().err << printable(each) << "\n";
    for (const std::string& each : describe_uncopied_state(mirror))
      context.io().err << each << "\n";
    for (const std::string& loss : describe_losses(mirror)) context.io().err << loss << "\n";
    CLI_TRY(confirm_forced_promotion(context, fmt::format("mirror '{}'", request.name)));
  }
  if (!request.topics.empty()) return PromotionRun(context, request, wait).run(is_forced);
  if (!is_forced) CLI_TRY(check_copies_all_topics(mirror));
  // A topic that the mirror creates meanwhile is not part of this promotion.
  for (const MirroredTopicView& topic : mirror.topics) request.topics.push_back(topic.name);
  CLI_LET(outcome, PromotionRun(context, request, wait).run(is_forced));
  if (const auto after = describe_mirrors(context, request.name)) {
    for (const MirroredTopicView& topic : after->mirrors.front().topics) {
      if (topic.state != "promoted")
        outcome.notes.push_back(fmt::format(
            "topic '{}' is new, and is not promoted; run the command again", topic.name));
    }
  }
  return std::move(outcome);
}

}  // namespace

Command mirror_promote_command() {
  return {
      .path = "mirror promote",
      .summary = "Make mirrored topics writable, after proving that nothing is missing",
      .details =
          "Stop the producers at the source first. The topics become writable together when every "
          "partition has all records of the source, has no open transaction, and the source has "
          "taken no write for 5 s. The command then waits until the offsets of groups are copied "
          "once more. If the proof fails or is interrupted, copying continues. A promotion cannot "
          "be undone, and a forced one cannot be cancelled.",
      .argument = {.name = "MIRROR [TOPIC]",
                   .text = "the mirror, and some of its topics; without any, all",
                   .min = 1,
                   .max = -1},
      .options =
          {{.names = "--force",
            .text = "for a lost source: prove nothing, abort open transactions, and say what may "
                    "be lost",
            .kind = ValueKind::kFlag},
           {.names = "--accept-loss",
            .text = "promote a compacted topic that was behind for longer than delete.retention.ms",
            .kind = ValueKind::kFlag},
           {.names = "--wait",
            .value = "DURATION",
            .text = "how long to wait for the proof",
            .kind = ValueKind::kDuration,
            .fallback = kPromotionWaitDefault},
           yes_option()},
      .shape = {.fields = {{"mirror", FieldType::kString, "name of the mirror"},
                           {"topic", FieldType::kString, "name of the topic"},
                           {"result", FieldType::kString, "promoted"}},
                .columns = {{"MIRROR", "mirror"}, {"TOPIC", "topic"}, {"RESULT", "result"}},
                .name = "topic"},
      .examples = {{"millrace mirror promote old", "when the producers at the source have stopped"},
                   {"millrace mirror promote primary --force", "when the other site is lost"}},
      .answer = or_failed<promote_mirror>,
  };
}

}  // namespace millrace::cli
