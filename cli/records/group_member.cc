#include "cli/records/group_member.h"

#include <fmt/format.h>

#include <algorithm>
#include <future>
#include <map>
#include <span>
#include <thread>
#include <utility>

namespace millrace::cli {
namespace {

constexpr auto kUnknownTopic = RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART;
/// Short, because the command notices neither an interrupt nor an authentication failure meanwhile.
constexpr std::chrono::seconds kTopicLookupTimeout{2};
constexpr std::chrono::seconds kDestroyTimeout{2};

/// After an authentication error, librdkafka repeats a member's ListOffsets request. It does not
/// repeat OffsetFetch, so the member would wait for the next rebalance.
bool is_retried(const rd_kafka_message_t& error) {
  return error.err == RD_KAFKA_RESP_ERR__AUTHENTICATION ? is_failed_offset_lookup(error)
                                                        : is_transient(error.err);
}

/// librdkafka 2.0.2 can wait for ever when it destroys a member whose topic was deleted (its pull
/// request 4724). The thread that is then left behind keeps `trouble` alive for the callbacks.
void destroy_with_timeout(RdHandle handle, std::shared_ptr<RdTrouble> trouble) {
  std::promise<void> destroyed;
  const auto done = destroyed.get_future();
  std::thread thread([raw = handle.release(), trouble = std::move(trouble),
                      destroyed = std::move(destroyed)]() mutable {
    rd_kafka_destroy_flags(raw, RD_KAFKA_DESTROY_F_NO_CONSUMER_CLOSE);
    destroyed.set_value();
  });
  if (done.wait_for(kDestroyTimeout) == std::future_status::ready) {
    thread.join();
  } else {
    thread.detach();
  }
}

class GroupMember final : public RecordSource {
 public:
  GroupMember(const Globals& globals, MemberOptions options, std::optional<TopicMonitor> monitor)
      : options_(std::move(options)), timeout_(globals.timeout), monitor_(std::move(monitor)) {
    callbacks_->member = this;
  }
  GroupMember(const GroupMember&) = delete;
  GroupMember& operator=(const GroupMember&) = delete;
  ~GroupMember() override {
    if (!handle_) return;
    const bool is_topic_deleted =
        monitor_ && !has_finished_ &&
        monitor_->refresh_by_majority() != TopicMonitor::State::kUnchanged;
    // Leaving the group waits for its coordinator, and would commit to a recreated topic.
    if (!is_topic_deleted && !callbacks_->down_since() && !has_timed_out_)
      rd_kafka_consumer_close(handle_.get());
    if (has_finished_) {
      rd_kafka_destroy_flags(handle_.release(), RD_KAFKA_DESTROY_F_NO_CONSUMER_CLOSE);
    } else {
      destroy_with_timeout(std::move(handle_), callbacks_);
    }
  }

  Answer<void> join(const Globals& globals) {
    auto configuration = rd_reader_configuration(globals, *callbacks_, options_.quick_end);
    if (!configuration) return problem(std::move(configuration).error());
    auto* const raw = configuration->get();
    CLI_TRY(rd_set(raw, "group.id", options_.group));
    CLI_TRY(rd_set(raw, "auto.offset.reset", options_.begins_at_end ? "latest" : "earliest"));
    CLI_TRY(rd_set(raw, "enable.auto.offset.store", "false"));
    // librdkafka waits this long for a lost coordinator before it ends; its default is 45 s.
    if (std::ranges::none_of(globals.properties,
                             [](const auto& each) { return each.first == "session.timeout.ms"; }))
      CLI_TRY(rd_set(raw, "session.timeout.ms", "10000"));
    rd_kafka_conf_set_rebalance_cb(raw, &on_rebalance);
    auto handle = rd_open(RD_KAFKA_CONSUMER, std::move(*configuration));
    if (!handle) return problem(std::move(handle).error());
    handle_ = std::move(*handle);
    rd_kafka_poll_set_consumer(handle_.get());
    const auto topics = rd_empty_partition_list();
    rd_kafka_topic_partition_list_add(topics.get(), options_.topic.c_str(), RD_KAFKA_PARTITION_UA);
    return check(rd_kafka_subscribe(handle_.get(), topics.get()), "read");
  }

  Answer<Event> next(Record& record, int wait_ms) override {
    const RdMessage message(rd_kafka_consumer_poll(handle_.get(), wait_ms),
                            rd_kafka_message_destroy);
    if (monitor_)
      CLI_TRY(check_topic(monitor_->on_poll(message && message->err == RD_KAFKA_RESP_ERR_NO_ERROR,
                                            !message && wait_ms > 0)));
    if (message == nullptr || is_retried(*message)) {
      CLI_TRY(check_reachable(*callbacks_, options_.topic, timeout_));
      if (must_verify_topic_ && !has_assignment_) CLI_TRY(verify_topic());
      if (options_.quick_end && wait_ms > 0) note_commits_behind_stable_end();
    } else if (message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) {
      Position& position = assigned_[message->partition];
      if (!position.is_at_limit) position = {message->offset, true};
    } else if (message->err == kUnknownTopic && !has_assignment_) {
      must_verify_topic_ = true;
    } else {
      CLI_TRY(check(message->err, "read"));
      fill_record(options_.topic, *message, record);
      if (try_advance(record)) return Event::kRecord;
    }
    const bool are_all_at_end = std::all_of(assigned_.begin(), assigned_.end(),
                                            [](const auto& each) { return each.second.is_at_end; });
    return has_assignment_ && are_all_at_end ? Event::kAllAtEnd : Event::kNothing;
  }

  [[nodiscard]] bool is_at_limit() const override {
    return !assigned_.empty() &&
           std::ranges::all_of(assigned_, [](const auto& each) { return each.second.is_at_limit; });
  }

  Answer<void> recheck_ends() override {
    for (auto& [partition, position] : assigned_) {
      if (position.is_at_limit) continue;
      CLI_LET(has_more, rd_has_unfetched(handle_.get(), options_.topic, partition, timeout_));
      if (has_more) position.is_at_end = false;
    }
    return {};
  }

  void on_ends_reached() override {
    for (const auto& [partition, position] : assigned_) {
      if (!position.is_at_limit)
        warn(rd_open_transaction_warning(handle_.get(), options_.topic, partition, position.next,
                                         timeout_));
    }
  }

  void on_written() override {
    const auto offsets = rd_empty_partition_list();
    for (const auto& [partition, position] : assigned_) {
      if (position.next < 0) continue;
      rd_kafka_topic_partition_list_add(offsets.get(), options_.topic.c_str(), partition)->offset =
          position.next;
    }
    rd_kafka_offsets_store(handle_.get(), offsets.get());
  }

  Answer<void> finish() override {
    if (monitor_) CLI_TRY(check_topic(monitor_->refresh_by_majority()));
    const std::unique_ptr<rd_kafka_queue_t, decltype(&rd_kafka_queue_destroy)> queue(
        rd_kafka_queue_new(handle_.get()), rd_kafka_queue_destroy);
    constexpr const char* kAttempt = "commit the offsets of";
    CLI_TRY(check(rd_kafka_commit_queue(handle_.get(), nullptr, queue.get(), nullptr, nullptr),
                  kAttempt));
    const std::unique_ptr<rd_kafka_event_t, decltype(&rd_kafka_event_destroy)> result(
        rd_kafka_queue_poll(queue.get(), static_cast<int>(timeout_.count())),
        rd_kafka_event_destroy);
    has_timed_out_ = result == nullptr;
    const auto error = result ? rd_kafka_event_error(result.get()) : RD_KAFKA_RESP_ERR__TIMED_OUT;
    // NO_OFFSET means that nothing new was read.
    if (error != RD_KAFKA_RESP_ERR__NO_OFFSET) CLI_TRY(check(error, kAttempt));
    has_finished_ = true;
    return {};
  }

 private:
  /// librdkafka gives one pointer to all callbacks. Only polling and closing call on_rebalance().
  struct CallbackState : RdTrouble {
    GroupMember* member = nullptr;
  };

  struct Position {
    std::int64_t next = RD_KAFKA_OFFSET_INVALID;
    bool is_at_end = false;
    bool is_commit_checked = false;
    bool is_at_limit = false;
  };

  /// librdkafka also reports an unknown topic if it cannot get the metadata before a join. A lookup
  /// that fails for another reason is repeated after the next poll.
  Answer<void> verify_topic() {
    auto partitions = rd_partitions(handle_.get(), options_.topic, kTopicLookupTimeout);
    must_verify_topic_ = !partitions;
    if (partitions || partitions.error().code != rd_kafka_err2name(kUnknownTopic)) return {};
    return check(kUnknownTopic, "read");
  }

  /// Returns false for a record at or after the limit, which must not be committed.
  bool try_advance(const Record& record) {
    Position& position = assigned_[record.partition.value()];
    if (position.is_at_limit) return false;
    if (!options_.limit.is_reached_by(record)) {
      position = {record.offset.value() + 1, false};
      return true;
    }
    position = {.next = record.offset.value(), .is_at_end = true, .is_at_limit = true};
    if (options_.limit.time) {
      warn(
          fmt::format("the group has stopped at offset {} of {}/{}, the first record beyond "
                      "--until; later ones may have earlier times",
                      record.offset.value(), options_.topic, record.partition.value()));
    }
    has_paused_ = true;
    rd_pause(handle_.get(), options_.topic, record.partition.value());
    return false;
  }

  /// librdkafka reports no end of a partition if the group's offset is past the start of an open
  /// transaction. Checked once for each partition that is silent after its first fetch.
  void note_commits_behind_stable_end() {
    const int timeout_ms = static_cast<int>(timeout_.count());
    for (auto& [partition, position] : assigned_) {
      if (position.next >= 0 || position.is_commit_checked ||
          rd_fetched_high_watermark(handle_.get(), options_.topic, partition) < 0)
        continue;
      position.is_commit_checked = true;
      const auto committed = rd_empty_partition_list();
      const auto* const asked =
          rd_kafka_topic_partition_list_add(committed.get(), options_.topic.c_str(), partition);
      const auto stable_end =
          rd_list_offset(handle_.get(), options_.topic, partition, RD_KAFKA_OFFSET_END, timeout_);
      position.is_at_end =
          rd_kafka_committed(handle_.get(), committed.get(), timeout_ms) ==
              RD_KAFKA_RESP_ERR_NO_ERROR &&
          stable_end && asked->offset > *stable_end &&
          asked->offset <= rd_fetched_high_watermark(handle_.get(), options_.topic, partition);
    }
  }

  static void on_rebalance(rd_kafka_t* handle, rd_kafka_resp_err_t event,
                           rd_kafka_topic_partition_list_t* partitions, void* trouble) {
    auto& self = *static_cast<CallbackState*>(static_cast<RdTrouble*>(trouble))->member;
    const bool is_assigned = event == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS;
    self.has_assignment_ = is_assigned;
    for (const auto& each : std::span(partitions->elems, partitions->cnt)) {
      self.assigned_.erase(each.partition);
      if (is_assigned) self.assigned_.emplace(each.partition, Position());
    }
    // A pause would outlive the assignment, and the partition would then never report its end.
    if (!is_assigned && self.has_paused_) rd_kafka_resume_partitions(handle, partitions);
    const char* const protocol = rd_kafka_rebalance_protocol(handle);
    if (protocol == nullptr || std::string_view(protocol) != "COOPERATIVE") {
      rd_kafka_assign(handle, is_assigned ? partitions : nullptr);
    } else {
      rd_kafka_error_destroy(is_assigned ? rd_kafka_incremental_assign(handle, partitions)
                                         : rd_kafka_incremental_unassign(handle, partitions));
    }
  }

  [[nodiscard]] Answer<void> check_topic(TopicMonitor::State state) const {
    if (state == TopicMonitor::State::kUnchanged) return {};
    // librdkafka's periodic commit can come between a recreation and the next lookup.
    return problem(
        {ExitCode::kFailed, "UNKNOWN_TOPIC_OR_PARTITION", options_.topic,
         fmt::format("cannot read {} as group {}: the topic was deleted{}", options_.topic,
                     options_.group,
                     state == TopicMonitor::State::kRecreated ? " and recreated" : ""),
         fmt::format(
             "the group may keep its old offsets and skip records of a new topic with this name; "
             "when this member's session has expired (10 s by default), run millrace group seek {} "
             "{} --to start",
             options_.group, options_.topic)});
  }

  [[nodiscard]] Answer<void> check(rd_kafka_resp_err_t error, std::string_view attempt) const {
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) return {};
    const std::string attempted =
        fmt::format("cannot {} {} as group {}", attempt, options_.topic, options_.group);
    Problem refusal = rd_problem(error, options_.topic, attempted);
    if (error == RD_KAFKA_RESP_ERR_GROUP_ID_NOT_FOUND) {  // a join would create a missing group
      refusal.message = attempted + ": it is not a consumer group";
      refusal.hint = "read a share group with --share-group; millrace group list shows the type";
    }
    return problem(std::move(refusal));
  }

  const MemberOptions options_;
  const std::chrono::milliseconds timeout_;
  std::optional<TopicMonitor> monitor_;
  std::map<std::int32_t, Position> assigned_;
  bool has_assignment_ = false;  // false during a rebalance; an assignment can be empty
  bool must_verify_topic_ = false;
  bool has_finished_ = false;
  bool has_paused_ = false;
  bool has_timed_out_ = false;
  const std::shared_ptr<CallbackState> callbacks_ = std::make_shared<CallbackState>();
  RdHandle handle_{nullptr, rd_kafka_destroy};
};

}  // namespace

Answer<std::unique_ptr<RecordSource>> join_group(const Globals& globals, MemberOptions options,
                                                 std::optional<TopicMonitor> monitor) {
  auto member = std::make_unique<GroupMember>(globals, std::move(options), std::move(monitor));
  CLI_TRY(member->join(globals));
  return std::unique_ptr<RecordSource>(std::move(member));
}

}  // namespace millrace::cli
