#pragma once

#include "base/result.h"
#include "controller/metadata/records.h"

namespace millrace::metadata::v1 {
class Quota;
}

/// The record of a quota, to and from protobuf.
namespace millrace::controller::entries {

void fill_quota(const QuotaRecord& from, metadata::v1::Quota& to);
Result<MetadataRecord> read_quota(const metadata::v1::Quota& from);

}  // namespace millrace::controller::entries
