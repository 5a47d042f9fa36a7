#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <vector>

namespace millrace::storage {

/// The names of many objects, in eight bytes each. Two names may have the same hash, so the set may
/// contain more than was added.
class ObjectSet {
 public:
  static constexpr std::size_t kNamesMax = 32 << 20;

  /// Returns false if the set is full.
  [[nodiscard]] bool try_add(std::string_view name) {
    if (hashes_.size() >= kNamesMax) return false;
    hashes_.push_back(hash_of(name));
    return true;
  }
  /// To be called between the last try_add() and the other functions. Slow.
  void sort() {
    std::ranges::sort(hashes_);
    hashes_.erase(std::unique(hashes_.begin(), hashes_.end()), hashes_.end());
    is_listed_.resize(hashes_.size());
  }
  /// Notes that the bucket has the object. Returns whether the set has it.
  bool mark_listed(std::string_view name) {
    const std::size_t place = place_of(name);
    if (place == hashes_.size()) return false;
    listed_ += is_listed_[place] ? 0 : 1;
    is_listed_[place] = true;
    return true;
  }
  [[nodiscard]] bool is_missing(std::string_view name) const {
    const std::size_t place = place_of(name);
    return place < hashes_.size() && !is_listed_[place];
  }
  [[nodiscard]] std::size_t missing_count() const { return hashes_.size() - listed_; }

 private:
  /// FNV-1a.
  static std::uint64_t hash_of(std::string_view name) {
    std::uint64_t hash = 0xcbf29ce484222325;
    for (const char c : name) hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3;
    return hash;
  }
  [[nodiscard]] std::size_t place_of(std::string_view name) const {
    const auto found = std::ranges::equal_range(hashes_, hash_of(name));
    return found.empty() ? hashes_.size()
                         : static_cast<std::size_t>(found.begin() - hashes_.begin());
  }

  std::vector<std::uint64_t> hashes_;
  std::vector<bool> is_listed_;
  std::size_t listed_ = 0;
};

}  // namespace millrace::storage
