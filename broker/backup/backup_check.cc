#include "broker/backup/backup_check.h"

namespace millrace::broker {

BackupCheck::BackupCheck(JobIo& io, controller::ImagePtr image,
                         std::span<const controller::Topic* const> topics)
    : io_(io),
      image_(std::move(image)),
      needed_(io, {[](const std::string& /*name*/) { return true; },
                   [this](const TopicId& topic, const Error& error) {
                     add_problem(topic, error.message);
                   }}) {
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
  io_.for_each(lists.size(), step, [this, reads_records] { survey(reads_records); });
}

void BackupCheck::add_problem(const TopicId& topic, const std::string& problem) {
  if (topics_.at(topic).problem.empty()) topics_.at(topic).problem = problem;
}

void BackupCheck::survey(bool reads_records) {
  for (const auto& [id, tier] : image_->tiers()) {
    if (topics_.contains(id.topic_id)) needed_.add_tier(id, tier);
  }
  const auto on_object = [this](const TopicId& topic, const storage::TierEntry& entry) {
    if (entry.kind == storage::TierPart::kFooter) topics_.at(topic).bytes += entry.record_bytes;
  };
  needed_.survey(reads_records, on_object, [this] { check_next_range(); });
}

void BackupCheck::list_folders(const std::vector<std::string>& folders, const JobIo::Done& done) {
  const auto on_page = [this](const JobIo::Listing& page, const JobIo::Done& next) {
    for (const storage::ListedObject& object : page) needed_.on_listed(object);
    next();
  };
  const auto step = [this, folders, on_page](std::size_t i, const JobIo::Done& next) {
    io_.list(folders[i], on_page, next);
  };
  io_.for_each(folders.size(), step, done);
}

void BackupCheck::check_next_range() {
  if (!needed_.has_next_range()) return check_common_objects();
  const auto on_listed = [this] {
    if (needed_.count_unreadable_in_range() == 0) return check_next_range();
    needed_.report_unreadable(/*are_common=*/false, [this] { check_next_range(); });
  };
  needed_.load_next_range(
      [this, on_listed] { list_folders(needed_.folders_of_range(), on_listed); });
}

void BackupCheck::check_common_objects() {
  const std::set<std::string> folders = needed_.common_folders();
  list_folders({folders.begin(), folders.end()}, [this] {
    needed_.count_unreadable_common() == 0 ? done_()
                                           : needed_.report_unreadable(/*are_common=*/true, done_);
  });
}

}  // namespace millrace::broker
