#include "cli/backup/tier_view.h"

#include <fmt/format.h>

#include "base/duration_text.h"

namespace millrace::cli {

TierView::TierView(Client& client, const kafka::MetadataResponse& metadata,
                   const std::map<std::string, TopicConfigs>& configs) {
  std::vector<GroupPartition> partitions;
  for (const auto& topic : metadata.topics) {
    const auto found = configs.find(topic.name.value_or(""));
    if (found == configs.end() || !found->second.overrides.contains("remote.storage.enable"))
      continue;
    for (const auto& partition : topic.partitions)
      partitions.emplace_back(found->first, partition.partition_index);
  }
  if (partitions.empty()) return;
  status_ = find_backup_status(client);
  Client quick = client.with_timeout(std::chrono::seconds(2));  // a leader may hang
  // The special timestamps of ListOffsets.
  for (const auto& [offsets, timestamp] :
       {std::pair(&starts_, -2), {&local_starts_, -4}, {&uploaded_ends_, -6}, {&ends_, -1}}) {
    auto found = offsets_at(quick, partitions, {OffsetSpec::Kind::kMoment, timestamp});
    if (!found) return;
    *offsets = std::move(*found);
    std::erase_if(*offsets, [](const auto& each) { return each.second == kNoOffset; });
  }
}

std::int64_t TierView::backup_time_ms(const std::string& topic) const {
  const auto is_backed_up = [&](const auto& each) {
    return each.name == topic && each.is_backed_up;
  };
  return status_ && std::ranges::any_of(status_->topics, is_backed_up) ? status_->complete_time_ms
                                                                       : -1;
}

void TierView::add_to(Json& topic) const {
  const auto name = topic["name"].get<std::string>();
  for (Json& partition : topic["partitions"]) {
    const GroupPartition id{name, PartitionIndex(partition["partition"].get<int>())};
    const bool is_known = local_starts_.contains(id) && uploaded_ends_.contains(id);
    partition["local_start"] = is_known ? Json(local_starts_.at(id).value()) : Json();
    partition["uploaded_end"] = is_known ? Json(uploaded_ends_.at(id).value()) : Json();
  }
  topic["backed_up_at"] = moment_json(backup_time_ms(name));
}

std::int64_t TierView::offsets_only_in_bucket(const std::string& topic) const {
  std::int64_t count = 0;
  for (auto next = local_starts_.lower_bound({topic, PartitionIndex(0)});
       next != local_starts_.end() && next->first.first == topic; ++next) {
    if (starts_.contains(next->first)) count += next->second - starts_.at(next->first);
  }
  return count;
}

std::optional<std::string> TierView::line(const std::string& topic) const {
  std::optional<std::int64_t> uploaded;
  std::int64_t waiting = 0;
  for (auto next = uploaded_ends_.lower_bound({topic, PartitionIndex(0)});
       next != uploaded_ends_.end() && next->first.first == topic; ++next) {
    const auto& [id, end] = *next;
    if (!starts_.contains(id) || !local_starts_.contains(id) || !ends_.contains(id)) continue;
    uploaded = uploaded.value_or(0) + (end - starts_.at(id));
    waiting += ends_.at(id) - end;
  }
  if (!uploaded) return std::nullopt;
  std::string text = fmt::format(
      "{}: {} offsets are in the bucket, {} of them only there, and {} are not uploaded", topic,
      *uploaded, offsets_only_in_bucket(topic), waiting);
  if (status_ && backup_time_ms(topic) >= 0)
    text += fmt::format("; the cluster's newest complete backup is {} old",
                        age_text(std::chrono::milliseconds(status_->unprotected_ms)));
  return text;
}

void add_tier_fields(std::vector<Field>& topic_fields) {
  std::vector<Field>& fields = std::ranges::find(topic_fields, "partitions", &Field::name)->fields;
  fields.push_back({"local_start", FieldType::kInteger,
                    "of a tiered topic: the first offset on the leader's disk", true});
  fields.push_back(
      {"uploaded_end", FieldType::kInteger, "of a tiered topic: the next offset to upload", true});
  topic_fields.push_back(
      {"backed_up_at", FieldType::kString,
       "the cluster's newest complete backup, if the topic's records are uploaded", true});
}

}  // namespace millrace::cli
