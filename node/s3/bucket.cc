#include "node/s3/bucket.h"

namespace millrace::node {

Bucket::Bucket(const S3Location& location, const Clock& clock, std::uint64_t random_seed)
    : credentials_(aws::process_context(location.region), clock),
      client_({.location = location,
               .ca_file = aws::process_context().variable("AWS_CA_BUNDLE"),
               .random_seed = random_seed},
              credentials_, clock) {}

}  // namespace millrace::node
