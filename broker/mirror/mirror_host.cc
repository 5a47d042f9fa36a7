#include "broker/mirror/mirror_host.h"

#include <fmt/format.h>

#include <algorithm>

namespace millrace::broker {

void MirrorHost::on_metadata() {
  if (is_closed_) return;
  const controller::MetadataImage& image = context_.image();
  std::erase_if(running_, [&](const auto& each) {
    const controller::Mirror* const mirror = image.mirror(each.first);
    return mirror == nullptr || mirror->source_cluster_id != each.second.applied.source_cluster_id;
  });
  for (const auto& [name, mirror] : *image.mirrors()) update(name, mirror);
}

void MirrorHost::update(const std::string& name, const controller::Mirror& mirror) {
  Running& running = running_.try_emplace(name, context_, name, mirror).first->second;
  const controller::Mirror applied{mirror.source_cluster_id, mirror.spec, mirror.is_paused,
                                   mirror.are_acls_paused};
  if (std::exchange(running.applied, applied) != applied) {
    running.topics.reset();
    running.groups.reset();
  }
  running.fetcher.on_metadata(mirror, context_.image().topics_of_mirror(name));
  if (mirror.is_paused || context_.shard.index != ShardIndex(0)) return;
  if (!running.groups && !mirror.spec.groups.empty())
    running.groups.emplace(context_, name, mirror, group_topics_, running.group_history);
  if (!syncs_topics()) return running.topics.reset();
  if (!running.topics) running.topics.emplace(context_, name);
  if (needs_topic_sync(name)) running.topics->hurry();
}

bool MirrorHost::syncs_topics() const {
  const auto& brokers = context_.image().brokers();
  const auto first =
      std::ranges::find_if(brokers, [](const auto& each) { return !each.second.fenced; });
  return first != brokers.end() && first->first == context_.shard.config.node_id;
}

/// Whether a topic of the mirror has just been deleted, or its promotion has begun.
bool MirrorHost::needs_topic_sync(const std::string& name) const {
  return std::ranges::any_of(context_.shard.metadata.topic_changes(), [&](const auto& change) {
    const auto& [before, after] = change;
    if (before == nullptr || !before->mirrored || before->mirrored->mirror != name) return false;
    return after == nullptr ||
           (after->mirrored && after->mirrored->attempt != before->mirrored->attempt);
  });
}

void MirrorHost::on_tick() {
  for (auto& [name, running] : running_) {
    running.fetcher.on_tick();
    if (running.topics) running.topics->on_tick(running.applied);
    if (running.groups) running.groups->on_tick();
  }
  checks_.remove_if([this](SourceCheck& check) { return try_finish(check); });
  send_reports();
}

void MirrorHost::send_reports() {
  if (is_reporting_) return;
  controller::ReportMirroredPartitions command;
  for (auto& [name, running] : running_) running.fetcher.take_reports(command.reports);
  if (command.reports.empty()) return;
  is_reporting_ = true;
  requests_.submit({std::move(command)},
                   [this](const controller::CommandResult& /*result*/) { is_reporting_ = false; });
}

void MirrorHost::close() {
  is_closed_ = true;
  running_.clear();
  checks_.clear();
}

// --- Messages ---

void MirrorHost::on_message(MirrorMessage&& message) {
  if (const auto* const request = std::get_if<MirrorStatsRequest>(&message)) {
    context_.shard.output.send(
        request->reply_to.shard,
        MirrorStatsResponse{request->reply_to.token, request->slot, stats()});
  } else if (auto* const check = std::get_if<SourceCheckRequest>(&message)) {
    begin_check(std::move(*check));
  }
}

void MirrorHost::on_response(std::uint64_t token, AnyResponse response) {
  if (const auto handler = context_.handlers.extract(token)) handler.mapped()(response);
}

void MirrorHost::on_source_response(SourceResponse response) {
  const auto connection = context_.connections.find(response.connection);
  if (connection != context_.connections.end())
    connection->second->on_response(std::move(response.frame));
}

void MirrorHost::on_lag(const LagResponse& response) {
  for (auto& [name, running] : running_) {
    if (running.groups) running.groups->on_high_watermark(response.id, response.high_watermark);
  }
}

// --- Checks of a source ---

void MirrorHost::begin_check(SourceCheckRequest request) {
  if (checks_.size() >= controller::kMirrorsMax) {
    const Error busy{ErrorCode::kLimitReached, "the node is checking too many sources; try again"};
    return context_.shard.output.send(request.reply_to.shard,
                                      SourceCheckResponse{request.reply_to.token, busy});
  }
  const controller::Mirror* const mirror = context_.image().mirror(request.mirror);
  checks_.emplace_back(context_, std::move(request),
                       mirror != nullptr ? std::optional(mirror->source_cluster_id) : std::nullopt);
}

SourceCheckResponse MirrorHost::judge_survey(const SourceCheckRequest& request,
                                             SourceContents contents) const {
  SourceCheckResponse response{request.reply_to.token};
  response.warnings = std::move(contents.warnings);
  if (contents.tiered_topics > 0) {
    response.warnings.push_back(
        fmt::format("the source has {} of the topics in tiered storage; all their records are "
                    "copied, but their sizes count only the source's disks",
                    contents.tiered_topics));
  }
  response.cluster_id = std::move(contents.cluster_id);
  response.problems = std::move(contents.problems);
  if (request.spec.copies_acls && context_.shard.config.authorizer == nullptr) {
    response.problems.emplace_back(
        "ACLs: this cluster has no authorizer to enforce them; set authorizer.class.name, or "
        "leave out --acls");
  }
  for (controller::SourceTopic& source : contents.topics) {
    const controller::Topic* const own = context_.image().topic(source.name);
    if (own == nullptr || (own->mirrored && own->mirrored->mirror == request.mirror)) {
      response.topics.push_back(std::move(source.name));
    } else if (response.problems.size() < kMirrorProblemsMax) {
      const std::string why =
          own->is_read_only()
              ? fmt::format(
                    "mirror '{}' copies a topic of that name; leave it out with --exclude-topics",
                    own->mirrored->mirror)
              : controller::kTopicExistsHere;
      response.problems.push_back(fmt::format("topic '{}': {}", source.name, why));
    }
  }
  return response;
}

bool MirrorHost::try_finish(SourceCheck& check) {
  std::optional<SourceCheckResponse> response;
  if (check.inspection) {
    response = check.inspection->on_tick();
  } else {
    check.survey.on_tick();
    std::optional<Result<SourceContents>>& result = check.survey.result();
    if (!result) return false;
    response = *result ? judge_survey(check.request, std::move(**result))
                       : SourceCheckResponse{check.request.reply_to.token, result->error()};
    if (*result && check.request.inspects) {
      check.inspection.emplace(context_, check.request, std::move(*response));
      return false;
    }
  }
  if (!response) return false;
  context_.shard.output.send(check.request.reply_to.shard, std::move(*response));
  return true;
}

std::vector<MirrorStats> MirrorHost::stats() const {
  std::vector<MirrorStats> all;
  for (const auto& [name, running] : running_) {
    MirrorStats& stats = all.emplace_back(MirrorStats{name, running.applied.is_paused});
    running.fetcher.add_stats(stats);
    if (running.topics) {
      stats.problems = running.topics->problems();
      stats.warnings = running.topics->warnings();
    }
    if (running.groups) running.groups->add_stats(stats);
  }
  return all;
}

}  // namespace millrace::broker
