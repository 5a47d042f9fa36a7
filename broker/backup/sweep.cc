#include "broker/backup/sweep.h"

#include <fmt/format.h>

#include "broker/planted.h"

namespace millrace::broker {

Sweep::Sweep(TierContext& context)
    : BackupJob(context),
      needed_(io_, {[this](const std::string& name) { return is_swept(name); },
                    [this](const TopicId& /*topic*/, const Error& error) {
                      if (planted(Bug::kSweepAfterFailedRead)) return;
                      io_.finish(error.code == ErrorCode::kNotFound && has_later_sweep()
                                     ? Status()
                                     : fail(error));
                    },
                    /*skips_repeats=*/true}) {}

/// It may have deleted objects that this sweep's older image needs.
bool Sweep::has_later_sweep() const {
  return context_.backup_status().round / context_.sweep_rounds >
         catalog().status().round / context_.sweep_rounds;
}

void Sweep::start() {
  const Offset kept_from = catalog().status().kept_from;
  stores_ = {image_->tier_store().to_string() + "/"};
  for (const auto& [store, adopted_at] : catalog().status().other_stores) {
    // An earlier backup may not know the topics that were restored from that store.
    if (adopted_at != kNoOffset && (adopted_at < kept_from || planted(Bug::kAdoptedTooEarly)))
      stores_.insert(store.to_string() + "/");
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
  for (const auto& [id, tier] : image.tiers()) {
    needed_.add_tier(id, tier);
    if (tier.tail) needed_.add_tier(id, tier.with_tail());
  }
  for (const auto& [partition, list] : image.backups().offset_lists())
    needed_.add_common(list.name);
  for (const auto& [number, restore] : image.backups().restores()) {
    for (const controller::OffsetList& list : restore.offset_lists) needed_.add_common(list.name);
  }
}

bool Sweep::is_swept(const std::string& name) const {
  return std::ranges::any_of(stores_, [&](const auto& store) { return name.starts_with(store); });
}

/// The rules above already protect the current tiers. They are read too, so that no mistake can
/// delete live records.
void Sweep::find_needed_objects() {
  add_root(*image_);
  for (const auto& [number, backup] : catalog().all()) needed_.add_common(backup.name);
  listed_store_ = stores_.begin();
  needed_.survey(/*reads_records=*/false, [](const TopicId& /*topic*/, const auto& /*entry*/) {},
                 [this] {
                   needed_.has_next_range()
                       ? needed_.load_next_range([this] { sweep_next_store(); })
                       : sweep_next_store();
                 });
}

/// Objects with unknown names stay, and so do those that a server lists out of order.
bool Sweep::is_garbage(const storage::ListedObject& object) {
  const std::string& name = object.name;
  if (needed_.on_listed(object) || needed_.is_in_earlier_range(name)) return false;
  const auto parsed = storage::parse_object_name(name);
  if (!name.starts_with(image_->tier_store().to_string()))
    return parsed || storage::BackupName::parse(name);
  if (planted(Bug::kDeletedTopicUnswept) &&
      std::ranges::none_of(image_->topics(), [&](const auto* topic) {
        return name.find(topic->id.to_string()) != std::string::npos;
      }))
    return false;
  return parsed && (parsed->round < floor_ || planted(Bug::kFloorNotKept));
}

void Sweep::sweep_next_store() {
  if (listed_store_ == stores_.end()) return finish();
  io_.list(
      *listed_store_++,
      [this](const JobIo::Listing& page, const JobIo::Done& next) { sweep_page(page, next); },
      [this] { sweep_next_store(); });
}

void Sweep::sweep_page(JobIo::Listing page, const JobIo::Done& done) {
  std::vector<std::string> garbage;
  auto next = page.begin();
  for (; next != page.end() && !needed_.is_in_later_range(next->name); ++next) {
    if (is_garbage(*next)) garbage.push_back(next->name);
  }
  page.erase(page.begin(), next);
  delete_objects(std::move(garbage), [this, rest = std::move(page), done] {
    rest.empty() ? done() : load_next_range([this, rest, done] { sweep_page(rest, done); });
  });
}

void Sweep::load_next_range(const JobIo::Done& done) {
  unreadable_ += needed_.count_unreadable_in_range();
  needed_.load_next_range(done);
}

void Sweep::finish() {
  if (needed_.has_next_range()) return load_next_range([this] { finish(); });
  unreadable_ += needed_.count_unreadable_in_range() + needed_.count_unreadable_common();
  if (unreadable_ > 0 && !has_later_sweep()) {
    context_.io.count_corrupt_response();
    return io_.finish(fail(ErrorCode::kNotFound,
                           fmt::format("the bucket lacks {} objects of topics or backups, or has "
                                       "archived or truncated them; run millrace backup verify",
                                       unreadable_)));
  }
  io_.submit({controller::AlterBackups{
                 controller::AlterBackups::Action::kFinishSweep, {}, context_.shard.now.wall}},
             [this](const auto& /*result*/) { io_.finish(); });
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
