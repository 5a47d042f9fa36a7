#pragma once

#include "base/random.h"
#include "controller/metadata/command.h"

namespace millrace::controller {

/// What may travel between nodes, of any kind with any content.
Request random_request(Random& random);
CommandResult random_result(Random& random);      // of command version 1
CommandResult random_isr_result(Random& random);  // with outcomes of AlterPartitions, or none

/// A request of each kind that command version 1 has, in the order of the numbers in
/// proto/command.proto; of each that version 2 adds; and of each that version 3 adds.
std::vector<Request> one_request_of_each_kind(Random& random);
std::vector<Request> one_request_of_each_new_kind(Random& random);
std::vector<Request> one_request_of_each_security_kind(Random& random);
std::vector<Request> one_request_of_each_mirror_kind(Random& random);

}  // namespace millrace::controller
