#pragma once

#include <optional>

#include "inspect/formats/payload_decoder.h"

namespace millrace::inspect {

/// A program that uses RecordDecoder calls this first in main(). If the process was started as the
/// decoder, it serves its parent and returns the exit code. Otherwise it returns nullopt at once.
std::optional<int> maybe_run_decoder(int argc, const char* const* argv,
                                     decltype(&compile_schema) compile = compile_schema);

}  // namespace millrace::inspect
