#include "proto/kafka/records/empty_batches.h"

#include "proto/kafka/records/assemble_batch.h"

namespace millrace::kafka {

BytesChain without_empty_batches(const BytesChain& batches) {
  BytesChain kept;
  for (const SharedBytes& piece : batches.pieces()) {
    std::size_t run_begin = 0;
    for (std::size_t position = 0; position < piece.size();) {
      const BatchHeader header = read_batch_header(piece.view().subspan(position));
      const std::size_t end = position + header.total_bytes();
      if (header.record_count == 0) {
        if (position > run_begin) kept.append(piece.slice(run_begin, position - run_begin));
        run_begin = end;
      }
      position = end;
    }
    if (run_begin < piece.size()) kept.append(piece.slice(run_begin));
  }
  return kept;
}

BatchHeader last_batch_header(const BytesChain& batches) {
  BatchHeader header;
  for (ByteView rest = batches.pieces().back().view(); !rest.empty();) {
    header = read_batch_header(rest);
    rest = rest.subspan(header.total_bytes());
  }
  return header;
}

SharedBytes plain_empty_batch(BatchHeader header) {
  header.attributes = 0;
  header.producer_id = kNoProducerId;
  header.producer_epoch = kNoProducerEpoch;
  header.base_sequence = kNoSequence;
  header.record_count = 0;
  return SharedBytes::own(assemble_batch(header, {}));
}

}  // namespace millrace::kafka
