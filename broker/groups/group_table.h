#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>

#include "broker/groups/group.h"

namespace millrace::broker {

/// The groups of one coordinator, by id. Most groups have no timers, so the table keeps a list of
/// the groups that need ticks: a group enters the list whenever it is looked up for a change, and
/// leaves it when a tick finds nothing to wait for. Owned by the GroupCoordinator.
class GroupTable {
 public:
  /// Returns null if the group does not exist.
  Group* find(const std::string& id);
  Group& find_or_create(const std::string& id);
  /// Returns the group without adding it to the list of groups that need ticks. Requires: the group
  /// exists.
  Group& at(const std::string& id) { return groups_.at(id); }
  /// Requires: the group exists.
  void erase(const std::string& id);
  [[nodiscard]] const std::map<std::string, Group>& all() const { return groups_; }

  /// Calls `tick` for each group that needs ticks; `tick` returns whether the group needs more
  /// ticks.
  template <class Tick>
  void for_each_ticking(Tick tick) {
    for (auto each = ticking_.begin(); each != ticking_.end();) {
      Group& group = *each->second;
      group.is_ticking = tick(group);
      each = group.is_ticking ? std::next(each) : ticking_.erase(each);
    }
  }

 private:
  std::map<std::string, Group> groups_;
  std::map<std::string_view, Group*> ticking_;  // the keys are views of those in groups_
};

}  // namespace millrace::broker
