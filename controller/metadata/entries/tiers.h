#pragma once

#include "base/result.h"
#include "controller/metadata/records.h"

namespace millrace::metadata::v1 {
class Tier;
class TierState;
class TierStore;
}  // namespace millrace::metadata::v1

/// The records of tiered storage, to and from protobuf.
namespace millrace::controller::entries {

void fill_tier_state(const TierState& from, metadata::v1::TierState& to);
TierState read_tier_state(const metadata::v1::TierState& from);
void fill_tier(const TierRecord& from, metadata::v1::Tier& to);
Result<MetadataRecord> read_tier(const metadata::v1::Tier& from);
Result<MetadataRecord> read_tier_store(const metadata::v1::TierStore& from);

}  // namespace millrace::controller::entries
