#include "broker/backup/sweep.h"

#include <fmt/format.h>

#include "broker/planted.h"

namespace millrace::broker {

void Sweep::start() {
  const Offset kept_from = catalog().status().kept_from;
  stores_ = {image_->tier_store()};
  for (const auto& [store, adopted_at] : catalog().status().other_stores) {
    // An earlier backup may not know the topics that were restored from that store.
    if (adopted_at != kNoOffset && (adopted_at < kept_from || planted(Bug::kAdoptedTooEarly)))
      stores_.push_back(store);
  }
  for (const auto& [number, backup] : catalog().all()) {
    if (backup.is_stored() && backup.image_end <= kept_from) roots_.push_back(backup);
  }
  io_.list_all(storage::backups_prefix(image_->tier_store()), [this](const auto& backups) {
    if (is_alone_in_store(backups)) delete_expired_backups(backups);
  });
}

/// Otherwise the cluster leaves the store, and the sweep ends.
bool Sweep::is_alone_in_store(const JobIo::Listing& backups) {
  const Uuid& store = image_->tier_store();
  for (const storage::ListedObject& object : backups) {
    const auto name = storage::BackupName::parse(object.name);
    const bool is_claim = object.name == storage::claim_name(store) && !planted(Bug::kClaimIgnored);
    if (!is_claim && !(name && context_.image().backups().is_foreign(name->number, name->ticket)))
      continue;
    controller::AlterBackups leave{controller::AlterBackups::Action::kLeaveStore, store};
    if (name) leave.backup = {name->number, name->ticket};
    io_.submit({leave}, [this, object](const auto& /*result*/) {
      context_.io.report(
          "another cluster uses this cluster's store, or commits were lost; this cluster takes a "
          "new store, and deletes nothing in the old one until millrace tier adopt",
          {ErrorCode::kLocked, "the metadata does not know " + object.name});
      io_.finish();
    });
    return false;
  }
  return true;
}

/// A cluster whose claim the second listing misses cannot have read an expired backup.
void Sweep::delete_expired_backups(const JobIo::Listing& backups) {
  std::vector<std::string> expired;
  for (const storage::ListedObject& object : backups) {
    const auto name = storage::BackupName::parse(object.name);
    if (name && name->image_end < catalog().status().kept_from &&
        !catalog().all().contains(name->number))
      expired.push_back(object.name);
  }
  delete_objects(std::move(expired), [this] {
    io_.list_all(storage::backups_prefix(image_->tier_store()), [this](const auto& rest) {
      if (is_alone_in_store(rest)) load_next_root();
    });
  });
}

void Sweep::load_next_root() {
  if (roots_.empty()) return find_needed_objects();
  const controller::Backup root = std::move(roots_.back());
  roots_.pop_back();
  io_.load_backup({root.name, root.bytes}, [this](const BackupImage& backup) {
    if (backup.name.image_end == catalog().status().kept_from)
      floor_ = backup.image->backups().status().floor;
    if (!planted(Bug::kSweepByCurrent)) add_root(*backup.image);
    load_next_root();
  });
}

void Sweep::add_root(const controller::MetadataImage& image) {
  for (const auto& [id, tier] : image.tiers()) walk_.add(id.topic_id, tier);
  for (const auto& [partition, list] : image.backups().offset_lists()) keep(list.name);
  for (const auto& [number, restore] : image.backups().restores()) {
    for (const controller::OffsetList& list : restore.offset_lists) keep(list.name);
  }
}

void Sweep::keep(const std::string& name) {
  if (std::ranges::any_of(stores_,
                          [&](const Uuid& store) { return name.starts_with(store.to_string()); }))
    add_object(io_, *needed_, name);
}

/// The rules above already protect the current tiers. They are read too, so that no mistake can
/// delete live records.
void Sweep::find_needed_objects() {
  add_root(*image_);
  for (const auto& [number, backup] : catalog().all()) keep(backup.name);
  walk_.run({.on_object = [this](const TopicId& /*topic*/, const auto& entry) { keep(entry.name); },
             .on_error =
                 [this](const TopicId& /*topic*/, const Error& error) {
                   if (!planted(Bug::kSweepAfterFailedRead)) io_.finish(fail(error));
                 },
             .done = [this] { sort_objects(io_, needed_, [this] { sweep_next_store(); }); },
             .skips_repeats = true});
}

/// Objects with unknown names stay.
bool Sweep::is_garbage(const std::string& name) {
  if (needed_->mark_listed(name)) return false;
  const auto object = storage::parse_object_name(name);
  if (stores_.back() != image_->tier_store()) return object || storage::BackupName::parse(name);
  if (planted(Bug::kDeletedTopicUnswept) &&
      std::ranges::none_of(image_->topics(), [&](const auto* topic) {
        return name.find(topic->id.to_string()) != std::string::npos;
      }))
    return false;
  return object && (object->round < floor_ || planted(Bug::kFloorNotKept));
}

void Sweep::sweep_next_store() {
  if (stores_.empty() && needed_->missing_count() > 0) {
    context_.io.count_corrupt_response();
    return io_.finish(fail(
        ErrorCode::kNotFound,
        fmt::format("the bucket lacks {} objects of topics or backups; run millrace backup verify",
                    needed_->missing_count())));
  }
  if (stores_.empty()) {
    return io_.submit(
        {controller::AlterBackups{
            controller::AlterBackups::Action::kFinishSweep, {}, context_.shard.now.wall}},
        [this](const auto& /*result*/) { io_.finish(); });
  }
  const auto on_page = [this](const JobIo::Listing& page, const JobIo::Done& next) {
    std::vector<std::string> garbage;
    for (const storage::ListedObject& object : page) {
      if (is_garbage(object.name)) garbage.push_back(object.name);
    }
    delete_objects(std::move(garbage), next);
  };
  io_.list(stores_.back().to_string() + "/", on_page, [this] {
    stores_.pop_back();
    sweep_next_store();
  });
}

void Sweep::delete_objects(std::vector<std::string> names, const JobIo::Done& done) {
  const std::size_t count = names.size();
  auto step = [this, names = std::move(names)](std::size_t i, const JobIo::Done& next) {
    io_.send({storage::ObjectOperation::kDelete, names[i]},
             [next](const auto& /*response*/) { next(); });
  };
  io_.for_each(count, std::move(step), done);
}

}  // namespace millrace::broker
