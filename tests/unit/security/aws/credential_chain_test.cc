#include "security/aws/credential_chain.h"

#include "tests/support/catch.h"

namespace millrace::aws {
namespace {

/// An environment without a network: every request is recorded, and gets `body`.
struct FakeAws {
  Result<Credentials> fetch() {
    return fetch_credentials({[this](const std::string& name) { return variables[name]; },
                              [this](const web::UrlRequest& request) {
                                requests.push_back(request);
                                return web::UrlResponse{status, body};
                              },
                              "eu-west-1"});
  }

  std::map<std::string, std::string> variables;
  std::string body = R"({"AccessKeyId": "ID", "SecretAccessKey": "hidden", "Token": "hidden",)"
                     R"( "Expiration": "1970-01-01T00:01:00Z"})";
  int status = 200;
  std::vector<web::UrlRequest> requests{};
};

const std::string kFullUri = "AWS_CONTAINER_CREDENTIALS_FULL_URI";

}  // namespace

TEST_CASE("aws credentials: access keys come first, without their line ends") {
  FakeAws aws{{{"AWS_ACCESS_KEY_ID", "ID\r\n"},
               {"AWS_SECRET_ACCESS_KEY", "secret\n"},
               {kFullUri, "http://localhost/"}}};
  REQUIRE(aws.fetch().value().access_key_id == "ID");
  REQUIRE(aws.fetch().value().secret_access_key == "secret");
  aws.variables["AWS_SESSION_TOKEN"] = "two\nlines";
  REQUIRE_ERROR(aws.fetch(), ErrorCode::kMalformed);
  REQUIRE(aws.requests.empty());
}

TEST_CASE("aws credentials: an incomplete source is an error, and no other source is tried") {
  const auto [name, value, cause] = GENERATE(table<std::string, std::string, std::string>(
      {{"AWS_ACCESS_KEY_ID", "ID", "AWS_SECRET_ACCESS_KEY is not set"},
       {"AWS_SECRET_ACCESS_KEY", "x", "AWS_ACCESS_KEY_ID is not set"},
       {"AWS_WEB_IDENTITY_TOKEN_FILE", "token", "AWS_ROLE_ARN is not set"},
       {"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", ".example/", "nor on this machine"},
       {kFullUri, "http://127.0.0.1.example/", "nor on this machine"},
       {kFullUri, "file:///credentials", "nor on this machine"},
       {"AWS_EC2_METADATA_DISABLED", "True", "AWS_EC2_METADATA_DISABLED is true"}}));
  FakeAws aws{{{name, value}}};
  REQUIRE(aws.fetch().error().message.find(cause) != std::string::npos);
  REQUIRE(aws.requests.empty());
}

TEST_CASE("aws credentials: only a remote endpoint is reached through a proxy") {
  const std::string url = GENERATE(as<std::string>(), "http://[::1]:80/", "http://127.0.0.2/",
                                   "https://agent.example/");
  FakeAws aws{{{kFullUri, url}}};
  REQUIRE(aws.fetch().value().expires_at.value() == TimestampMs(60'000));
  REQUIRE(aws.requests.at(0).bypasses_proxy == url.starts_with("http:"));
}

TEST_CASE("aws credentials: a bad response is explained without its secrets") {
  const auto [from, to, cause] = GENERATE(table<std::string, std::string, std::string>(
      {{"}", "", "lacks AccessKeyId"},
       {"Token", "Other", "lacks Token"},
       {"1970", "soon", "not a time"},
       {"{", R"({"Code": "AssumeRoleUnauthorizedAccess",)", "AssumeRoleUnauthorizedAccess"}}));
  FakeAws aws{{{kFullUri, "http://localhost/"}}};
  aws.body.replace(aws.body.find(from), from.size(), to);
  const std::string message = aws.fetch().error().message;
  REQUIRE(message.find(cause) != std::string::npos);
  REQUIRE(message.find("hidden") == std::string::npos);
}

TEST_CASE("aws credentials: an outage of the service is not blamed on the role") {
  FakeAws aws{{{kFullUri, "http://localhost/"}}};
  aws.status = 404;
  REQUIRE(aws.fetch().error().message.ends_with("check the role of the task or pod"));
  aws.status = 503;
  REQUIRE(aws.fetch().error().message.ends_with("try again later"));
}

}  // namespace millrace::aws
