#include "node/tls/subject_name.h"

#include <absl/strings/str_split.h>

#include <fstream>
#include <string>
#include <vector>

#include "security/certificate_chain.h"
#include "tests/support/catch.h"
#include "tests/support/recorded.h"
#include "tests/support/source_path.h"

namespace millrace::node {

TEST_CASE("subjects have the names that Java gives them") {
  std::ifstream file(source_path("tests/golden/certificates/subjects.tsv"));
  int count = 0;
  for (std::string line; std::getline(file, line); ++count) {
    const std::vector<std::string> fields = absl::StrSplit(line, '\t');
    INFO(line);
    REQUIRE(fields.size() == 2);
    const auto der = recorded::text_of_hex(fields[0]);
    const auto* at = reinterpret_cast<const unsigned char*>(der.data());
    const std::unique_ptr<X509_NAME, FreedBy<X509_NAME_free>> name(
        d2i_X509_NAME(nullptr, &at, static_cast<long>(der.size())));
    REQUIRE(name);
    REQUIRE(name_text(*name) == recorded::text_of_hex(fields[1]));
  }
  REQUIRE(count > 20);
}

}  // namespace millrace::node
