#include "raft/contradiction.h"

#include <fmt/format.h>

#include "raft/planted.h"

namespace millrace::raft {
namespace {

using Objection = std::optional<std::string>;

/// R1. Of an earlier term anybody may have led.
Objection other_leader(const State& state, const Replica& from, Term term) {
  if (term != state.hard.term) return std::nullopt;
  const auto* follower = std::get_if<Follower>(&state.role);
  const Replica* known = nullptr;
  if (std::holds_alternative<Leader>(state.role)) known = &state.config.self;
  if (follower != nullptr && follower->leader) known = &*follower->leader;
  if (known == nullptr || *known == from) return std::nullopt;
  return fmt::format("it leads in t{}, as {} does", term.value(), describe(*known));
}

/// R4: whatever a leader has below what is committed is what is committed. That it is not may come
/// of a majority whose disks were formatted again: then this log may be the last that knows.
Objection other_history(const Log& log, LogPosition position) {
  const bool known = log.start().end <= position.end && position.end <= log.settled_end();
  if (!known || log.terms().contains(position)) return std::nullopt;
  return fmt::format("its log has {} where another entry is committed", describe(position));
}

Objection judge(const State& state, const Replica& from, const AppendRequest& m) {
  if (m.term < state.hard.term) return std::nullopt;  // answered with the term of now
  if (auto found = other_leader(state, from, m.term)) return found;
  if (auto found = other_history(state.log, m.prev)) return found;
  for (const Entry& entry : m.entries) {
    if (auto found = other_history(state.log, {entry.term, entry.offset + 1})) return found;
  }
  return std::nullopt;
}

Objection judge(const State& state, const Replica& from, const SnapshotChunk& m) {
  if (m.term < state.hard.term) return std::nullopt;
  if (auto found = other_leader(state, from, m.term)) return found;
  if (m.id.term > m.term) return "its snapshot is of a later term than its own";
  return other_history(state.log, m.id);
}

Objection judge(const State& state, const Replica&, const AppendReply& m) {
  const bool ours = std::holds_alternative<Leader>(state.role) && m.term == state.hard.term;
  if (!ours || !m.matched || m.position.end <= state.log.end()) return std::nullopt;
  return fmt::format("it has {} entries of a log that ends at {}", m.position.end.value(),
                     state.log.end().value());
}

template <class Other>
Objection judge(const State&, const Replica&, const Other&) {
  return std::nullopt;
}

}  // namespace

std::optional<std::string> contradiction(const State& state, const Message& message) {
  if (are_different_histories(message.history, state.history) && !planted(Bug::kHistoryIgnored)) {
    return fmt::format("its metadata has the history id {}, and this node's has {}",
                       message.history.to_string(), state.history.to_string());
  }
  return std::visit([&](const auto& body) { return judge(state, message.from, body); },
                    message.body);
}

}  // namespace millrace::raft
