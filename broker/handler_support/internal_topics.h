#pragma once

#include "broker/metadata_view.h"
#include "controller/metadata/command.h"

/// Return the commands that create the coordinators' topics when the first client needs them.
namespace millrace::broker {

controller::CreateTopics offsets_topic(const MetadataView& metadata);
controller::CreateTopics transactions_topic(const MetadataView& metadata);
controller::CreateTopics share_state_topic(const MetadataView& metadata);

}  // namespace millrace::broker
