#pragma once

#include "base/bytes.h"
#include "proto/kafka/records/batch_header.h"

/// Compaction leaves batches without records, which keep offsets, leader epochs and producer state.
/// Several clients cannot read past one, so consumers get none where that can be avoided.
namespace millrace::kafka {

/// The batches that have records, without a copy. Requires: each piece holds whole batches.
BytesChain without_empty_batches(const BytesChain& batches);

/// The header of the last batch. Requires: as above, and there is a batch.
BatchHeader last_batch_header(const BytesChain& batches);

/// A batch without records that has the offsets and the leader epoch of `header`, and is neither a
/// marker nor of any producer. It moves a consumer's position past those offsets.
SharedBytes plain_empty_batch(BatchHeader header);

}  // namespace millrace::kafka
