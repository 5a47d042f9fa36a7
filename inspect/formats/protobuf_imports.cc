#include "inspect/formats/protobuf_imports.h"

#include <fmt/format.h>

#include <utility>

namespace millrace::inspect {
namespace {

constexpr std::pair<std::string_view, std::string_view> kImplicitImports[] = {
    {"confluent/type/decimal.proto",
     "message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }"},
    {"google/type/date.proto", "message Date { int32 year = 1; int32 month = 2; int32 day = 3; }"},
    {"google/type/decimal.proto", "message Decimal { string value = 1; }"},
    {"google/type/latlng.proto", "message LatLng { double latitude = 1; double longitude = 2; }"},
    {"google/type/money.proto",
     "message Money { string currency_code = 1; int64 units = 2; int32 nanos = 3; }"},
    {"google/type/timeofday.proto",
     "message TimeOfDay { int32 hours = 1; int32 minutes = 2; int32 seconds = 3; "
     "int32 nanos = 4; }"}};

}  // namespace

std::string implicit_import(std::string_view path) {
  std::string text = R"(syntax = "proto3";)";
  for (const auto& [known, types] : kImplicitImports) {
    if (path == known)
      text += fmt::format("package {}.type; {}", path.substr(0, path.find('/')), types);
  }
  return text;
}

}  // namespace millrace::inspect
