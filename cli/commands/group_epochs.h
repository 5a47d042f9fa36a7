#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/commands/group_view.h"
#include "cli/output/shape.h"
#include "proto/kafka/messages/consumer_group_describe.h"

/// What `group describe` shows of a group with the consumer protocol (KIP-848) alone.
namespace millrace::cli {

using ConsumerGroupView = kafka::ConsumerGroupDescribeResponse::DescribedGroup;

/// Nothing for a classic group.
Answer<std::optional<ConsumerGroupView>> describe_consumer_group(
    const GroupCoordinator& coordinator, const std::string& group);
/// Adds type, epochs and targets to an item of `group describe`; they are null for a classic group.
void add_epochs(const std::optional<ConsumerGroupView>& group, Json& item);
/// One line for each member that has not reached its target.
std::vector<std::string> unsettled_members(const Json& item);
/// Of a member, as add_epochs() sets them.
std::vector<Field> member_epoch_fields();

}  // namespace millrace::cli
