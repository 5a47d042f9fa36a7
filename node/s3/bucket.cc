#include "node/s3/bucket.h"

namespace millrace::node {
namespace {

/// A network may reach only the STS endpoint of its own region.
std::string sts_region(const S3Location& location) {
  const aws::CredentialContext context = aws::process_context();
  return aws::variable_or(context, "AWS_REGION",
                          aws::variable_or(context, "AWS_DEFAULT_REGION", location.region));
}

}  // namespace

Bucket::Bucket(const S3Location& location, const Clock& clock, std::uint64_t random_seed)
    : credentials_(aws::process_context(sts_region(location)), clock),
      client_({.location = location,
               .ca_file = aws::process_context().variable("AWS_CA_BUNDLE"),
               .random_seed = random_seed},
              credentials_, clock) {}

}  // namespace millrace::node
