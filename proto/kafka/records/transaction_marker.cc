#include "proto/kafka/records/transaction_marker.h"

#include <array>

#include "proto/kafka/records/batch_builder.h"
#include "proto/kafka/records/record_reader.h"

namespace millrace::kafka {

namespace {

// Key and value begin with a version, 0.
constexpr std::size_t kMarkerVersionBytes = 2;
constexpr std::size_t kMarkerKeyBytes = kMarkerVersionBytes + sizeof(std::int16_t);
constexpr std::size_t kMarkerValueBytes = kMarkerVersionBytes + sizeof(std::int32_t);
constexpr std::int16_t kAbortMarker = 0;
constexpr std::int16_t kCommitMarker = 1;

}  // namespace

SharedBytes build_marker(const TransactionMarker& marker, TimestampMs now) {
  std::array<std::uint8_t, kMarkerKeyBytes> key{};
  store_be(&key[kMarkerVersionBytes], marker.is_commit ? kCommitMarker : kAbortMarker);
  std::array<std::uint8_t, kMarkerValueBytes> value{};
  store_be(&value[kMarkerVersionBytes], marker.coordinator_epoch.value());
  BatchBuilder builder({.producer_id = marker.producer.id,
                        .producer_epoch = marker.producer.epoch,
                        .transactional = true,
                        .control = true});
  builder.add(now, ByteView(key), ByteView(value));
  return builder.build();
}

std::optional<TransactionMarker> read_marker(const BatchHeader& header, ByteView batch) {
  if (!header.is_control() || !header.is_transactional() || header.compression_id() != 0 ||
      batch.size() < kBatchHeaderBytes)
    return std::nullopt;
  RecordReader reader(header, batch.subspan(kBatchHeaderBytes));
  RecordView record;
  if (!reader.next(record).value_or(false) || !record.key || record.key->size() < kMarkerKeyBytes)
    return std::nullopt;
  const auto type = load_be<std::int16_t>(record.key->data() + kMarkerVersionBytes);
  if (type != kAbortMarker && type != kCommitMarker) return std::nullopt;
  // A mirror may copy the markers of older Redpanda releases, which have no value.
  const bool has_epoch = record.value && record.value->size() >= kMarkerValueBytes;
  return TransactionMarker{
      {header.producer_id, header.producer_epoch},
      type == kCommitMarker,
      LeaderEpoch(has_epoch ? load_be<std::int32_t>(record.value->data() + kMarkerVersionBytes)
                            : 0)};
}

}  // namespace millrace::kafka
