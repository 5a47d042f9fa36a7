#pragma once

#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/result.h"
#include "health/node_health.h"

namespace millrace::console::v1 {
class Replica;
class Summary;
}  // namespace millrace::console::v1

/// A node's health as bytes: docs/formats/console.md.
namespace millrace::health {

std::string encode_node_health(const NodeHealth& health);
/// Errors: kMalformed.
Result<NodeHealth> decode_node_health(ByteView bytes);

// The parts, for the console's larger reports.

void write_node_health(const NodeHealth& from, console::v1::Summary& to);
NodeHealth read_node_health(const console::v1::Summary& from);
void write_replica(const ReplicaReport& from, console::v1::Replica& to);
ReplicaReport read_replica(const console::v1::Replica& from);
std::string bytes_of_id(const TopicId& id);
/// Returns the zero id, which no topic has, unless there are 16 bytes.
TopicId topic_id_from(std::string_view bytes);

}  // namespace millrace::health
