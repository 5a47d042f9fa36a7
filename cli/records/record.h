#pragma once

#include "inspect/record.h"

namespace millrace::cli {

using inspect::Record;
using inspect::RecordHeader;

}  // namespace millrace::cli
