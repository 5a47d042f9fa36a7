#include <fmt/format.h>

#include "cli/commands/commands.h"
#include "cli/commands/node_choice.h"
#include "cli/placement/replica_sizes.h"
#include "cli/text/quantity.h"

namespace millrace::cli {
namespace {

Json disk_json(NodeId node, const kafka::DescribeLogDirsResponse::DescribeLogDirsResult& disk) {
  std::int64_t logs = 0;
  for (const auto& topic : disk.topics) {
    for (const auto& partition : topic.partitions) logs += partition.partition_size;
  }
  const char* working = disk.slow_reason.empty() ? "ok" : "slow";
  if (disk.is_full) working = "full";
  const bool is_known = disk.total_bytes > 0 && disk.usable_bytes >= 0;
  return {{"node_id", node.value()},
          {"log_dir", disk.log_dir},
          {"state", disk.error_code == kafka::KafkaError::kNone ? working : "offline"},
          {"logs", bytes_text(logs)},
          {"free", is_known ? Json(bytes_text(disk.usable_bytes)) : Json()},
          {"used_percent",
           is_known ? Json(100 - static_cast<int>(100 * static_cast<double>(disk.usable_bytes) /
                                                  static_cast<double>(disk.total_bytes)))
                    : Json()},
          {"log_bytes", logs},
          {"free_bytes", is_known ? Json(disk.usable_bytes) : Json()},
          {"total_bytes", is_known ? Json(disk.total_bytes) : Json()}};
}

Answer<Outcome> show_disks(Context& context) {
  CLI_LET(nodes, chosen_nodes(context));
  Outcome outcome{.notes = nodes.notes};
  for (const NodeId id : nodes.ids) {
    const auto response = log_dirs_of(*nodes.client, nodes.cluster, id);
    if (!response) {
      outcome.errors.push_back(response.error());
      continue;
    }
    for (const auto& disk : response->results) outcome.items.push_back(disk_json(id, disk));
  }
  return outcome;
}

}  // namespace

Command node_disks_command() {
  return {
      .path = "node disks",
      .summary = "Show how full the disks of nodes are",
      .details = "Queries each active node. millrace topic size shows what takes the space.",
      .options = {node_option("only this node")},
      .shape = {.fields = {{"node_id", FieldType::kInteger, "the node"},
                           {"log_dir", FieldType::kString, "its data directory"},
                           {"state", FieldType::kString, "ok, slow, full or offline"},
                           {"logs", FieldType::kString, "log_bytes with a unit"},
                           {"free", FieldType::kString, "free_bytes with a unit", true},
                           {"used_percent", FieldType::kInteger, "used share of the file system",
                            true},
                           {"log_bytes", FieldType::kInteger, "size of all partitions"},
                           {"free_bytes", FieldType::kInteger, "space that the node can still use",
                            true},
                           {"total_bytes", FieldType::kInteger, "size of the file system", true}},
                .columns = {{"NODE", "node_id"},
                            {"STATE", "state"},
                            {"LOGS", "logs"},
                            {"FREE", "free"},
                            {"USED_%", "used_percent"},
                            {"LOG_DIR", "log_dir"},
                            {"LOG_BYTES", "log_bytes", true},
                            {"FREE_BYTES", "free_bytes", true},
                            {"TOTAL_BYTES", "total_bytes", true}},
                .name = "node_id"},
      .examples = {{"millrace node disks", "one row a disk"}},
      .answer = or_failed<show_disks>,
  };
}

}  // namespace millrace::cli
