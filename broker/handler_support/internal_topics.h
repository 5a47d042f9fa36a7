#pragma once

#include "broker/metadata_view.h"
#include "controller/metadata/command.h"

/// The commands that make the topics of the coordinators, when the first client needs one.
namespace millrace::broker {

controller::CreateTopics offsets_topic(const MetadataView& metadata);
controller::CreateTopics transactions_topic(const MetadataView& metadata);

}  // namespace millrace::broker
