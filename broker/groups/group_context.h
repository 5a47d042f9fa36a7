#pragma once

#include "broker/groups/consumer/topic_catalog.h"
#include "broker/groups/group_actions.h"
#include "broker/groups/group_table.h"

namespace millrace::broker {

/// The parts of the coordinator that are needed to change a group. The GroupCoordinator owns the
/// context, so callbacks of appends may keep a reference to it.
struct GroupContext {
  GroupActions& actions;
  TopicCatalog& topics;
  GroupTable& groups;
};

}  // namespace millrace::broker
