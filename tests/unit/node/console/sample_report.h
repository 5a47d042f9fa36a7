#pragma once

#include "node/console/node_report.h"

namespace millrace::node {

/// Every field has a value other than its default.
inline NodeReport sample_report() {
  const TopicId topic(Uuid({7}));
  const ReplicaReport replica{
      {topic, PartitionIndex(1)},
      Offset(2),
      Offset(4),
      Offset(3),
      5,
      true,
      "x.log",
      true,
      ReplicaReport::LateTransaction{ProducerId(6), Offset(7), TimestampMs(8)}};
  const HistoryPoint point{TimestampMs(10'000), 1, 2, 3, 4, 5, 6, 7, 0.5};
  const health::NodeCondition condition{
      true,        health::CertificateCondition::kFilesBad,
      "expired",   true,
      "slow",      {{NodeId(2), true, 3, true}},
      "1 replica", {"t"},
      {"az-7"},    {{"a_warning", "first", true}, {"a_fault", "second", false}}};
  return {{{condition, {replica}},
           "0.4.0",
           TimestampMs(1),
           2,
           3,
           4,
           5.5,
           6,
           7,
           {8, 9, 10},
           11.5,
           12,
           13,
           {{NodeId(2), 14, 0}, {NodeId(3)}}},
          {{topic, 1, 2, 3, 4, {5, 6, 7}}},
          {replica},
          {{"g\xff", "Stable", 1, {{topic, false, 2, 3, 4}, {topic}}}, {"h", "Empty"}},
          GroupReport{"g\xff",
                      "Stable",
                      1,
                      {{"t", PartitionIndex(2), Offset(3), false, 4, 5, 6}, {"u"}},
                      "classic",
                      "range",
                      {{"member", "instance", "client", "host", {{"t", {PartitionIndex(2)}}}}},
                      "consumer"},
          {{"old", {"a problem"}, {{"t", 1, 2, 3, "stalled"}}}},
          {{NodeId(2), {{{point, point}, {point}}}}},
          {{"t", PartitionIndex(1), 2, 3, 4, 5, true}},
          {{"ann", "app", {{{{1, 2, 3, "user=ann"}, {4}}}}}}};
}

}  // namespace millrace::node
