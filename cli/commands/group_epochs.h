#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/commands/group_view.h"
#include "cli/output/shape.h"
#include "proto/kafka/messages/consumer_group_describe.h"

/// The parts of `group describe` that exist only for groups of the consumer protocol (KIP-848).
namespace millrace::cli {

using ConsumerGroupView = kafka::ConsumerGroupDescribeResponse::DescribedGroup;

/// Returns nothing for a classic group.
Answer<std::optional<ConsumerGroupView>> describe_consumer_group(
    const GroupCoordinator& coordinator, const std::string& group);
/// Adds type, epochs and targets to an item of `group describe`; they are null for a classic group.
void add_epochs(const std::optional<ConsumerGroupView>& group, Json& item);
/// One line for each member that has not reached its target assignment.
std::vector<std::string> reconciling_member_lines(const Json& item);
/// The fields that add_epochs() sets for each member.
std::vector<Field> member_epoch_fields();

}  // namespace millrace::cli
