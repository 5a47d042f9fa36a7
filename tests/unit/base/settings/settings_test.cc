#include "base/settings/settings.h"

#include <cstdlib>
#include <fstream>
#include <iterator>
#include <set>

#include "tests/support/catch.h"
#include "tests/support/source_path.h"

namespace millrace {

TEST_CASE("every row of the table is well formed") {
  std::set<std::pair<std::string_view, bool>> seen;
  for (const auto& spec : all_settings()) {
    INFO(spec.name);
    REQUIRE(seen.emplace(spec.name, spec.scope == SettingScope::kTopic).second);
    REQUIRE(!spec.doc.empty());
    if (!spec.fallback.empty())
      REQUIRE(check_setting(spec, spec.fallback) == std::string(spec.fallback));
    for (const auto& synonym : spec.synonyms) {
      if (!synonym.name.empty())
        REQUIRE(find_setting(synonym.name, SettingScope::kNode) != nullptr);
    }
  }
}

TEST_CASE("connections may be idle for ever") {
  Settings settings;
  REQUIRE_OK(settings.set("connections.max.idle.ms", "-1", SettingSource::kFile));
  REQUIRE(settings.get_long("connections.max.idle.ms") == -1);
}

TEST_CASE("a topic's default is its broker setting's default") {
  const Settings settings;
  for (const auto& spec : all_settings()) {
    if (spec.scope != SettingScope::kTopic) continue;
    INFO(spec.name);
    REQUIRE(settings.topic_value({}, spec.name).text == spec.fallback);
  }
}

TEST_CASE("values are checked") {
  Settings settings;
  REQUIRE(check_topic_setting("compression.type", "zstd\n") == "zstd");
  REQUIRE_ERROR(check_topic_setting("compression.type", "z\xff"), ErrorCode::kInvalidConfig);
  REQUIRE_OK(settings.set("log.retention.ms", "\r\n2000\n"));
  REQUIRE(settings.get_long("log.retention.ms") == 2'000);
  REQUIRE_OK(settings.set("log.segment.bytes", " 1048576 "));
  REQUIRE(settings.get_long("log.segment.bytes") == 1048576);
  REQUIRE_OK(settings.set("delete.topic.enable", "FALSE"));
  REQUIRE(!settings.get_bool("delete.topic.enable"));
  for (const auto* bad : {"13", "2147483648", "x", "", "1.5", "99999999999999999999"}) {
    INFO(bad);
    REQUIRE_ERROR(settings.set("log.segment.bytes", bad), ErrorCode::kInvalidConfig);
  }
  REQUIRE(settings.set("delete.topic.enable", "yes").error().message ==
          "'yes' is not a valid value for delete.topic.enable: it takes true or false");
  REQUIRE(settings.set("log.cleanup.policy", "delete, compactt").error().message ==
          "'compactt' is not a valid value for log.cleanup.policy: it takes delete, compact");
  REQUIRE_OK(settings.set("log.cleanup.policy", "delete, compact"));
  REQUIRE(settings.get_list("log.cleanup.policy") == std::vector<std::string>{"delete", "compact"});
}

TEST_CASE("the error for a size or a rate with a unit names the accepted units") {
  Settings settings;
  for (const char* name : {"log.segment.bytes", "millrace.capacity.disk.bytes.per.second"}) {
    const auto result = settings.set(name, "125MB/s");
    REQUIRE_ERROR(result, ErrorCode::kInvalidConfig);
    REQUIRE(result.error().message.ends_with("KiB, MiB, GiB and TiB, and KB to TB"));
  }
}

TEST_CASE("unknown, idle and unsafe settings") {
  Settings settings;
  REQUIRE(settings.set("log.retention.hour", "1").error().message ==
          "unknown setting 'log.retention.hour', did you mean 'log.retention.hours'?");
  REQUIRE(settings.set("qqqqqqqqqqqqqqqqqqqqqqqqqqqqqq", "1").error().message ==
          "unknown setting 'qqqqqqqqqqqqqqqqqqqqqqqqqqqqqq'");
  REQUIRE_ERROR(settings.set(std::string(100'000, 'x'), "1"), ErrorCode::kInvalidConfig);
  REQUIRE(settings.set("num.io.threads", "8").value() == "num.io.threads has no effect here");
  REQUIRE(settings.set("offsets.load.buffer.size", "8")->has_value());
  REQUIRE(!settings.set("node.id", "8")->has_value());
  REQUIRE_OK(settings.set("sasl.server.callback.handler.class", ""));
  REQUIRE_ERROR(settings.set("sasl.server.callback.handler.class", "a.B"),
                ErrorCode::kInvalidConfig);
  REQUIRE(settings.set("ssl.protocol", "TLS")->has_value());
  REQUIRE(settings.set("port", "9092")
              .error()
              .message.ends_with("use instead: listeners=PLAINTEXT://HOST:PORT"));
  REQUIRE(check_topic_setting("unclean.leader.election.enable", "true") == "true");
  REQUIRE(check_topic_setting("retention", "1").error().message.find("unknown topic setting") == 0);
}

TEST_CASE("a listener can have settings for itself") {
  Settings settings;
  REQUIRE_FALSE(settings.set("listener.name.in.ssl.client.auth", "required")->has_value());
  REQUIRE(settings.is_set("listener.name.in.ssl.client.auth"));
  REQUIRE(settings.text("listener.name.in.ssl.client.auth") == "required");
  REQUIRE(settings.text("ssl.client.auth") == "none");
  REQUIRE_OK(settings.set("listener.name.ssl.ssl.enabled.protocols", "TLSv1.2, TLSv1.3"));
  REQUIRE(settings.get_list("listener.name.ssl.ssl.enabled.protocols").size() == 2);
  REQUIRE_ERROR(settings.set("listener.name.in.ssl.client.auth", "maybe"),
                ErrorCode::kInvalidConfig);
  struct Case {
    const char* name;
    std::string_view setting;  // empty: no listener has it for itself
  };
  for (const auto& [name, setting] :
       {Case{"listener.name.a.b.ssl.keystore.key", "ssl.keystore.key"},
        Case{"listener.name.ssl.ssl.keystore.key", "ssl.keystore.key"},
        Case{"listener.name.in.ssl.keystore.kee", ""}, Case{"listener.name.in.node.id", ""},
        Case{"listener.name.ssl.keystore.key", ""}, Case{"listener.name.", ""},
        Case{"ssl.keystore.key", ""}}) {
    INFO(name);
    const auto* found = find_listener_setting(name);
    REQUIRE((found == nullptr ? "" : found->name) == setting);
  }
  REQUIRE(settings.set("listener.name.in.node.id", "2")->has_value());
}

TEST_CASE("a topic's value comes from the nearest place") {
  Settings settings;
  const auto retention = [&](const SettingMap& overrides) {
    return settings.topic_long(overrides, "retention.ms");
  };
  REQUIRE(retention({}) == 604'800'000);
  REQUIRE_OK(settings.set("log.retention.hours", "2"));
  REQUIRE(retention({}) == 7'200'000);
  REQUIRE_OK(settings.set("log.retention.minutes", "-1"));
  REQUIRE(retention({}) == -1);
  REQUIRE_OK(settings.set("log.retention.ms", "5"));
  REQUIRE(settings.topic_value({}, "retention.ms").name == "log.retention.ms");
  REQUIRE(retention({}) == 5);
  REQUIRE_OK(settings.set("log.retention.ms", "6", SettingSource::kDynamicCluster));
  REQUIRE(retention({}) == 6);
  REQUIRE(retention({{"retention.ms", "7"}}) == 7);
  REQUIRE(settings.topic_values({{"retention.ms", "7"}}, "retention.ms").size() == 6);
  const SettingValue in_hours = Settings().topic_values({}, "retention.ms").front();
  REQUIRE((in_hours.name == "log.retention.hours" && in_hours.text == "168"));
  settings.unset("log.retention.ms", SettingSource::kDynamicCluster);
  REQUIRE(retention({}) == 5);
}

TEST_CASE("the reference page is what the table makes") {
  const std::string path = source_path("docs/reference/configuration.md");
  if (std::getenv("MILLRACE_UPDATE_REFERENCE") != nullptr) {
    std::ofstream(path) << settings_reference();
  }
  std::ifstream file(path);
  const std::string page{std::istreambuf_iterator<char>(file), {}};
  INFO("to renew it: MILLRACE_UPDATE_REFERENCE=1 ./dev unit base");
  REQUIRE((page == settings_reference()));
}

}  // namespace millrace
