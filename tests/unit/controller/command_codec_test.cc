#include "controller/metadata/command_codec.h"

#include <absl/strings/escaping.h>

#include <cstdlib>
#include <fstream>
#include <set>

#include "controller/metadata/error_numbers.h"
#include "tests/support/catch.h"
#include "tests/support/source_path.h"
#include "tests/unit/controller/random_requests.h"

namespace millrace::controller {
namespace {

std::string hex(const SharedBytes& bytes) {
  return absl::BytesToHexString(
      absl::string_view(reinterpret_cast<const char*>(bytes.data()), bytes.size()));
}

/// One request of each kind and some results, the same in every run.
std::vector<std::string> version_1() {
  Random random(11);
  std::vector<std::string> lines;
  for (const auto& request : one_request_of_each_kind(random)) {
    lines.push_back("request " + hex(encode(request)));
  }
  for (int i = 0; i < 4; ++i) lines.push_back("result " + hex(encode(random_result(random))));
  return lines;
}

CommandResult with_deleted_acls() {
  CommandResult result;
  ItemResult& item = result.items.emplace_back();
  item.acls.push_back({.name = "t", .principal = "User:a", .host = "*"});
  item.acls.push_back({ResourceType::kGroup, PatternType::kPrefixed, "g", "User:*", "::1",
                       Operation::kRead, Permission::kDeny});
  return result;
}

/// What version 2 added.
std::vector<std::string> version_2() {
  Random random(12);
  std::vector<std::string> lines;
  for (int i = 0; i < 4; ++i) {
    for (const auto& request : one_request_of_each_new_kind(random))
      lines.push_back("request " + hex(encode(request)));
  }
  for (int i = 0; i < 4; ++i) {
    auto result = random_isr_result(random);
    result.isr_outcomes.push_back({Error{ErrorCode::kInvalidUpdateVersion, "again"}});
    lines.push_back("result " + hex(encode(result)));
  }
  return lines;
}

/// What version 3 added.
std::vector<std::string> version_3() {
  Random random(13);
  std::vector<std::string> lines;
  for (int i = 0; i < 4; ++i) {
    for (const auto& request : one_request_of_each_security_kind(random))
      lines.push_back("request " + hex(encode(request)));
  }
  lines.push_back("result " + hex(encode(with_deleted_acls())));
  return lines;
}

/// What version 4 added.
std::vector<std::string> version_4() {
  Random random(14);
  std::vector<std::string> lines;
  for (int i = 0; i < 4; ++i) {
    for (const auto& request : one_request_of_each_mirror_kind(random))
      lines.push_back("request " + hex(encode(request)));
  }
  return lines;
}

std::vector<std::string> lines_of(const std::string& path) {
  std::ifstream file(path);
  std::vector<std::string> lines;
  for (std::string line; std::getline(file, line);) lines.push_back(line);
  return lines;
}

}  // namespace

TEST_CASE("requests and results survive the trip through bytes") {
  Random random(1);
  std::set<std::size_t> kinds;
  for (int i = 0; i < 3000; ++i) {
    const auto request = random_request(random);
    const auto bytes = encode(request);
    const auto decoded = decode_request(bytes.view());
    REQUIRE_OK(decoded);
    REQUIRE((*decoded == request));
    REQUIRE((encode(*decoded) == bytes));
    kinds.insert(std::visit([](const auto& kind) { return kind.body.index(); }, request) +
                 100 * request.index());

    const auto result = random.chance(1, 2) ? random_result(random) : random_isr_result(random);
    const auto read = decode_result(encode(result).view());
    REQUIRE_OK(read);
    REQUIRE((*read == result));
  }
  REQUIRE(kinds.size() == std::variant_size_v<decltype(Command::body)> +
                              std::variant_size_v<decltype(QuorumCommand::body)>);
}

TEST_CASE("what brokers tell of their disks needs version 3, and arrives") {
  const TopicPartitionId id{TopicId(Uuid({7})), PartitionIndex(2)};
  const std::chrono::microseconds time(500'000);
  for (const Request& request :
       {Request(Command{BrokerHeartbeat{NodeId(1), BrokerEpoch(2), Offset(3), false, time, true}}),
        Request(
            Command{ReportUnreadable{NodeId(1), BrokerEpoch(2), {id}, {{id, LeaderEpoch(4)}}}})}) {
    const auto bytes = encode(request);
    REQUIRE(bytes.view()[1] == 3);
    REQUIRE(decode_request(bytes.view()).value() == request);
  }
  CommandResult result;
  result.peer_sync_time = time;
  REQUIRE(decode_result(encode(result).view()).value().peer_sync_time == time);
}

TEST_CASE("bytes that are no command are refused, never trusted") {
  REQUIRE_ERROR(decode_request({}), ErrorCode::kMalformed);
  REQUIRE_ERROR(decode_result({}), ErrorCode::kMalformed);
  Random random(2);
  for (int i = 0; i < 20'000; ++i) {
    const bool is_request = random.chance(1, 2);
    const auto good = is_request ? encode(random_request(random)) : encode(random_result(random));
    std::vector<std::uint8_t> bad(good.view().begin(), good.view().end());
    bad[random.below(bad.size())] ^= static_cast<std::uint8_t>(1 + random.below(255));
    if (random.chance(1, 4)) bad.resize(random.below(bad.size()));
    const auto check = [&](const auto& decoded) {
      if (decoded) return;
      REQUIRE((decoded.error().code == ErrorCode::kMalformed ||
               decoded.error().code == ErrorCode::kUnsupportedVersion));
    };
    is_request ? check(decode_request(bad)) : check(decode_result(bad));
  }
}

TEST_CASE("what this release does not know is refused") {
  // Version 7; field 99 in the request, in its body, in an endpoint of a result's quorum.
  REQUIRE_ERROR(decode_request(as_bytes(std::string_view("\x08\x07\x92\x01\x00", 5))),
                ErrorCode::kUnsupportedVersion);
  REQUIRE_OK(decode_request(as_bytes(std::string_view("\x08\x01\xc2\x02\x00", 5))));
  REQUIRE_ERROR(decode_request(as_bytes(std::string_view("\x08\x01\xc2\x02\x00\x98\x06\x01", 8))),
                ErrorCode::kMalformed);
  REQUIRE_ERROR(decode_request(as_bytes(std::string_view("\x08\x01\xc2\x02\x03\x98\x06\x01", 8))),
                ErrorCode::kMalformed);
  REQUIRE_ERROR(decode_request(as_bytes("\x08\x01")), ErrorCode::kMalformed);
  REQUIRE_ERROR(decode_result(as_bytes("\x08\x01\x12\x02\x08\x7f")), ErrorCode::kMalformed);
}

TEST_CASE("every error has a number, for ever") {
  std::set<std::uint32_t> numbers;
  for (auto code = ErrorCode::kInvalidArgument;
       code <= ErrorCode::kTransactionalIdAuthorizationFailed;
       code = static_cast<ErrorCode>(static_cast<int>(code) + 1)) {
    INFO(name_of(code));
    REQUIRE(numbers.insert(number_of(code)).second);
    REQUIRE(error_code_of(number_of(code)) == code);
  }
  REQUIRE(!error_code_of(0));
  REQUIRE(!error_code_of(static_cast<std::uint32_t>(numbers.size()) + 1));
  REQUIRE(number_of(ErrorCode::kNotController) == 52);
}

namespace {

void require_recorded(const std::string& name, const std::vector<std::string>& now) {
  const std::string path = source_path("tests/golden/metadata/") + name;
  auto then = lines_of(path);
  if (then.empty() && std::getenv("MILLRACE_RECORD") != nullptr) {
    std::ofstream file(path);
    for (const auto& line : now) file << line << '\n';
    then = now;
  }
  REQUIRE(then == now);
}

}  // namespace

TEST_CASE("commands are written, and read, as they were recorded") {
  require_recorded("commands_1.golden", version_1());
  require_recorded("commands_2.golden", version_2());
  require_recorded("commands_3.golden", version_3());
  require_recorded("commands_4.golden", version_4());
}

TEST_CASE("ACLs that were deleted travel with the result") {
  const auto result = with_deleted_acls();
  const auto bytes = encode(result);
  REQUIRE(bytes.view()[1] == 3);
  REQUIRE((decode_result(bytes.view()).value() == result));
}

TEST_CASE("only what version 1 lacks is of version 2") {
  const auto version = [](const SharedBytes& bytes) { return int{bytes.view()[1]}; };
  Random random(5);
  for (const auto& request : one_request_of_each_kind(random))
    REQUIRE(version(encode(request)) == 1);
  REQUIRE(version(encode(random_result(random))) == 1);
  REQUIRE(version(encode(Request(Command{AlterPartitions{}}))) == 2);
  CommandResult answer;
  answer.isr_outcomes.resize(1);
  REQUIRE(version(encode(answer)) == 2);
}

}  // namespace millrace::controller
