// s3_driver URL REGION ENDPOINT [STALL_SECONDS]: the node's S3 client for tests. Reads a request
// from each line of its input, and prints each result when it arrives, both as JSON. Bodies are
// files.

#include <cstdlib>
#include <fstream>
#include <iostream>
#include <nlohmann/json.hpp>

#include "node/loops/system_clock.h"
#include "node/s3/s3_client.h"
#include "security/web/fetch_url.h"

namespace millrace {
namespace {

using nlohmann::json;

std::string environment_variable(const std::string& name) {
  const char* const value = std::getenv(name.c_str());
  return value != nullptr ? value : "";
}

/// The driver refuses every credential endpoint but a test's own.
Result<web::UrlResponse> fetch_from_loopback(const web::UrlRequest& request) {
  ASSIGN_OR_RETURN(const web::ParsedUrl url, web::parse_url(request.url));
  if (url.host != "127.0.0.1") return fail(ErrorCode::kIo, "the test driver stays on loopback");
  return web::fetch_url(request);
}

/// The pieces end at other positions than libcurl's buffers.
BytesChain read_in_pieces(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  CHECK(file.is_open());
  BytesChain body;
  for (std::string piece(50'000, '\0'); file;) {
    file.read(piece.data(), std::ssize(piece));
    body.append(
        SharedBytes::copy_of(as_bytes(piece).first(static_cast<std::size_t>(file.gcount()))));
  }
  return body;
}

storage::ObjectRequest request_from(const json& line) {
  using enum storage::ObjectOperation;
  const std::map<std::string, storage::ObjectOperation> operations{
      {"put", kPut}, {"get", kGet}, {"delete", kDelete}, {"list", kList}};
  storage::ObjectRequest request{operations.at(line.at("operation")), line.at("name")};
  if (request.operation == kPut) request.body = read_in_pieces(line.at("file"));
  if (line.contains("position")) request.position = line.at("position").get<std::uint64_t>();
  request.bytes = line.value("bytes", std::size_t{0});
  request.page_token = line.value("page_token", "");
  request.timeout = std::chrono::milliseconds(line.value("timeout_ms", 60'000));
  return request;
}

void print_result(const json& line, const Result<storage::ObjectResponse>& result) {
  json output{{"name", line.at("name")}, {"objects", json::array()}};
  if (result) {
    if (line.at("operation") == "get" && line.contains("file"))
      std::ofstream(line.at("file").get<std::string>(), std::ios::binary)
          << as_text(result->body.view());
    for (const auto& [name, bytes, is_archived] : result->objects)
      output["objects"].push_back({name, bytes});
    output["next_page_token"] = result->next_page_token;
  } else {
    output["error"] = to_string(result.error());
  }
  std::cout << output.dump(-1, ' ', true, json::error_handler_t::replace) + "\n" << std::flush;
}

Status run_driver(const std::vector<std::string>& arguments) {
  if (arguments.size() < 3 || arguments[2].empty())
    return fail(ErrorCode::kInvalidArgument,
                "usage: s3_driver URL REGION ENDPOINT [STALL_SECONDS]");
  ASSIGN_OR_RETURN(const auto location,
                   node::S3Location::parse(arguments[0], arguments[1], arguments[2]));
  node::S3Client::Options options{location, environment_variable("AWS_CA_BUNDLE")};
  if (arguments.size() > 3) options.stall_timeout = std::chrono::seconds(std::stoi(arguments[3]));
  const node::SystemClock clock{};
  node::CredentialCache credentials({environment_variable, fetch_from_loopback, location.region},
                                    clock);
  node::S3Client client(options, credentials, clock);
  for (std::string text; std::getline(std::cin, text);) {
    const json line = json::parse(text);
    client.submit(request_from(line),
                  [line = line](const auto& result) { print_result(line, result); });
  }
  return {};
}

}  // namespace
}  // namespace millrace

int main(int argc, char** argv) try {
  const auto status = millrace::run_driver({argv + 1, argv + argc});
  if (!status) std::cerr << status.error().message << '\n';
  return status ? 0 : 2;
} catch (const std::exception& error) {
  std::cerr << error.what() << '\n';
  return 2;
}
