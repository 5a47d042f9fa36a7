#pragma once

#include "broker/groups/consumer/topic_catalog.h"
#include "broker/groups/group_actions.h"
#include "broker/groups/group_table.h"

namespace millrace::broker {

/// What the code that changes a group needs from its coordinator. The GroupCoordinator owns the
/// context, so callbacks of appends may keep a reference to it.
struct GroupContext {
  GroupActions& actions;
  TopicCatalog& topics;
  GroupTable& groups;
};

}  // namespace millrace::broker
