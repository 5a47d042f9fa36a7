#include "node/writer/checkpoint_timer.h"

#include "tests/support/catch.h"

namespace millrace::node {

TEST_CASE("a finishing writer repeats a checkpoint only after a commit round") {
  REQUIRE(may_repeat_checkpoint(kCheckpointPause, false, false));
  REQUIRE_FALSE(may_repeat_checkpoint(kCheckpointPause / 2, false, true));
  REQUIRE(may_repeat_checkpoint(kCheckpointPause, true, true));
  REQUIRE_FALSE(may_repeat_checkpoint(kCheckpointInterval, true, false));
}

TEST_CASE("checkpoint timer: a busy directory waits five minutes, and an idle one for ever") {
  const auto [seconds, written_mib, has_deferred_files, is_due] =
      GENERATE(table<int, std::uint64_t, bool, bool>({{3'600, 0, false, false},
                                                      {60, 0, true, true},
                                                      {59, 1, false, false},
                                                      {60, 256, false, true},
                                                      {299, 257, true, false},
                                                      {300, 257, false, true}}));
  REQUIRE(is_checkpoint_due(std::chrono::seconds(seconds), written_mib << 20, has_deferred_files) ==
          is_due);
}

}  // namespace millrace::node
