#include "node/http/gzip_response.h"

#include "tests/support/catch.h"

namespace millrace::node {

TEST_CASE("a response is compressed only if the request accepts gzip") {
  const auto [header, accepts] =
      GENERATE(table<std::string, bool>({{"gzip", true},
                                         {"zstd, GZIP;q=0.5, identity", true},
                                         {"gzip; q=0", false},
                                         {"identity", false},
                                         {"", false}}));
  CAPTURE(header);
  REQUIRE(accepts_gzip({.headers = {{"accept-encoding", header}}}) == accepts);
}

}  // namespace millrace::node
