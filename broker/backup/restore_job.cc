#include "broker/backup/restore_job.h"

#include <fmt/format.h>

#include "broker/backup/backup_round.h"
#include "broker/backup/restore_access.h"
#include "broker/backup/restore_commands.h"
#include "broker/coordination/coordinator_topics.h"
#include "broker/handler_support/internal_topics.h"

namespace millrace::broker {

using kafka::BackupAction;

void RestoreJob::start() {
  list_backups(io_, request_.store, [this](const std::vector<ListedBackup>& backups) {
    for (const ListedBackup& each : backups) {
      // Such a backup has the newest offsets, but the newest records only of the deleted topics.
      const bool is_unsuitable = each.name.kind == storage::BackupKind::kDeletion &&
                                 action_ != BackupAction::kRestoreTopic &&
                                 each.name.time.value() != request_.time_ms;
      if (!is_unsuitable && (request_.time_ms < 0 || each.name.time.value() <= request_.time_ms))
        candidates_.push_back(each);
    }
    try_next_backup();
  });
}

void RestoreJob::try_next_backup() {
  if (candidates_.empty()) return io_.finish(fail(ErrorCode::kNotFound, why_no_backup()));
  const ListedBackup next = candidates_.back();
  io_.load_backup({next.name.to_string(), next.bytes}, [this, next](const BackupImage& backup) {
    if (action_ == BackupAction::kRestoreTopic && !has_wanted_topic(*backup.image)) {
      candidates_.pop_back();
      std::erase_if(candidates_, [&](const auto& each) {
        return each.topics_checksum && each.topics_checksum == next.topics_checksum;
      });
      return try_next_backup();
    }
    if (const Status accepted = accept(backup); !accepted) return io_.finish(accepted);
    const bool claims = action_ != BackupAction::kVerify && !request_.store.empty() &&
                        !request_.is_drill && !request_.validate_only;
    claims ? check_not_adopted() : check_objects();
  });
}

/// The checks that need no further object. A verification makes those that concern the backup.
Status RestoreJob::accept(const BackupImage& backup) {
  backup_ = backup;
  ASSIGN_OR_RETURN(backup_.image, backup.image_to_restore());
  response_.backups = {describe_backup(backup.name, backup.deleted_topic_names())};
  response_.gaps = backup.gaps;
  if (backup.image->version_level() > context_.image().version_level())
    return fail(ErrorCode::kUnsupportedVersion,
                fmt::format("the backup has millrace.version {}, and this cluster {}; run: "
                            "millrace feature raise millrace.version",
                            backup.image->version_level(), context_.image().version_level()));
  RETURN_IF_ERROR(choose_topics());
  if (action_ == BackupAction::kVerify) return {};
  if (!request_.store.empty()) RETURN_IF_ERROR(check_other_store());
  return authorize();
}

/// Returns null unless the restore deletes an existing topic for this one.
const controller::Topic* RestoreJob::replaced_topic(const controller::Topic& source) const {
  if (!request_.replaces || action_ == BackupAction::kVerify ||
      kept_restore(source.name) != nullptr)
    return nullptr;
  return context_.image().topic(request_.new_name.empty() ? source.name : request_.new_name);
}

Status RestoreJob::authorize() const {
  std::vector<RestoredName> names;
  names.reserve(topics_.size());
  for (std::size_t i = 0; i < topics_.size(); ++i)
    names.push_back(
        {topics_[i]->name, response_.topics[i].name, replaced_topic(*topics_[i]) != nullptr});
  const char* const action =
      action_ == BackupAction::kRestoreTopic ? "topic restore" : "backup restore";
  return authorize_restore(context_.shard, call_, names, request_.validate_only ? "" : action);
}

/// Without a time, the operator means a deleted topic, and not one that a client has created again.
bool RestoreJob::has_wanted_topic(const controller::MetadataImage& image) const {
  const controller::Topic* const topic = image.topic(request_.topics.front());
  return topic != nullptr &&
         (request_.time_ms >= 0 || context_.image().topic(topic->id) == nullptr);
}

std::string RestoreJob::why_no_backup() const {
  const char* const time = request_.time_ms >= 0 ? " up to that time" : "";
  if (!request_.store.empty() && action_ != BackupAction::kRestoreTopic)
    return fmt::format(
        "the bucket has no backup of store {}{}; check millrace.s3.url, and run millrace backup "
        "list --stores",
        request_.store, time);
  if (action_ != BackupAction::kRestoreTopic)
    return fmt::format(
        "this cluster has no backup{}; run millrace backup list, or millrace backup now", time);
  const std::string& name = request_.topics.front();
  if (const auto store = Uuid::parse(request_.store);
      store && *store != context_.store() &&
      !context_.backup_status().other_stores.contains(*store))
    return "--store takes only the earlier stores that millrace backup status lists";
  if (request_.store.empty() && request_.time_ms < 0 && context_.image().topic(name) != nullptr)
    return fmt::format(
        "no backup has a deleted topic '{}'; for an earlier state of the existing one, use --at "
        "with a time from millrace backup list",
        name);
  return fmt::format(
      "no backup{} has a topic '{}'; check the name, and the times in millrace backup list{}", time,
      name,
      request_.store.empty() && !context_.backup_status().other_stores.empty()
          ? "; --store searches an earlier store"
          : "");
}

/// The earlier restore from the same store whose topic a repeated cluster restore keeps, or null.
const controller::Restore* RestoreJob::kept_restore(const std::string& topic) const {
  const controller::Topic* const own = context_.image().topic(topic);
  if (action_ != BackupAction::kRestoreCluster || own == nullptr) return nullptr;
  const controller::Restore* const restore = context_.image().backups().restore_of(own->id);
  // With --replace, the operator may want another backup.
  const std::string prefix =
      request_.replaces && request_.time_ms >= 0 ? backup_.name.to_string() : request_.store;
  return restore != nullptr && restore->backup.starts_with(prefix) ? restore : nullptr;
}

Status RestoreJob::choose_topics() {
  const std::set<std::string> names(request_.topics.begin(), request_.topics.end());
  for (const std::string& name : names) {
    if (backup_.image->topic(name) == nullptr)
      return fail(ErrorCode::kNotFound, fmt::format("the backup has no topic '{}'", name));
  }
  for (const controller::Topic* topic : user_topics(*backup_.image)) {
    if (!names.empty() && !names.contains(topic->name)) continue;
    topics_.push_back(topic);
    response_.topics.push_back(describe_backup_topic(*backup_.image, *topic));
    if (!request_.new_name.empty()) response_.topics.back().name = request_.new_name;
    const bool undoes_deletion =
        action_ == BackupAction::kRestoreTopic && request_.time_ms < 0 && request_.store.empty();
    if ((undoes_deletion || backup_.name.kind == storage::BackupKind::kDeletion) &&
        topic->is_backed_up() &&
        std::ranges::count(backup_.deleted_topics, topic->id.to_string()) == 0 &&
        response_.gaps.size() < kNamedProblemsMax)
      response_.gaps.push_back(
          topic->name +
          ": this backup was not made for its deletion, and may lack its last minutes");
  }
  return {};
}

Status RestoreJob::check_other_store() const {
  const auto& known = context_.backup_status().other_stores;
  const Uuid& store = backup_.name.store;
  if (store == context_.store())
    return fail(ErrorCode::kInvalidRequest,
                "that store belongs to this cluster; use millrace topic restore without --store, "
                "or a new cluster");
  if (known.contains(store) && known.at(store) != kNoOffset)
    return fail(ErrorCode::kInvalidRequest,
                "this cluster has adopted that store, and deletes its backups; until then, another "
                "cluster can read them with --drill");
  if (action_ == BackupAction::kRestoreTopic)
    return known.contains(store)
               ? Status()
               : fail(ErrorCode::kInvalidRequest,
                      "--store takes only the earlier stores that millrace backup status lists");
  if (!backup_.image->acls()->empty() && !request_.is_drill &&
      context_.shard.config.authorizer == nullptr)
    return fail(ErrorCode::kInvalidConfig,
                "the backup has ACLs, which this cluster would not enforce; set "
                "authorizer.class.name as in the old cluster");
  for (const controller::Topic* topic : user_topics(context_.image())) {
    if (backup_.image->topic(topic->name) == nullptr && !known.contains(backup_.name.store))
      return fail(ErrorCode::kInvalidRequest,
                  fmt::format("this cluster is not new: it has topic '{}', which the backup lacks; "
                              "use a new cluster, or delete that topic",
                              topic->name));
  }
  return {};
}

void RestoreJob::check_not_adopted() {
  io_.list_all(storage::adoption_name(backup_.name.store), [this](const JobIo::Listing& found) {
    if (found.empty()) return claim_store();
    io_.finish(fail(
        ErrorCode::kInvalidRequest,
        fmt::format("another cluster has adopted that store, and deletes objects there; restore "
                    "that cluster's store, or delete the object {} if that cluster is gone",
                    found.front().name)));
  });
}

/// If the backup still exists after the claim, no sweep deletes its objects.
void RestoreJob::claim_store() {
  io_.send({storage::ObjectOperation::kPut, storage::claim_name(backup_.name.store)},
           [this](const auto& /*response*/) {
             io_.send({.name = backup_.name.to_string(), .position = 0, .bytes = 1},
                      [this](const auto& /*response*/) { check_objects(); });
           });
}

void RestoreJob::check_objects() {
  check_ = std::make_unique<BackupCheck>(io_, backup_.image, topics_);
  check_->run(!request_.skips_offsets, request_.reads_records, [this] { on_checked(); });
}

void RestoreJob::on_checked() {
  for (std::size_t i = 0; i < topics_.size(); ++i) {
    const BackupCheck::TopicResult& result = check_->result_of(topics_[i]->id);
    response_.topics[i].bytes = static_cast<std::int64_t>(result.bytes);
    if (const controller::Restore* const kept = kept_restore(topics_[i]->name)) {
      if (kept->backup != backup_.name.to_string())
        response_.topics[i].problem =
            "it was already restored from another backup; to replace it, use --at and --replace";
      continue;
    }
    if (!request_.accepts_missing) {
      response_.topics[i].problem = result.problem;
    } else if (!result.problem.empty() && response_.gaps.size() < kNamedProblemsMax) {
      response_.gaps.push_back(
          fmt::format("{}: {}; its partition may stay offline, see docs/operations/backup.md",
                      topics_[i]->name, result.problem));
    }
    if (is_repeated_restore(response_.topics[i].name))
      response_.topics[i].problem =
          std::string(
              "the existing topic was restored recently; to restore it again, choose the backup "
              "with --at") +
          (request_.replaces ? "" : ", and use --as or --replace");
    if (response_.topics[i].problem.empty()) restored_topics_.push_back(topics_[i]);
  }
  response_.problems = check_->offset_problems();
  if (action_ == BackupAction::kVerify) return io_.finish();
  if (!response_.problems.empty())
    return io_.finish(fail(ErrorCode::kCorrupt,
                           "the offsets of some groups cannot be read; choose another backup with "
                           "--at, or use --no-offsets: " +
                               response_.problems.front()));
  back_up_replaced_topics();
}

/// With --replace, the newest deleted topic of that name is now the one that the first restore has
/// replaced.
bool RestoreJob::is_repeated_restore(const std::string& topic) const {
  const controller::Topic* const own = context_.image().topic(topic);
  return action_ == BackupAction::kRestoreTopic && request_.time_ms < 0 && own != nullptr &&
         context_.image().backups().restore_of(own->id) != nullptr;
}

/// Leaves out the topics whose restore would lose the records of an existing one. A client may
/// create that at any time, so the check is repeated after the backup.
void RestoreJob::check_replaced_topics(bool are_backed_up) {
  std::erase_if(restored_topics_, [&](const controller::Topic* topic) {
    const controller::Topic* const own = replaced_topic(*topic);
    if (own == nullptr || request_.accepts_loss ||
        (are_backed_up ? backed_up_.contains(own->id) : own->is_backed_up()))
      return false;
    const auto row = std::ranges::find(topics_, topic) - topics_.begin();
    response_.topics[static_cast<std::size_t>(row)].problem = fmt::format(
        "the existing topic has no backup, so --replace would delete its records for good; run "
        "millrace backup enable {} "
        "first, choose another name with topic restore --as, or add --accept-loss",
        own->name);
    return true;
  });
}

void RestoreJob::back_up_replaced_topics() {
  check_replaced_topics(/*are_backed_up=*/false);
  for (const controller::Topic* topic : restored_topics_) {
    const controller::Topic* const own = replaced_topic(*topic);
    if (own != nullptr && own->is_backed_up()) backed_up_.insert(own->id);
  }
  if (backed_up_.empty() || request_.validate_only) return restore_settings();
  last_backup_ = std::make_unique<BackupRound>(
      context_,
      BackupRound::Options{kDeletionStallMax, false, {backed_up_.begin(), backed_up_.end()}});
  last_backup_->start();
}

void RestoreJob::on_last_backup(BackupJob& backup) {
  Status outcome = backup.outcome().value_or(Status());
  if (const auto gaps = backup.take_response().gaps; outcome && !gaps.empty())
    outcome = fail(ErrorCode::kInvalidRequest, gaps.front());
  if (outcome || request_.accepts_loss) return restore_settings();
  io_.finish(fail(
      outcome.error().code,
      fmt::format("the topic to replace cannot be backed up: {}; try again, or add --accept-loss",
                  outcome.error().message)));
}

void RestoreJob::on_lag(const LagResponse& response) {
  if (last_backup_) last_backup_->on_lag(response);
}

controller::RestoreTopics RestoreJob::restore_command() const {
  controller::RestoreTopics command{
      .backup = backup_.name.to_string(),
      .excerpt = {controller::ProducerIdsRecord{backup_.image->next_producer_id()}},
      .time = context_.shard.now.wall,
      .new_name = request_.new_name,
      .replaces = request_.replaces,
      .is_drill = request_.is_drill,
      .validate_only = request_.validate_only};
  if (!request_.skips_offsets) command.offset_lists = offset_lists_of(*backup_.image);
  if (request_.store.empty()) return command;
  command.stores = {backup_.name.store};
  for (const auto& [store, adopted_at] : backup_.image->backups().status().other_stores)
    command.stores.push_back(store);
  if (action_ != BackupAction::kRestoreCluster) return command;
  for (const auto& [name, mirror] : *backup_.image->mirrors())
    command.excerpt.emplace_back(controller::MirrorRecord{name, mirror});
  return command;
}

/// The ACLs come before the topics that they protect.
void RestoreJob::restore_settings() {
  if (action_ == BackupAction::kRestoreCluster && !request_.validate_only)
    std::ranges::move(commands_for_settings(*backup_.image, context_.image()),
                      std::back_inserter(commands_));
  submit_commands([this] { restore_topics(); });
}

void RestoreJob::restore_topics() {
  check_replaced_topics(/*are_backed_up=*/true);
  const MetadataView& metadata = context_.shard.metadata;
  const controller::RestoreTopics common = restore_command();
  const auto needs = [&](std::string_view name) {
    return !request_.validate_only && !common.offset_lists.empty() &&
           backup_.image->topic(name) != nullptr && context_.image().topic(name) == nullptr;
  };
  if (needs(kOffsetsTopic)) commands_.push_back({offsets_topic(metadata)});
  if (needs(kShareStateTopic)) commands_.push_back({share_state_topic(metadata)});
  std::ranges::move(commands_for_topics(backup_, metadata.settings(), restored_topics_, common),
                    std::back_inserter(commands_));
  submit_commands([this] { awaits_topics_ = true; });
}

void RestoreJob::submit_commands(const JobIo::Done& done) {
  if (commands_.empty()) return done();
  io_.submit(commands_.front(), [this, done](const controller::CommandResult& result) {
    for (const controller::ItemResult& item : result.items) on_item(commands_.front(), item);
    commands_.pop_front();
    submit_commands(done);
  });
}

void RestoreJob::on_item(const controller::Command& command, const controller::ItemResult& item) {
  if (!item.error) return;
  const bool exists = item.error->code == ErrorCode::kTopicAlreadyExists;
  if (std::holds_alternative<controller::RestoreTopics>(command.body)) {
    const char* const advice = action_ == BackupAction::kRestoreTopic
                                   ? "; use --as for another name, or --replace to delete it"
                                   : "; use --replace to delete it";
    std::string problem = item.error->message + (exists ? advice : "");
    if (item.error->code == ErrorCode::kInvalidReplicationFactor)
      problem = problem.substr(0, problem.find(';')) +
                "; start more nodes (only backup restore --drill needs fewer)";
    for (auto& row : response_.topics) {
      if (row.name == item.name) row.problem = problem;
    }
  } else if (std::holds_alternative<controller::CreateTopics>(command.body) ||
             std::holds_alternative<controller::CreateAcls>(command.body)) {
    if (!exists) io_.finish(fail(*item.error));
  } else if (response_.problems.size() < kNamedProblemsMax) {
    response_.problems.push_back(item.name.empty() ? item.error->message
                                                   : item.name + ": " + item.error->message);
  }
}

void RestoreJob::on_tick() {
  if (last_backup_ && !last_backup_->outcome()) return last_backup_->on_tick();
  if (last_backup_) return on_last_backup(*std::exchange(last_backup_, nullptr));
  const auto is_restoring = [&](const auto& row) {
    const controller::Topic* const topic = context_.image().topic(row.name);
    return topic != nullptr && row.problem.empty() &&
           context_.image().backups().is_restoring(topic->id);
  };
  if (awaits_topics_ &&
      (request_.validate_only || std::ranges::none_of(response_.topics, is_restoring)))
    io_.finish();
}

std::string RestoreJob::describe_wait() const {
  if (awaits_topics_)
    return "the topics are restored, and open by themselves when all group coordinators have "
           "imported their offsets; check millrace cluster health";
  if (last_backup_) return "the topics to replace are not backed up yet";
  return commands_.empty() ? "the objects of the backup are not all checked yet"
                           : "the controller has not responded";
}

}  // namespace millrace::broker
