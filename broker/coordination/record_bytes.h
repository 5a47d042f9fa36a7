#pragma once

#include "base/check.h"
#include "proto/kafka/codec/writer.h"

namespace millrace::broker {

/// Returns the key or value of a coordinator's record, and empties the writer. Requires: every
/// field has fitted its type.
inline SharedBytes take_bytes(kafka::Writer& writer) {
  CHECK_MSG(writer.ok(), writer.status().error().message);
  return SharedBytes::own(writer.take().flatten());
}

}  // namespace millrace::broker
