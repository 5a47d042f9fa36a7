#include "node/quorum/quorum_host.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "node/log/log.h"

namespace millrace::node {
namespace {

/// The core is given the time this often: a quarter of a heartbeat interval.
constexpr auto kQuorumTickInterval = std::chrono::milliseconds(25);
/// A snapshot is due after so many bytes of entries ...
constexpr std::size_t kSnapshotBytes = 16 << 20;
/// ... and so many more by node id, or all voters would write theirs at the same entry, and whoever
/// waits for a majority of them would wait for all.
constexpr std::size_t kSnapshotBytesApart = 4 << 20;
constexpr std::size_t kSnapshotTurns = 4;
/// A voter that has missed so many of them does not get the lead while another one answers.
constexpr int kHeartbeatsMissedMax = 3;
/// Between two questions of who leads.
constexpr auto kLookInterval = std::chrono::milliseconds(500);
/// A leader whose disk is full gives the lead away so often at most: the others' may be full too.
constexpr auto kYieldInterval = std::chrono::seconds(30);
/// Between two attempts of a slow leader to transfer the leadership.
constexpr auto kSlowYieldInterval = std::chrono::seconds(2);
/// The same for a demoted leader, to which a voter with a slow disk may hand the leadership back.
constexpr auto kDemotedYieldInterval = std::chrono::seconds(10);

std::size_t bytes_of(const std::vector<raft::Entry>& entries) {
  std::size_t bytes = 0;
  for (const auto& entry : entries) bytes += raft::bytes_of(entry);
  return bytes;
}

raft::Found with_history(raft::Found found, const Uuid& history) {
  found.history = history;
  return found;
}

std::size_t snapshot_bytes(NodeId id) {
  const auto turn = static_cast<std::size_t>(id.value()) % kSnapshotTurns;
  return kSnapshotBytes + turn * kSnapshotBytesApart;
}

}  // namespace

struct QuorumHost::Timer {
  explicit Timer(boost::asio::io_context& context) : timer(context) {}
  boost::asio::steady_timer timer;
};

QuorumHost::QuorumHost(Loop& loop, const Clock& clock, raft::Config config,
                       std::unique_ptr<QuorumStore> store, std::uint64_t seed, const Uuid& history)
    : loop_(loop),
      clock_(clock),
      first_image_(store->image()),
      core_(std::move(config), with_history(store->found(), history), seed, clock.now()),
      describer_(core_, clock),
      feed_(store->image()->end_offset(), store->end()),
      disk_(loop, clock, std::move(store),
            {.done = [this](raft::Input input) { step(input); },
             .entries =
                 [this](std::vector<raft::Entry> entries) {
                   reading_ = false;
                   deliver(feed_.take_read(std::move(entries), core_.committed_end()));
                   handle_output();
                 },
             .installed =
                 [this](controller::ImagePtr image) {
                   feed_.restart_at(image->end_offset());
                   applied_bytes_ = 0;  // it is the newest snapshot
                   exits_.installed(std::move(image));
                 },
             .snapshot_refused =
                 [this](const Error& error) {
                   snapshotting_ = false;
                   log_warn("no snapshot of the metadata: the next start takes longer",
                            {{"reason", error.message}});
                 },
             .full =
                 [this](bool is_full) {
                   disk_full_ = is_full;
                   if (is_full) log_error("the disk of the metadata log is full", {});
                   if (!is_full) log_info("the metadata log has space again", {});
                 },
             .failed = [this](Error error) { exits_.failed(std::move(error)); }}),
      timer_(std::make_unique<Timer>(loop.context())) {}

QuorumHost::~QuorumHost() = default;

void QuorumHost::start(Exits exits) {
  exits_ = std::move(exits);
  first_image_.reset();
  disk_.start();
  tick();
}

void QuorumHost::stop_disk() {
  disk_.stop();
}

void QuorumHost::tick() {
  core_.tick(clock_.now());
  handle_output();
  look_for_leader();
  maybe_yield();
  describer_.observe();
  timer_->timer.expires_after(kQuorumTickInterval);
  timer_->timer.async_wait([this](const boost::system::error_code& error) {
    if (!error) tick();
  });
}

void QuorumHost::receive(const raft::Message& message) {
  step(message);
}

void QuorumHost::on_contact(const raft::Replica& replica) {
  contacts_.insert_or_assign(replica.id, replica);
  introduce(replica);
}

/// The core asks the voters of its log. One that has none, or only such as are gone, depends on
/// those that this node is connected to, which may not have had a leader when they were asked.
void QuorumHost::look_for_leader() {
  if (core_.leader() || clock_.now() < next_look_) return;
  next_look_ = clock_.now() + kLookInterval;
  for (const auto& [id, replica] : contacts_) introduce(replica);
}

/// Who can take no change stands in the way of one that could: dead brokers would stay leaders.
void QuorumHost::maybe_yield() {
  if (!disk_full_ || !core_.is_leader() || clock_.now() < next_yield_) return;
  next_yield_ = clock_.now() + kYieldInterval;
  if (hand_over()) log_warn("another voter shall lead the quorum while this disk is full", {});
}

void QuorumHost::yield_while_slow() {
  if (!core_.is_leader() || clock_.now() < next_slow_yield_) return;
  next_slow_yield_ = clock_.now() + kSlowYieldInterval;
  if (hand_over()) log_warn("another voter shall lead the quorum while this node is slow", {});
}

void QuorumHost::avoid_demoted(std::set<NodeId> demoted) {
  demoted_ = std::move(demoted);
  if (!demoted_.contains(self().id)) next_demoted_yield_ = {};
  if (!core_.is_leader() || !demoted_.contains(self().id) || clock_.now() < next_demoted_yield_)
    return;
  const auto next = best_successor();
  if (!next || !next->responds || !next->is_wanted || next->match < core_.committed_end()) return;
  next_demoted_yield_ = clock_.now() + kDemotedYieldInterval;
  if (transfer(next->id))
    log_info("this node is demoted, and transfers the leadership of the quorum",
             {{"to", next->id.value()}});
}

void QuorumHost::introduce(const raft::Replica& replica) {
  // As if it had named itself: the core asks it, and it leads or names who does.
  step(raft::Message{replica, self(), raft::LeaderHint{core_.term(), replica}});
}

void QuorumHost::step(const raft::Input& input) {
  if (std::holds_alternative<raft::SnapshotTaken>(input)) snapshotting_ = false;
  core_.step(input, clock_.now());
  handle_output();
}

// --- After every step ---

/// The order matters: a leader that was replaced says so before anybody else's entries are applied,
/// and one that leads says so after all of them are.
void QuorumHost::handle_output() {
  auto output = core_.take_output();
  for (const auto& save : output.saves) {
    feed_.on_save(save);
    meter_.on_appended(save.entries.size());
  }
  measure();
  note_role();
  apply();
  answer_changes();
  answer_reads(output);
  note_leader();
  carry_out(std::move(output));
}

void QuorumHost::measure() {
  QuorumMeter::Moment moment;
  moment.term = core_.term();
  moment.leads = core_.is_leader();
  moment.campaigns = std::holds_alternative<raft::Prospective>(core_.state().role) ||
                     std::holds_alternative<raft::Candidate>(core_.state().role);
  if (const auto leader = core_.leader()) moment.leader = leader->id;
  moment.committed_end = core_.committed_end();
  if (const auto* candidate = std::get_if<raft::Candidate>(&core_.state().role))
    moment.is_transfer = candidate->transfer;
  meter_.observe(moment, clock_.now());
}

void QuorumHost::note_role() {
  if (!leading_ || (core_.is_leader() && core_.term() == *leading_)) return;
  leading_.reset();
  exits_.resigned();
}

void QuorumHost::apply() {
  deliver(feed_.take(core_.committed_end()));
  if (const auto from = feed_.missing(core_.committed_end()); from && !reading_) {
    reading_ = true;
    disk_.read_committed(*from);
  }
  if (leading_ || !core_.is_leader()) return;
  const bool all_applied =
      feed_.applied_end() == core_.state().log.end() && feed_.applied_end() > core_.first_of_term();
  if (!all_applied) return;
  leading_ = core_.term();
  ++elections_;
  exits_.leads(core_.term());
}

void QuorumHost::deliver(std::vector<raft::Entry> entries) {
  if (entries.empty()) return;
  applied_bytes_ += bytes_of(entries);
  exits_.committed(std::move(entries));
}

void QuorumHost::note_leader() {
  const auto leader = core_.leader();
  const auto id = leader ? std::optional(leader->id) : std::nullopt;
  if (id == leader_) return;
  leader_ = id;
  exits_.leader_changed(id);
}

/// A node that lies may do so all the time.
void QuorumHost::tell_contradictions(const raft::Output& output) {
  for (const auto& each : output.contradictions) {
    if (!contradiction_lines_.allow(clock_.now())) continue;
    log_error(
        "rejected an inconsistent Raft message: voters' disks were formatted again, the sender's "
        "disk is corrupt, or there is a bug; keep this node's disk, and see "
        "docs/operations/recovery.md",
        {{"node", each.from.id.value()},
         {"says", each.what},
         contradiction_lines_.take_suppressed()});
  }
}

void QuorumHost::carry_out(raft::Output output) {
  tell_contradictions(output);
  for (auto& message : output.messages) exits_.send(std::move(message));
  disk_.save(std::move(output.saves));
  for (auto& chunk : output.chunk_saves) disk_.save(std::move(chunk));
  for (auto& read : output.entry_reads) disk_.read(read, core_.term());
  for (auto& read : output.chunk_reads) disk_.read(read);
}

// --- What others ask ---

void QuorumHost::form(raft::VoterSet voters) {
  log_info("all first voters are empty, so they form a new cluster",
           {{"voters", raft::describe(voters)}});
  core_.form(std::move(voters), clock_.now());
  handle_output_later();
}

void QuorumHost::set_history(const Uuid& id) {
  if (id == core_.state().history) return;
  core_.set_history(id);
  handle_output_later();
}

Result<Offset> QuorumHost::propose(SharedBytes command) {
  if (disk_full_) {
    return fail(ErrorCode::kNoSpace,
                "the disk of the metadata log is full; free space on the node");
  }
  const auto now = clock_.now();
  auto offset = core_.propose(std::move(command), now);
  if (offset) meter_.on_proposed(core_.term(), *offset, now);
  handle_output_later();
  return offset;
}

/// Whoever proposes may do so while something is being applied: what follows from it comes next.
void QuorumHost::handle_output_later() {
  if (std::exchange(is_output_scheduled_, true)) return;
  loop_.post([this] {
    is_output_scheduled_ = false;
    handle_output();
  });
}

Result<Offset> QuorumHost::add_voter(const raft::Replica& replica) {
  auto offset = core_.add_voter(replica, clock_.now());
  handle_output_later();
  return offset;
}

Result<Offset> QuorumHost::remove_voter(const raft::Replica& replica) {
  auto offset = core_.remove_voter(replica, clock_.now());
  handle_output_later();
  return offset;
}

void QuorumHost::await(Offset offset, Done done) {
  changes_.push_back({offset, core_.term(), std::move(done)});
}

/// A leader that removed itself has done so, although it does not lead any more.
void QuorumHost::answer_changes() {
  auto waiting = std::exchange(changes_, {});
  const auto& log = core_.state().log;
  for (auto& each : waiting) {
    const bool committed = log.committed_end() > each.offset;
    const bool ours = committed && each.offset + 1 >= log.start().end &&
                      log.terms().term_before(each.offset + 1) == each.term;
    if (ours) {
      std::move(each.done)({});
    } else if (committed || !core_.is_leader() || core_.term() != each.term) {
      std::move(each.done)(fail(ErrorCode::kTimedOut,
                                "the lead went to another node before the change of the voters was "
                                "committed: see millrace quorum describe"));
    } else {
      changes_.push_back(std::move(each));
    }
  }
}

Status QuorumHost::transfer(NodeId to) {
  auto begun = core_.transfer(to, clock_.now());
  handle_output_later();
  return begun;
}

bool QuorumHost::hand_over() {
  const auto* leader = std::get_if<raft::Leader>(&core_.state().role);
  if (leader == nullptr || core_.voters().size() < 2) return false;
  if (leader->transfer) return true;
  const auto next = best_successor();
  return next && transfer(next->id).has_value();
}

/// Requires: this node leads.
std::optional<QuorumHost::Successor> QuorumHost::best_successor() const {
  const auto silence_max = kHeartbeatsMissedMax * core_.state().config.heartbeat_interval;
  const auto rank = [](const Successor& each) {
    return std::tuple(each.responds, each.is_wanted, each.match);
  };
  std::optional<Successor> best;
  for (const auto& [replica, progress] : std::get<raft::Leader>(core_.state().role).progress) {
    const Successor each{clock_.now() - progress.heard < silence_max,
                         !demoted_.contains(replica.id), progress.match, replica.id};
    if (core_.voters().contains(replica) && (!best || rank(each) > rank(*best))) best = each;
  }
  return best;
}

void QuorumHost::confirm_lead(raft::ReadUrgency urgency, Done done) {
  const auto token = ++last_token_;
  const auto asked = core_.read(token, clock_.now(), urgency);
  if (!asked) return std::move(done)(fail(asked.error()));
  reads_.emplace(token, std::move(done));
  handle_output_later();
}

void QuorumHost::answer_reads(const raft::Output& output) {
  for (const auto& read : output.reads) {
    auto done = std::move(reads_.extract(read.token).mapped());
    if (read.end) {
      std::move(done)({});
    } else {
      std::move(done)(fail(ErrorCode::kNotController, "this node does not lead the quorum"));
    }
  }
}

// --- Snapshots ---

void QuorumHost::snapshot_if_due(const controller::ImagePtr& image) {
  if (snapshotting_ || applied_bytes_ < snapshot_bytes(self().id)) return;
  snapshotting_ = true;
  applied_bytes_ = 0;
  const auto& log = core_.state().log;
  const Offset end = image->end_offset();
  const auto term = log.terms().term_before(end);
  disk_.take_snapshot({end, LeaderEpoch(term.value())}, {log.voters().at(end), image});
}

// --- What is told ---

controller::QuorumDescription QuorumHost::describe_quorum() const {
  return describer_.describe();
}

QuorumSample QuorumHost::sample() const {
  QuorumSample sample;
  sample.state = core_.role_name();
  sample.epoch = core_.term().value();
  if (const auto leader = core_.leader()) sample.leader = leader->id;
  sample.vote = core_.state().hard.voted_for.id;
  sample.high_watermark = core_.committed_end().value();
  sample.log_end = core_.state().log.end().value();
  sample.voters = core_.voters().size();
  if (const auto* leader = std::get_if<raft::Leader>(&core_.state().role)) {
    for (const auto& [replica, progress] : leader->progress)
      sample.observers += core_.voters().contains(replica) ? 0 : 1;
  }
  sample.elections = elections_;
  sample.leaderships = meter_.leaderships();
  sample.unplanned_elections = meter_.unplanned_elections();
  sample.appended = meter_.appended();
  sample.commit_latency = meter_.commits().summary(clock_.now());
  sample.election_latency = meter_.elections().summary(clock_.now());
  return sample;
}

}  // namespace millrace::node
