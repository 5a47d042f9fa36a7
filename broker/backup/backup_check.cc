#include "broker/backup/backup_check.h"

namespace millrace::broker {

BackupCheck::BackupCheck(JobIo& io, controller::ImagePtr image,
                         std::span<const controller::Topic* const> topics)
    : io_(io), image_(std::move(image)) {
  for (const controller::Topic* topic : topics) topics_.try_emplace(topic->id);
}

void BackupCheck::run(bool reads_offsets, bool reads_records, JobIo::Done done) {
  done_ = std::move(done);
  std::vector<controller::OffsetList> lists;
  for (const auto& [partition, list] : image_->backups().offset_lists()) {
    if (reads_offsets && !list.name.empty()) lists.push_back(list);
  }
  const auto step = [this, lists](std::size_t i, const JobIo::Done& next) {
    io_.read_offset_list(lists[i], [this, next](const auto& groups) {
      if (!groups) offset_problems_.push_back(groups.error().message);
      next();
    });
  };
  io_.for_each(lists.size(), step, [this, reads_records] { find_data_objects(reads_records); });
}

void BackupCheck::add_problem(const TopicId& topic, const std::string& problem) {
  if (topics_.at(topic).problem.empty()) topics_.at(topic).problem = problem;
}

void BackupCheck::walk(
    const std::function<void(const TopicId&, const storage::TierEntry&)>& on_data_object,
    bool reads_records, JobIo::Done done) {
  for (const auto& [id, tier] : image_->tiers()) {
    if (topics_.contains(id.topic_id)) walk_.add(id.topic_id, tier);
  }
  const auto on_object = [on_data_object](const TopicId& topic, const storage::TierEntry& entry) {
    if (entry.kind == storage::TierPart::kFooter) on_data_object(topic, entry);
  };
  const auto on_error = [this](const TopicId& topic, const Error& error) {
    add_problem(topic, error.message);
  };
  walk_.run({on_object, on_error, std::move(done), reads_records});
}

void BackupCheck::find_data_objects(bool reads_records) {
  const auto on_object = [this, reads_records](const TopicId& topic,
                                               const storage::TierEntry& entry) {
    topics_.at(topic).bytes += entry.record_bytes;
    if (reads_records) return;
    add_object(io_, *needed_, entry.name);
    folders_.insert(entry.name.substr(0, entry.name.rfind('/') + 1));
  };
  walk(on_object, reads_records,
       [this] { sort_objects(io_, needed_, [this] { list_folders(); }); });
}

void BackupCheck::list_folders() {
  const auto on_page = [this](const JobIo::Listing& page, const JobIo::Done& next) {
    for (const storage::ListedObject& object : page) needed_->mark_listed(object.name);
    next();
  };
  const auto step = [this, on_page](std::size_t /*number*/, const JobIo::Done& next) {
    io_.list(folders_.extract(folders_.begin()).value(), on_page, next);
  };
  io_.for_each(folders_.size(), step,
               [this] { needed_->missing_count() == 0 ? done_() : name_missing_objects(); });
}

void BackupCheck::name_missing_objects() {
  const auto on_object = [this](const TopicId& topic, const storage::TierEntry& entry) {
    if (needed_->is_missing(entry.name))
      add_problem(topic,
                  "object " + entry.name + " is missing; restore it from a copy of the bucket");
  };
  walk(on_object, false, done_);
}

}  // namespace millrace::broker
