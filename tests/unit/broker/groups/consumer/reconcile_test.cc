#include "broker/groups/consumer/reconcile.h"

#include <fmt/format.h>

#include <array>

#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

/// Partitions are digits.
PartitionSet digits(std::string_view text) {
  PartitionSet partitions;
  for (const char digit : text) partitions.push_back({TopicId(), PartitionIndex(digit - '0')});
  return partitions;
}

HeldPartitions held_since_3(std::string_view text) {
  HeldPartitions held;
  for (const auto& id : digits(text)) held.emplace(id, MemberEpoch(3));
  return held;
}

std::string text_of(const HeldPartitions& held) {
  std::string text;
  for (const auto& [id, since] : held)
    text += fmt::format(" {}@{}", id.partition.value(), since.value());
  return text;
}

TEST_CASE("reconcile: one step from epoch 5 towards the target of epoch 8") {
  struct Row {
    const char* assigned;
    const char* revoking;
    const char* owned;  // null: not reported
    const char* target;
    const char* held_by_others;
    const char* next;
  };
  const Row row = GENERATE(values<Row>({
      {"01", "", nullptr, "01", "", "stable 8: 0@3 1@3;"},
      {"01", "", nullptr, "012", "", "stable 8: 0@3 1@3 2@8;"},
      {"0", "", nullptr, "012", "2", "unreleased 8: 0@3 1@8;"},
      {"01", "", nullptr, "02", "", "unrevoked 5: 0@3; 1@3"},
      {"01", "", "01", "02", "", "unrevoked 5: 0@3; 1@3"},
      {"01", "", "0", "02", "", "stable 8: 0@3 2@8;"},
      {"0", "1", nullptr, "02", "", "unrevoked 5: 0@3; 1@3"},
      {"0", "12", "02", "0", "", "unrevoked 5: 0@3; 1@3 2@3"},
      {"0", "1", "0", "02", "", "stable 8: 0@3 2@8;"},
      {"0", "1", "0", "01", "", "stable 8: 0@3 1@8;"},
      {"0", "1", "0", "", "", "unrevoked 6:; 0@3"},
  }));
  using State = MemberAssignment::State;
  const MemberAssignment current{MemberEpoch(5), MemberEpoch(4),
                                 *row.revoking == 0 ? State::kStable : State::kUnrevoked,
                                 held_since_3(row.assigned), held_since_3(row.revoking)};
  const MemberReport report{MemberEpoch(5),
                            row.owned == nullptr ? std::nullopt : std::optional(digits(row.owned))};
  const auto next = reconcile(current, report, GroupEpoch(8), digits(row.target),
                              [&](const TopicPartitionId& id) {
                                return std::ranges::count(digits(row.held_by_others), id) > 0;
                              });
  constexpr std::array kStates{"stable", "unrevoked", "unreleased"};
  REQUIRE(fmt::format("{} {}:{};{}", kStates.at(static_cast<std::size_t>(next.state)),
                      next.epoch.value(), text_of(next.assigned),
                      text_of(next.revoking)) == row.next);
  REQUIRE(next.previous_epoch == MemberEpoch(next.epoch == current.epoch ? 4 : 5));
}

}  // namespace
}  // namespace millrace::broker
