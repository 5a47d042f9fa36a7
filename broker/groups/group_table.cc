#include "broker/groups/group_table.h"

#include <utility>

namespace millrace::broker {

Group* GroupTable::find(const std::string& id) {
  const auto found = groups_.find(id);
  if (found == groups_.end()) return nullptr;
  if (!std::exchange(found->second.is_ticking, true))
    ticking_.emplace(found->first, &found->second);
  return &found->second;
}

Group& GroupTable::find_or_create(const std::string& id) {
  if (Group* const known = find(id)) return *known;
  groups_[id].id = id;
  return *find(id);
}

void GroupTable::erase(const std::string& id) {
  ticking_.erase(id);
  groups_.erase(groups_.find(id));
}

}  // namespace millrace::broker
