#pragma once

#include <string>
#include <string_view>

#include "cli/output/json.h"
#include "cli/output/shape.h"
#include "cli/problem.h"
#include "cli/records/record.h"
#include "inspect/record_json.h"

namespace millrace::cli {

/// Fields that a record to produce does not have (topic, partition, offset) are ignored, so that
/// the output of consume can be produced again.
Answer<Record> record_from_json(std::string_view line);

/// What a consumed record looks like, for the schema and tsv.
Shape record_shape();

}  // namespace millrace::cli
