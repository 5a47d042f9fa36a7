#include "broker/mirror/source_inspection.h"

#include <algorithm>
#include <numeric>

#include "broker/mirror/mirror_limits.h"

namespace millrace::broker {

SourceInspection::SourceInspection(MirrorContext& context, const SourceCheckRequest& request,
                                   SourceCheckResponse checked)
    : context_(context),
      group_patterns_(request.spec.groups),
      has_group_patterns_(!request.spec.groups.empty()),
      deadline_(context.now() + kSourceInspectionTime),
      result_(std::move(checked)),
      client_(context, request.mirror, result_.cluster_id) {
  client_.request_metadata(std::nullopt, [this](const Result<kafka::MetadataResponse>& response) {
    --in_flight_;
    if (response) on_topics(*response);
  });
}

bool SourceInspection::is_selected(const std::string& topic) const {
  return std::ranges::binary_search(result_.topics, topic);
}

void SourceInspection::on_topics(const kafka::MetadataResponse& response) {
  constexpr ApiVersionRange kVersions{1, 4};
  all_topics_ = topic_names_in(response);
  for (const auto& topic : response.topics) {
    if (topic.name && is_selected(*topic.name))
      bytes_[*topic.name].assign(topic.partitions.size(), -1);
  }
  // The groups come second, because a broker without DescribeLogDirs fails all queued requests.
  for (const auto& [id, broker] : client_.brokers()) {
    ++in_flight_;
    client_.connection_to(broker).send<kafka::DescribeLogDirsResponse>(
        kVersions, [](std::int16_t) { return kafka::DescribeLogDirsRequest{std::nullopt}; },
        [this](const Result<kafka::DescribeLogDirsResponse>& sizes) {
          --in_flight_;
          if (sizes) on_sizes(*sizes);
        });
  }
}

void SourceInspection::on_sizes(const kafka::DescribeLogDirsResponse& response) {
  for (const auto& directory : response.results) {
    for (const auto& topic : directory.topics) {
      std::vector<std::int64_t>& sizes = bytes_[topic.name];
      for (const auto& partition : topic.partitions) {
        const auto index = static_cast<std::size_t>(partition.partition_index.value());
        if (index < sizes.size()) sizes[index] = std::max(sizes[index], partition.partition_size);
      }
    }
  }
}

std::optional<SourceCheckResponse> SourceInspection::on_tick() {
  client_.on_tick();
  if (in_flight_ == 0 && has_group_patterns_ && !groups_ && !client_.brokers().empty())
    groups_ = std::make_unique<SourceGroups>(
        client_, [this](const std::string& id) { return group_patterns_.matches(id); });
  const bool is_done = in_flight_ == 0 && (!groups_ || groups_->is_done());
  if (!is_done && context_.now() < deadline_) return std::nullopt;
  add_sizes();
  if (groups_) add_groups();
  if (has_group_patterns_ && (!is_done || !groups_ || !groups_->problems.empty()))
    result_.warnings.emplace_back(
        "groups: not all could be read now; millrace mirror status names the topics that they "
        "lack");
  return std::move(result_);
}

void SourceInspection::add_sizes() {
  for (const std::string& topic : result_.topics) {
    const std::vector<std::int64_t>& sizes = bytes_[topic];
    const double sum = std::accumulate(sizes.begin(), sizes.end(), 0.0);
    const bool is_known = !sizes.empty() && std::ranges::min(sizes) >= 0 && sum < 0x1p53;
    result_.topic_bytes.push_back(is_known ? static_cast<std::int64_t>(sum) : -1);
  }
}

void SourceInspection::add_groups() {
  const auto is_copied = [this](const std::string& topic) {
    return is_selected(topic) || context_.has_copy_of(topic);
  };
  for (auto& [id, group] : groups_->groups) {
    if (std::ranges::none_of(group.offsets,
                             [this](const auto& each) { return is_selected(each.topic); }))
      continue;
    group.stats.missing_topics = groups_->missing_topics(group, all_topics_, is_copied);
    if (!group.stats.missing_topics.empty())
      result_.incomplete_groups.push_back(std::move(group.stats));
  }
  for (const std::string& each : groups_->warnings) add_finding(result_.warnings, each);
}

}  // namespace millrace::broker
