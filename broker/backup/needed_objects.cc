#include "broker/backup/needed_objects.h"

#include <fmt/format.h>

#include <numeric>

#include "broker/planted.h"

namespace millrace::broker {

namespace {

using State = storage::NeededObject::State;

std::string_view folder_of(std::string_view name) {
  return name.substr(0, name.rfind('/') + 1);
}

bool is_in_shared_object(const storage::TierEntry& entry) {
  return entry.is_shared() || (entry.kind == storage::TierPart::kManifest && entry.position > 0);
}

std::uint32_t end_position_of(const storage::TierEntry& entry) {
  return static_cast<std::uint32_t>(
      std::min<std::uint64_t>(entry.position + entry.stored_bytes, UINT32_MAX));
}

Error unreadable_object_error(const std::string& name, State state) {
  if (state == State::kArchived)
    return {ErrorCode::kUnsupported,
            fmt::format("object {} is archived; copy it into a storage class that can be read, and "
                        "remove the lifecycle rule",
                        name)};
  return {ErrorCode::kNotFound,
          fmt::format("object {} is {}; restore it from a copy of the bucket", name,
                      state == State::kMissing ? "missing" : "shorter than when it was written")};
}

}  // namespace

void NeededObjects::add_tier(const TopicPartitionId& id, const controller::TierState& tier) {
  if (!tier.is_empty()) roots_.push_back({id, manifest_entry(tier)});
}

void NeededObjects::add_common(const std::string& name, std::uint32_t bytes_min) {
  if (!options_.is_wanted(name)) return;
  storage::NeededObject& object = common_[name];
  object.bytes_min = std::max(object.bytes_min, bytes_min);
  if (common_.size() > kCommonObjectsMax)
    io_.finish(fail(ErrorCode::kPolicyViolation,
                    fmt::format("the topics need more than {} shared objects; raise short values "
                                "of local.retention.ms, or name fewer topics",
                                kCommonObjectsMax)));
}

void NeededObjects::walk(std::vector<std::size_t> roots,
                         std::function<void(std::size_t, const storage::TierEntry&)> on_object,
                         JobIo::Done done, bool reads_records) {
  const auto on_error = [this](std::size_t root, const Error& error) {
    options_.on_error(roots_[root].id.topic_id, error);
  };
  walk_.run(std::move(roots), {std::move(on_object), on_error, std::move(done), reads_records,
                               options_.skips_repeats});
}

std::vector<std::size_t> NeededObjects::all_roots() const {
  std::vector<std::size_t> numbers(roots_.size());
  std::iota(numbers.begin(), numbers.end(), std::size_t{0});
  return numbers;
}

std::vector<std::size_t> NeededObjects::roots_of_range() const {
  std::set<std::size_t> numbers;
  for (auto folder = range_begin_; folder != range_end_; ++folder)
    numbers.insert(folder->second.roots.begin(), folder->second.roots.end());
  return {numbers.begin(), numbers.end()};
}

void NeededObjects::survey(bool reads_records, const OnObject& on_object, const JobIo::Done& done) {
  // Successive states of a tier share most pages.
  std::ranges::sort(
      roots_, {}, [](const TierWalk::Root& root) { return std::pair(root.id, root.manifest.end); });
  const auto visit = [this, on_object](std::size_t root, const storage::TierEntry& entry) {
    on_object(roots_[root].id.topic_id, entry);
    on_surveyed(root, entry);
  };
  const auto finish = [this, done] {
    range_begin_ = range_end_ = folders_.begin();
    done();
  };
  walk(all_roots(), visit, finish, reads_records);
}

void NeededObjects::on_surveyed(std::size_t root, const storage::TierEntry& entry) {
  if (is_in_shared_object(entry)) return add_common(entry.name, end_position_of(entry));
  if (!options_.is_wanted(entry.name)) return;
  auto folder = folders_.find(folder_of(entry.name));
  if (folder == folders_.end()) folder = folders_.emplace(folder_of(entry.name), Folder()).first;
  ++folder->second.objects;
  folder->second.roots.insert(root);
  if (has_all_names_ && objects_->size() >= memory_.checked_objects_max) {
    has_all_names_ = false;
    clear_range();
  }
  if (has_all_names_) add_to_range(entry);
}

void NeededObjects::clear_range() {
  objects_ = std::make_shared<storage::ObjectSet>();
  charge_.resize(0);
}

void NeededObjects::add_to_range(const storage::TierEntry& entry) {
  constexpr std::size_t kObjectsPerCharge = 1024;
  if (objects_->size() >= std::max(kObjectsPerFolderMax, memory_.checked_objects_max))
    return io_.finish(fail(ErrorCode::kPolicyViolation,
                           fmt::format("folder {} of the bucket has more than {} objects of one "
                                       "partition; raise millrace.tier.memory.bytes",
                                       folder_of(entry.name), objects_->size())));
  objects_->add(entry.name, end_position_of(entry));
  // Uploads need the rest of the budget.
  if (objects_->size() % kObjectsPerCharge == 0 && objects_->size() <= memory_.checked_objects_max)
    charge_.resize(objects_->size() * storage::ObjectSet::kBytesPerObject);
}

void NeededObjects::load_next_range(const JobIo::Done& done) {
  range_begin_ = range_end_;
  std::size_t count = (range_end_++)->second.objects;
  while (has_next_range() && (count += range_end_->second.objects) <= memory_.checked_objects_max)
    ++range_end_;
  const auto sort = [this, done] {
    const auto work = [objects = objects_] {
      objects->sort();
      return std::monostate();
    };
    io_.compute(work, [done](std::monostate /*result*/) { done(); });
  };
  if (has_all_names_ || (planted(Bug::kRangeNotLoaded) && range_begin_ != folders_.begin()))
    return sort();
  clear_range();
  const auto on_object = [this](std::size_t /*root*/, const storage::TierEntry& entry) {
    if (!is_in_shared_object(entry) && is_in_range(entry.name) && options_.is_wanted(entry.name))
      add_to_range(entry);
  };
  walk(roots_of_range(), on_object, sort);
}

std::vector<std::string> NeededObjects::folders_of_range() const {
  std::vector<std::string> names;
  for (auto folder = range_begin_; folder != range_end_; ++folder) names.push_back(folder->first);
  return names;
}

std::set<std::string> NeededObjects::common_folders() const {
  std::set<std::string> names;
  for (const auto& [name, object] : common_) names.emplace(folder_of(name));
  return names;
}

bool NeededObjects::is_in_later_range(const std::string& name) const {
  return has_next_range() && name >= range_end_->first;
}

bool NeededObjects::is_in_earlier_range(const std::string& name) const {
  return range_begin_ != folders_.begin() && name < range_begin_->first;
}

bool NeededObjects::is_in_range(const std::string& name) const {
  return !is_in_earlier_range(name) && !is_in_later_range(name);
}

bool NeededObjects::on_listed(const storage::ListedObject& object) {
  const auto common = common_.find(object.name);
  // The names are sorted only once a range is loaded.
  storage::NeededObject* needed = common != common_.end() ? &common->second : nullptr;
  if (needed == nullptr && range_begin_ != range_end_) needed = objects_->find(object.name);
  if (needed != nullptr) needed->on_listed(object);
  return needed != nullptr;
}

std::size_t NeededObjects::count_unreadable_common() const {
  return static_cast<std::size_t>(std::ranges::count_if(
      common_, [](const auto& each) { return each.second.state != State::kReadable; }));
}

void NeededObjects::report_unreadable(bool are_common, const JobIo::Done& done) {
  const auto on_object = [this, are_common, reported = std::set<std::size_t>()](
                             std::size_t root, const storage::TierEntry& entry) mutable {
    if (is_in_shared_object(entry) != are_common || reported.contains(root)) return;
    const auto common = common_.find(entry.name);
    const storage::NeededObject* object = common != common_.end() ? &common->second : nullptr;
    if (!are_common && is_in_range(entry.name)) object = objects_->find(entry.name);
    if (object == nullptr || object->state == State::kReadable) return;
    reported.insert(root);
    options_.on_error(roots_[root].id.topic_id, unreadable_object_error(entry.name, object->state));
  };
  walk(are_common ? all_roots() : roots_of_range(), on_object, done);
}

}  // namespace millrace::broker
