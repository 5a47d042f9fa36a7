#include "inspect/formats/avro_input.h"

#include <fmt/format.h>

#include "base/check.h"
#include "inspect/formats/json_output.h"

namespace millrace::inspect {
namespace {

template <class Number>
Result<Number> read_avro_number(avro_reader_t reader, avro_value_t& value,
                                int (*get)(const avro_value_iface_t*, const void*, Number*)) {
  Number number{};
  if (avro_value_read(reader, &value) != 0 || get(value.iface, value.self, &number) != 0)
    return schema_mismatch("a number is incomplete or too long");
  return number;
}

}  // namespace

AvroInput::AvroInput(std::string_view payload)
    : payload_size_(std::ssize(payload)),
      reader_(avro_reader_memory(payload.data(), static_cast<std::int64_t>(payload.size()))) {
  CHECK(reader_ != nullptr && avro_generic_long_new(&long_, 0) == 0 &&
        avro_generic_float_new(&float_, 0) == 0 && avro_generic_double_new(&double_, 0) == 0);
}

AvroInput::~AvroInput() {
  for (avro_value_t* value : {&long_, &float_, &double_}) avro_value_decref(value);
  avro_reader_free(reader_);
}

Result<std::int64_t> AvroInput::read_long() {
  return read_avro_number(reader_, long_, long_.iface->get_long);
}

Result<float> AvroInput::read_float() {
  return read_avro_number(reader_, float_, float_.iface->get_float);
}

Result<double> AvroInput::read_double() {
  return read_avro_number(reader_, double_, double_.iface->get_double);
}

Result<std::string> AvroInput::read_fixed(std::int64_t size) {
  if (size >= 0 && size <= payload_size_) {
    std::string bytes(static_cast<std::size_t>(size), '\0');
    if (avro_read(reader_, bytes.data(), size) == 0) return bytes;
  }
  return schema_mismatch(fmt::format("a length of {} leads outside the data", size));
}

Result<std::string> AvroInput::read_bytes() {
  ASSIGN_OR_RETURN(const std::int64_t size, read_long());
  return read_fixed(size);
}

Status AvroInput::finish() {
  if (avro_skip(reader_, 1) == 0) return schema_mismatch("bytes are left after the last field");
  return {};
}

}  // namespace millrace::inspect
