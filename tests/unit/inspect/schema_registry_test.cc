#include "inspect/schema_registry.h"

#include "security/base64.h"
#include "tests/unit/inspect/fixtures.h"

namespace millrace::inspect {

TEST_CASE("each reference is fetched once, and precedes those that use it") {
  FakeRegistry server;
  server.add(1, "root", {2, 3});
  server.add(2, "left", {4});
  server.add(3, "right", {4});
  server.add(4, "shared", {2});
  const auto schema = server.client().find(1).value();
  std::string order;
  for (const auto& reference : schema->references) order += reference.text + " ";
  REQUIRE(order == "shared left right ");
  REQUIRE(server.requests.size() == 4);
}

TEST_CASE("schemas, failures and outages are cached for a time") {
  FakeRegistry server;
  auto client = server.client();
  REQUIRE_ERROR(client.find(1), ErrorCode::kNotFound);
  server.add(1, "old");
  REQUIRE_ERROR(client.find(1), ErrorCode::kNotFound);
  server.now += kRegistryRetryBackoff;
  REQUIRE_OK(client.find(1));
  server.add(1, "new");
  REQUIRE(client.find(1).value()->text == "old");
  server.now += kSchemaRefreshInterval;
  REQUIRE(client.find(1).value()->text == "new");

  server.is_down = true;
  server.now += kSchemaRefreshInterval;
  REQUIRE(client.find(1).value()->text == "new");
  REQUIRE_ERROR(client.find(2), ErrorCode::kIo);
  REQUIRE(server.requests.size() == 4);
  server.is_down = false;
  server.now += kRegistryRetryBackoff;
  REQUIRE_ERROR(client.find(2), ErrorCode::kNotFound);
}

TEST_CASE("unknown ids evict each other, but no schema") {
  FakeRegistry server;
  server.add(1, "kept");
  auto client = server.client();
  for (int id = 1; id <= int{kFailureCacheLimits.entries} + 2; ++id) std::ignore = client.find(id);
  server.requests.clear();
  REQUIRE_OK(client.find(1));
  REQUIRE(server.requests.empty());
  std::ignore = client.find(2);
  REQUIRE(server.requests.size() == 1);
}

TEST_CASE("references are limited in number, time and size") {
  FakeRegistry server;
  for (int id = 1; id <= int{kSchemaReferencesMax} + 1; ++id) server.add(id, "x", {id + 1});
  REQUIRE_ERROR(server.client().find(1), ErrorCode::kLimitReached);
  server.latency = std::chrono::seconds(1);
  REQUIRE_ERROR(server.client().find(1), ErrorCode::kIo);
  for (const int id : {1, 2}) server.add(id, std::string(kSchemaBytesMax / 2, 'x'), {id + 1});
  REQUIRE_ERROR(server.client().find(1), ErrorCode::kLimitReached);
}

TEST_CASE("a bad response of the registry is explained, and not repeated") {
  const std::pair<web::UrlResponse, const char*> cases[] = {
      {{401, "secret"}, "password"},
      {{503, "secret"}, "HTTP 503"},
      {{302, ""}, "HTTP 302"},
      {{200, "<html>secret"}, "no schema"},
      {{200, "", {}, true}, "exceed"},
      {{200, R"({"schema":"x","schemaType":"XSD"})"}, "XSD is not supported"},
      {{200, R"({"schema":"x","references":7})"}, "no subject"},
      {{200, R"({"schema":"x","references":[{"name":"n","subject":"s","version":1}]})"},
       "reference n: not found"}};
  for (const auto& [response, expected] : cases) {
    FakeRegistry server;
    server.responses["/schemas/ids/1"] = response;
    const auto schema = server.client().find(1);
    REQUIRE_FALSE(schema.has_value());
    REQUIRE_CONTAINS(schema.error().message, expected);
    REQUIRE(schema.error().message.find("secret") == std::string::npos);
  }
}

TEST_CASE("credentials move from the registry's URL to a header") {
  FakeRegistry server;
  std::ignore = server.client({"http://me:a+b/c@%23@localhost/api/"}).find(1);
  REQUIRE(server.requests.at(0).url == "http://localhost/api/schemas/ids/1");
  REQUIRE(server.requests[0].headers["authorization"] == "Basic " + to_base64("me:a+b/c@#"));
  for (const char* url : {"me:secret@localhost", "file:///secret", "http://secret@localhost",
                          "http://localhost?secret"}) {
    const auto refused = SchemaRegistry::create({url});
    REQUIRE_ERROR(refused, ErrorCode::kInvalidConfig);
    REQUIRE(refused.error().message.find("secret") == std::string::npos);
  }
}

}  // namespace millrace::inspect
