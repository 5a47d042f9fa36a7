#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>

#include "controller/metadata/image.h"

namespace millrace::controller {

/// The error for a record that is of another log, or of a newer version.
inline Status misfit(const std::string& what) {
  return fail(ErrorCode::kCorrupt, "metadata record does not fit: " + what);
}

/// What a record may change in an image that is not published yet. Owned by the ImageBuilder.
class ImageChange {
 public:
  /// The builder stores `changed_topics` in the image when it finishes. Both outlive this object.
  ImageChange(MetadataImage& image, std::map<TopicId, Topic>& changed_topics)
      : image_(image), changed_topics_(changed_topics) {}

  template <class Subject>
  Subject& subject() {
    return std::get<Subject>(image_.subjects_);
  }

  /// Returns `shared` for a change. The first call makes a copy, which only this image has.
  template <class Value>
  Value& own(std::shared_ptr<const Value>& shared) {
    std::shared_ptr<void>& copy = copies_[&shared];
    if (copy == nullptr) {
      copy = std::make_shared<Value>(*shared);
      shared = std::static_pointer_cast<const Value>(copy);
    }
    return *static_cast<Value*>(copy.get());
  }

  /// Replaces the hash of one item in the state hash; 0 stands for no item.
  void replace_hash(std::uint64_t before, std::uint64_t after) {
    image_.items_hash_ += after - before;
  }

  /// Sets an item of a map, or removes it if `value` is not set, and updates the state hash with
  /// `hash(key, value)`. Returns false if there is nothing to remove.
  template <class Map, class Key, class Value, class Hash>
  bool set_item(std::shared_ptr<const Map>& items, const Key& key,
                const std::optional<Value>& value, Hash hash) {
    const auto old = items->find(key);
    const bool exists = old != items->end();
    if (!exists && !value) return false;
    replace_hash(exists ? hash(key, old->second) : 0, value ? hash(key, *value) : 0);
    Map& changed = own(items);
    changed.erase(key);
    if (value) changed.insert({key, *value});
    return true;
  }

  /// These return null if there is no such topic.
  [[nodiscard]] const Topic* topic(const TopicId& id) const {
    const auto found = changed_topics_.find(id);
    return found != changed_topics_.end() ? &found->second : image_.topic(id);
  }
  Topic* topic_to_change(const TopicId& id) {
    const Topic* const current = topic(id);
    return current == nullptr ? nullptr : &changed_topics_.try_emplace(id, *current).first->second;
  }

 private:
  MetadataImage& image_;
  std::map<TopicId, Topic>& changed_topics_;
  std::map<const void*, std::shared_ptr<void>> copies_;
};

}  // namespace millrace::controller
