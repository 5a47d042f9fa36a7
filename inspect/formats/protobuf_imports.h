#pragma once

#include <string>
#include <string_view>

namespace millrace::inspect {

/// Confluent's serializers register no references for imports from confluent/ and google/type/.
/// Returns the .proto text that declares the types of such a file. For an unknown file it declares
/// nothing, which suffices if the file is only imported for its options.
std::string implicit_import(std::string_view path);

}  // namespace millrace::inspect
