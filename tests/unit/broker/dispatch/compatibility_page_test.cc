#include <cstdlib>
#include <fstream>
#include <iterator>

#include "broker/dispatch/api_table.h"
#include "tests/support/catch.h"
#include "tests/support/source_path.h"

namespace millrace::broker {

TEST_CASE("compatibility: the list of APIs matches the API table") {
  const std::string path = source_path("docs/reference/compatibility.md");
  std::ifstream file(path);
  const std::string page{std::istreambuf_iterator<char>(file), {}};
  const std::size_t by_hand = page.find("\n## ");  // which programs ran
  REQUIRE(by_hand != std::string::npos);
  if (std::getenv("MILLRACE_UPDATE_REFERENCE") != nullptr) {
    std::ofstream(path) << compatibility_page() << page.substr(by_hand);
    return;
  }
  INFO("to renew it: MILLRACE_UPDATE_REFERENCE=1 ./dev unit broker 'compatibility*'");
  REQUIRE((page.substr(0, by_hand) == compatibility_page()));
}

TEST_CASE("compatibility: keys are sorted, and every API declares how it is authorized") {
  std::int16_t last = -1;
  for (const ApiEntry& api : api_table()) {
    const auto key = static_cast<std::int16_t>(api.key);
    REQUIRE(key > last);
    last = key;
    REQUIRE(find_api(key) == &api);
    REQUIRE(api.start != nullptr);
    REQUIRE(!name_of(api.authorized_by).empty());
    const bool is_greeting = api.key == kafka::ApiKey::kApiVersions ||
                             api.key == kafka::ApiKey::kSaslHandshake ||
                             api.key == kafka::ApiKey::kSaslAuthenticate;
    REQUIRE(api.before_authentication == is_greeting);
  }
  REQUIRE(find_api(static_cast<std::int16_t>(last + 1)) == nullptr);
}

}  // namespace millrace::broker
