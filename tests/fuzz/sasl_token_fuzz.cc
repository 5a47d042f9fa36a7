// Fuzzes the SASL tokens of clients. The first byte of an input selects the message type. The rest
// is rejected as malformed or parsed as that type; no input authenticates without a password.

#include <cstdint>

#include "base/bytes.h"
#include "base/check.h"
#include "broker/sasl/bearer_token.h"
#include "broker/sasl/plain_token.h"
#include "broker/sasl/scram_server.h"

using namespace millrace;
using namespace millrace::broker;

namespace {

template <class Parsed>
void check_refusal(const Parsed& parsed) {
  CHECK_MSG(parsed || parsed.error().code == ErrorCode::kMalformed, to_string(parsed.error()));
}

void check_first(std::string_view token) {
  const auto first = parse_scram_first_message(token);
  check_refusal(first);
  if (!first) return;
  CHECK(first->header + first->bare == token);
  CHECK(!first->user.empty() && !first->nonce.empty());
}

/// The stored keys are not derived from any password, so no client proof can match.
void check_last(std::string_view token) {
  static const ScramServer server(
      ScramHash::kSha256, parse_scram_first_message("n,,n=user,r=abc").value(),
      {"salt", std::string(32, 'k'), std::string(32, 's'), 4096}, "def");
  CHECK(!server.finish(token));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const auto token = as_text({data + 1, size - 1});
  switch (data[0] % 4) {
    case 3:
      check_refusal(parse_bearer_message(token));
      break;
    case 0:
      check_refusal(parse_plain_token(token));
      break;
    case 1:
      check_first(token);
      break;
    default:
      check_last(token);
  }
  return 0;
}
