#include <fmt/format.h>

#include <algorithm>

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

Answer<Outcome> show_sizes(Context& context) {
  CLI_LET(client, context.client());
  CLI_LET(metadata, named_topics(*client, context.invocation().arguments()));
  const auto sizes = replica_sizes(*client, metadata);
  Outcome outcome;
  for (const auto& note : sizes.notes)
    outcome.errors.push_back(
        {ExitCode::kFailed, "SIZE_UNKNOWN", "", note, "the sizes leave out its replicas"});
  for (const auto& topic : metadata.topics) outcome.items.push_back(size_json(topic, sizes));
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
      .details = "The largest first. SIZE counts each partition once, ON_DISKS every replica.",
      .argument = {.name = "NAME",
                   .text = "topics to show; all if omitted",
                   .max = -1,
                   .is_topic = true},
      .options = {regex_option()},
      .shape = {.fields = {{"name", FieldType::kString, "name of the topic"},
                           {"size", FieldType::kString, "bytes with a unit"},
                           {"size_on_disks", FieldType::kString, "bytes_on_disks with a unit"},
                           {"bytes", FieldType::kInteger,
                            "of the largest replica of each partition"},
                           {"bytes_on_disks", FieldType::kInteger, "of all replicas"},
                           {"partitions",
                            FieldType::kObjects,
                            "by partition",
                            false,
                            {{"partition", FieldType::kInteger, "partition"},
                             {"bytes", FieldType::kInteger, "of its largest replica"}}}},
                .columns = {{"TOPIC", "name"},
                            {"SIZE", "size"},
                            {"ON_DISKS", "size_on_disks"},
                            {"BYTES", "bytes", true},
                            {"BYTES_ON_DISKS", "bytes_on_disks", true}},
                .name = "name"},
      .examples = {{"millrace topic size | head", "what fills the disks"}},
      .answer = with_patterns<or_failed<show_sizes>>,
  };
}

}  // namespace millrace::cli
