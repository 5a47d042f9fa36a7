#pragma once

#include <avro.h>

#include <string>
#include <string_view>

#include "base/result.h"

namespace millrace::inspect {

/// Reads the primitive values of a payload with libavro. Given a whole record, libavro would
/// recurse without a limit, and allocate whatever size the data claims. Errors: kInvalidRecord.
class AvroInput {
 public:
  /// `payload` outlives this object.
  explicit AvroInput(std::string_view payload);
  ~AvroInput();
  AvroInput(const AvroInput&) = delete;
  AvroInput& operator=(const AvroInput&) = delete;

  Result<std::int64_t> read_long();
  Result<float> read_float();
  Result<double> read_double();
  Result<std::string> read_fixed(std::int64_t size);
  Result<std::string> read_bytes();
  /// Fails if bytes are left.
  Status finish();

 private:
  std::int64_t payload_size_;
  avro_reader_t reader_;
  avro_value_t long_{};
  avro_value_t float_{};
  avro_value_t double_{};
};

}  // namespace millrace::inspect
