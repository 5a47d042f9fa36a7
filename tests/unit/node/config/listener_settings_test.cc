#include "node/config/listener_settings.h"

#include "tests/support/catch.h"

namespace millrace::node {

TEST_CASE("a listener's own setting wins over the general one") {
  Settings settings;
  REQUIRE(settings.text(listener_setting_name(settings, "EXTERNAL", "ssl.client.auth")) == "none");
  REQUIRE_OK(settings.set("ssl.client.auth", "required"));
  REQUIRE(settings.text(listener_setting_name(settings, "EXTERNAL", "ssl.client.auth")) ==
          "required");
  REQUIRE_OK(settings.set("listener.name.external.ssl.client.auth", "requested"));
  REQUIRE(settings.text(listener_setting_name(settings, "EXTERNAL", "ssl.client.auth")) ==
          "requested");
  REQUIRE(settings.text(listener_setting_name(settings, "INTERNAL", "ssl.client.auth")) ==
          "required");
  REQUIRE(listener_setting_name(settings, "EXTERNAL", "ssl.client.auth") ==
          "listener.name.external.ssl.client.auth");
  REQUIRE(listener_setting_name(settings, "INTERNAL", "ssl.client.auth") == "ssl.client.auth");
}

}  // namespace millrace::node
