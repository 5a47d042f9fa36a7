#include <fmt/format.h>

#include <algorithm>

#include "cli/backup/backup_requests.h"
#include "cli/commands/commands.h"
#include "cli/commands/topic_choice.h"
#include "cli/placement/replica_sizes.h"
#include "cli/text/quantity.h"

namespace millrace::cli {
namespace {

Json size_json(const MetadataTopic& topic, const ReplicaSizes& sizes) {
  const auto name = topic.name.value_or("");
  std::int64_t bytes = 0;
  std::int64_t on_disks = 0;
  Json partitions = Json::array();
  for (const auto& partition : topic.partitions) {
    std::int64_t largest = 0;
    for (const NodeId node : partition.replica_nodes) {
      const auto size = sizes.of(node, name, partition.partition_index);
      largest = std::max(largest, size);
      on_disks += size;
    }
    bytes += largest;
    partitions.push_back({{"partition", partition.partition_index.value()}, {"bytes", largest}});
  }
  return {{"name", name},   {"size", bytes_text(bytes)},  {"size_on_disks", bytes_text(on_disks)},
          {"bytes", bytes}, {"bytes_on_disks", on_disks}, {"partitions", std::move(partitions)}};
}

/// A cluster below millrace.version 6 does not know the size.
void add_bucket_size(const kafka::ManageBackupsResponse::BackupTopic* tier, Json& item) {
  const bool is_known =
      tier != nullptr && (tier->bytes > 0 || (tier->is_backed_up && tier->offsets == 0));
  item["size_in_bucket"] = is_known ? Json(bytes_text(tier->bytes)) : Json();
  item["bytes_in_bucket"] = is_known ? Json(tier->bytes) : Json();
}

Answer<Outcome> show_sizes(Context& context) {
  CLI_LET(client, context.client());
  CLI_LET(metadata, named_topics(*client, context.invocation().arguments()));
  const auto sizes = replica_sizes(*client, metadata);
  Outcome outcome;
  for (const auto& note : sizes.notes)
    outcome.errors.push_back(
        {ExitCode::kFailed, "SIZE_UNKNOWN", "", note, "the sizes leave out its replicas"});
  const auto status = find_backup_status(*client).value_or(kafka::ManageBackupsResponse());
  std::map<std::string, const kafka::ManageBackupsResponse::BackupTopic*> tiers;
  for (const auto& topic : status.topics) tiers[topic.name] = &topic;
  for (const auto& topic : metadata.topics)
    add_bucket_size(tiers[topic.name.value_or("")],
                    outcome.items.emplace_back(size_json(topic, sizes)));
  std::sort(outcome.items.begin(), outcome.items.end(), [](const Json& a, const Json& b) {
    return std::tie(b["bytes_on_disks"], a["name"]) < std::tie(a["bytes_on_disks"], b["name"]);
  });
  return outcome;
}

}  // namespace

Command topic_size_command() {
  return {
      .path = "topic size",
      .summary = "Show how much disk space topics take",
      .details =
          "The largest first. SIZE counts each partition once, ON_DISKS every replica, and "
          "IN_BUCKET the uploaded records before the bucket's compression.",
      .argument = {.name = "NAME",
                   .text = "topics to show; all if omitted",
                   .max = -1,
                   .is_topic = true},
      .options = {regex_option()},
      .shape =
          {.fields = {{"name", FieldType::kString, "name of the topic"},
                      {"size", FieldType::kString, "bytes with a unit"},
                      {"size_on_disks", FieldType::kString, "bytes_on_disks with a unit"},
                      {"bytes", FieldType::kInteger, "of the largest replica of each partition"},
                      {"bytes_on_disks", FieldType::kInteger, "of all replicas"},
                      {"size_in_bucket", FieldType::kString, "bytes_in_bucket with a unit", true},
                      {"bytes_in_bucket", FieldType::kInteger,
                       "of a tiered topic's uploaded records", true},
                      {"partitions",
                       FieldType::kObjects,
                       "by partition",
                       false,
                       {{"partition", FieldType::kInteger, "partition"},
                        {"bytes", FieldType::kInteger, "of its largest replica"}}}},
           .columns = {{"TOPIC", "name"},
                       {"SIZE", "size"},
                       {"ON_DISKS", "size_on_disks"},
                       {"IN_BUCKET", "size_in_bucket"},
                       {"BYTES", "bytes", true},
                       {"BYTES_ON_DISKS", "bytes_on_disks", true}},
           .name = "name"},
      .examples = {{"millrace topic size | head", "what fills the disks"}},
      .answer = with_patterns<or_failed<show_sizes>>,
  };
}

}  // namespace millrace::cli
