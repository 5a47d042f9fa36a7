#include "broker/sasl/password_check.h"

#include "tests/unit/broker/sasl/scram_client.h"

namespace millrace::broker {
namespace {

using controller::ScramMechanism;

TEST_CASE("password checks: the newest comes first only while many wait") {
  PasswordCheckQueue queue;
  for (std::uint64_t token = 1; token <= PasswordCheckQueue::kInOrderMax + 1; ++token)
    queue.add({token, "made-up", {}});
  REQUIRE(queue.take_next().value().token == PasswordCheckQueue::kInOrderMax + 1);
  queue.on_checked();
  REQUIRE(queue.take_next().value().token == 1);
}

TEST_CASE("password check: one matching credential is enough, and a fake one never matches") {
  const auto credential = make_credential(ScramHash::kSha512, "pencil");
  PasswordJob job{7, "pencil", {}};
  job.credentials.push_back(
      {{"ann", ScramMechanism::kSha256}, make_credential(ScramHash::kSha256, "other"), true});
  job.credentials.push_back({{"ann", ScramMechanism::kSha512}, credential, true});
  const auto checked = check_password(job);
  REQUIRE(checked.token == 7);
  const UsedCredential used{{"ann", ScramMechanism::kSha512}, credential.stored_key};
  REQUIRE(checked.matched == std::vector{used});
  job.credentials[1].is_real = false;
  REQUIRE(check_password(job).matched.empty());
  job.credentials[1].is_real = true;
  job.password = "pencil ";
  REQUIRE(check_password(job).matched.empty());
}

TEST_CASE("password queue: a backlog admits one handshake for each finished check") {
  PasswordCheckQueue queue;
  for (std::uint64_t token = 0; token < PasswordCheckQueue::kBacklogMax + 2; ++token) {
    REQUIRE(queue.try_admit_handshake() == (token <= PasswordCheckQueue::kBacklogMax));
    queue.add({token, "p", {}});
  }
  REQUIRE(queue.take_next());
  REQUIRE_FALSE(queue.try_admit_handshake());
  queue.on_checked();
  REQUIRE(queue.try_admit_handshake());
  REQUIRE_FALSE(queue.try_admit_handshake());
}

TEST_CASE("password queue: checks run one at a time, in order, and skip dropped jobs") {
  PasswordCheckQueue line;
  for (const std::uint64_t token : {1, 2, 3}) line.add({token, "p", {}});
  REQUIRE(line.take_next()->token == 1);
  REQUIRE_FALSE(line.take_next());
  line.drop(2);
  line.drop(1);  // already running
  line.on_checked();
  REQUIRE(line.take_next()->token == 3);
  line.on_checked();
  REQUIRE_FALSE(line.take_next());
  REQUIRE(line.size() == 0);
}

}  // namespace
}  // namespace millrace::broker
