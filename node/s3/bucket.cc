#include "node/s3/bucket.h"

#include <cstdlib>

#include "security/web/fetch_url.h"

namespace millrace::node {

namespace {

std::string environment_variable(const std::string& name) {
  const char* const value = std::getenv(name.c_str());
  return value != nullptr ? value : "";
}

}  // namespace

Bucket::Bucket(const S3Location& location, const Clock& clock, std::uint64_t random_seed)
    : credentials_({environment_variable, web::fetch_url, location.region}, clock),
      client_({.location = location,
               .ca_file = environment_variable("AWS_CA_BUNDLE"),
               .random_seed = random_seed},
              credentials_, clock) {}

}  // namespace millrace::node
