#include "controller/recent_commands.h"

#include "controller/metadata/codec.h"
#include "controller/metadata/command_codec.h"
#include "tests/unit/controller/ops/three_brokers.h"

namespace millrace::controller {
namespace {

TEST_CASE("the next controller responds to a retry with the result of the first attempt") {
  const ImagePtr image = ThreeBrokers::image(3, 1, kZoneFaultsVersion);
  Controller first(image, {}, Random(1));
  Controller next(image, {}, Random(2));
  Command command{DeleteTopics{{{"t", TopicId()}}}, CommandId{next.new_command_id().value()}};
  first.become_active({});
  const auto entry = first.step(1, command, {}).append.value();
  const bool has_survived = GENERATE(true, false);
  if (has_survived) REQUIRE(next.apply(decode(encode(entry)).value()));
  next.become_active({});
  command.id->retry_from = image->end_offset();
  REQUIRE(decode_request(encode(Request(command)).view()).value() == Request(command));
  auto output = next.step(1, command, {});
  REQUIRE(output.append.has_value() == !has_survived);
  if (output.append) output.replies = next.on_committed(next.speculative()->end_offset());
  REQUIRE_FALSE(output.replies.at(0).result->items.at(0).error);
  REQUIRE(output.replies.at(0).result->items.at(0).id == kTopic);
}

TEST_CASE("a retry has an unknown outcome if its first attempt may be forgotten") {
  RecentCommands recent(Offset(10));
  Random random(1);
  const CommandId id{Uuid::random(random), Offset(10)};
  REQUIRE_FALSE(recent.earlier_result(id));
  REQUIRE(recent.earlier_result({id.uuid, Offset(9)}).value().error);
  recent.add(Offset(10), {make_command_record(id, {})});
  REQUIRE_FALSE(recent.earlier_result(id).value().error);
  SECTION("the entry is not committed") {
    recent.truncate(Offset(10));
    REQUIRE_FALSE(recent.earlier_result(id));
  }
  SECTION("a limit is reached") {
    const std::size_t bytes = GENERATE(as<std::size_t>(), 1, kRecordedResultBytesMax);
    const auto count =
        static_cast<std::int64_t>(std::min(kRecentCommandsMax, kRecentResultsBytesMax / bytes));
    for (std::int64_t i = 0; i < count; ++i)
      recent.add(Offset(11 + i), {CommandRecord{Uuid::random(random), std::string(bytes, 'x')}});
    REQUIRE(recent.earlier_result(id).value().error);
  }
}

}  // namespace

}  // namespace millrace::controller
