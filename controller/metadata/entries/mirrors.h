#pragma once

#include "base/result.h"
#include "controller/metadata/records.h"

namespace millrace::metadata::v1 {
class Mirror;
class MirroredTopic;
}  // namespace millrace::metadata::v1

/// The metadata records of mirrors, to and from protobuf. Errors: those of decode().
namespace millrace::controller::entries {

void fill_mirror(const MirrorRecord& from, metadata::v1::Mirror& to);
Result<MetadataRecord> read_mirror(const metadata::v1::Mirror& from);

void fill_mirrored_topic(const MirroredTopicRecord& from, metadata::v1::MirroredTopic& to);
Result<MetadataRecord> read_mirrored_topic(const metadata::v1::MirroredTopic& from);

}  // namespace millrace::controller::entries
