#include "broker/fetch/fetch_session.h"

#include <algorithm>

#include "broker/limits.h"
#include "broker/planted.h"

namespace millrace::broker {

void FetchSession::begin_full_request() {
  is_full_request_ = true;
  first_requested_rank_ = next_rank_;
  requested_.clear();
}

void FetchSession::end_full_request() {
  if (requested_.size() == size()) return;
  for (SlotIndex index = 0; index < slots_.size(); ++index) {
    if (slots_[index].topic != nullptr && slots_[index].rank_ < first_requested_rank_)
      release(index);
  }
}

void FetchSession::put(SessionTopics::value_type& topic, PartitionIndex partition,
                       const FetchPosition& position, std::int32_t max_bytes) {
  const auto [entry, is_new] = topic.second.slots.try_emplace(partition);
  if (is_new && free_.empty()) {
    entry->second = static_cast<SlotIndex>(slots_.size());
    slots_.emplace_back();
  } else if (is_new) {
    entry->second = free_.back();
    free_.pop_back();
  }
  const SlotIndex index = entry->second;
  FetchSlot& slot = slots_[index];
  slot.topic = &topic;
  slot.partition = partition;
  slot.position = position;
  slot.max_bytes = max_bytes;
  // As in Kafka, a partition that is named twice keeps its first place and its last position.
  if (is_new || (is_full_request_ && slot.rank_ < first_requested_rank_)) {
    slot.rank_ = next_rank_++;
    if (is_full_request_) requested_.push_back(index);
  }
  if (!is_idle(slot)) activate(index);
}

void FetchSession::remove(const TopicKey& key, PartitionIndex partition) {
  const auto topic = topics_.find(key);
  if (topic == topics_.end()) return;
  const auto entry = topic->second.slots.find(partition);
  if (entry != topic->second.slots.end()) release(entry->second);
}

void FetchSession::release(SlotIndex index) {
  FetchSlot& slot = slots_[index];
  auto& [key, topic] = *slot.topic;
  topic.slots.erase(slot.partition);
  if (topic.slots.empty()) topics_.erase(topics_.find(key));
  const bool is_active = slot.is_active_;
  slot = {};
  slot.is_active_ = is_active;
  free_.push_back(index);
}

bool FetchSession::is_sparse() const {
  constexpr std::size_t kSpareSlots = 16;
  return free_.size() > size() + kSpareSlots;
}

void FetchSession::compact() {
  std::erase_if(slots_, [](const FetchSlot& slot) { return slot.topic == nullptr; });
  std::ranges::sort(slots_, {}, &FetchSlot::rank_);
  slots_.shrink_to_fit();
  for (auto& [key, topic] : topics_) topic.slots.rehash(0);
  free_ = std::vector<SlotIndex>();
  active_ = std::vector<SlotIndex>();
  for (SlotIndex index = 0; index < slots_.size(); ++index) {
    FetchSlot& slot = slots_[index];
    slot.topic->second.slots.at(slot.partition) = index;
    slot.is_active_ = false;
  }
  activate_all();
  requested_ = is_full_request_ ? std::vector(active_) : std::vector<SlotIndex>();
}

void FetchSession::set_terms(FetchTerms terms, MonotonicTime now) {
  if (terms == terms_ && now < next_full_scan_) return;
  terms_ = std::move(terms);
  next_full_scan_ = now + kFetchFullScanInterval;
  activate_all();
}

void FetchSession::activate_all() {
  for (SlotIndex index = 0; index < slots_.size(); ++index) {
    slots_[index].idle_at_.reset();
    activate(index);
  }
}

void FetchSession::activate(SlotIndex index) {
  if (!std::exchange(slots_[index].is_active_, true)) active_.push_back(index);
}

void FetchSession::on_changes(std::span<const WatchFired::Change> changes) {
  for (const auto& [index, bytes] : changes) {
    // The watch of a removed partition may still fire, which at worst causes a needless read.
    if (index >= slots_.size() || slots_[index].topic == nullptr) continue;
    slots_[index].has_changed_ = true;
    activate(index);
    changed_bytes_ += std::min(bytes, UINT64_MAX - changed_bytes_);
  }
}

void FetchSession::sort_active() {
  std::erase_if(active_, [this](SlotIndex index) {
    FetchSlot& slot = slots_[index];
    slot.is_active_ = slot.topic != nullptr;
    return !slot.is_active_;
  });
  std::ranges::sort(active_, {}, [this](SlotIndex index) { return slots_[index].rank_; });
}

std::vector<SlotIndex> FetchSession::begin_read() {
  changed_bytes_ = 0;
  sort_active();
  std::vector<SlotIndex> to_read;
  for (const SlotIndex index : active_) {
    FetchSlot& slot = slots_[index];
    if (is_idle(slot)) continue;
    slot.has_changed_ = false;
    slot.idle_at_.reset();
    to_read.push_back(index);
  }
  return to_read;
}

void FetchSession::on_read(SlotIndex index, const PartitionFetchResult& result) {
  FetchSlot& slot = slots_[index];
  if (planted(Bug::kChangeDuringReadLost)) slot.has_changed_ = false;
  slot.high_watermark = result.high_watermark;
  slot.last_stable_offset = result.last_stable_offset;
  slot.log_start = result.log_start;
  if (result.idle_offset == kNoOffset) return;
  slot.idle_at_ = slot.position;
  // The read has checked the last fetched epoch only for the offset at which it began.
  if (result.idle_offset != slot.position.offset)
    slot.idle_at_ = {result.idle_offset, slot.position.current_leader_epoch, kNoLeaderEpoch};
}

std::span<const SlotIndex> FetchSession::begin_response() {
  if (is_full_request_) return requested_;
  sort_active();
  return active_;
}

bool FetchSession::on_response(SlotIndex index, bool has_error, bool has_records) {
  FetchSlot& slot = slots_[index];
  const bool is_new =
      slot.sent_high_watermark_ != slot.high_watermark || slot.sent_log_start_ != slot.log_start;
  // The first response without an error names the partition, even if its offsets are the old ones.
  slot.sent_high_watermark_ = has_error ? kNoOffset : slot.high_watermark;
  slot.sent_log_start_ = has_error ? kNoOffset : slot.log_start;
  if (has_records) slot.rank_ = next_rank_++;
  return is_new || has_error || has_records;
}

void FetchSession::end_request() {
  is_full_request_ = false;
  std::erase_if(active_, [this](SlotIndex index) {
    FetchSlot& slot = slots_[index];
    // A request whose connection has closed has not sent what it has read.
    slot.is_active_ = !is_idle(slot) || slot.sent_high_watermark_ != slot.high_watermark ||
                      slot.sent_log_start_ != slot.log_start;
    return !slot.is_active_;
  });
}

}  // namespace millrace::broker
