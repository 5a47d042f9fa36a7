#pragma once

#include <vector>

#include "broker/groups/consumer/consumer_member.h"

/// Converts partition sets to and from their form in messages and records: one row for each topic.
namespace millrace::broker {

/// Groups the partitions into one row per topic. `Row` has the fields `topic_id` and `partitions`.
template <class Row>
std::vector<Row> rows_by_topic(const PartitionSet& partitions) {
  std::vector<Row> rows;
  for (const TopicPartitionId& id : partitions) {
    if (rows.empty() || rows.back().topic_id != id.topic_id)
      rows.emplace_back().topic_id = id.topic_id;
    rows.back().partitions.push_back(id.partition);
  }
  return rows;
}

template <class Row>
PartitionSet partitions_in_rows(const std::vector<Row>& rows) {
  PartitionSet partitions;
  for (const Row& row : rows) {
    for (const PartitionIndex index : row.partitions) partitions.push_back({row.topic_id, index});
  }
  return sorted_set(std::move(partitions));
}

}  // namespace millrace::broker
