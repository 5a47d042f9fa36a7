#include "broker/fetch/session_cache.h"

#include <fmt/format.h>

#include "broker/limits.h"

namespace millrace::broker {

FetchSession& SessionCache::create(std::uint64_t token, std::uint64_t request) {
  const auto [entry, is_new] = entries_.try_emplace(token, token);
  CHECK(is_new);
  entry->second.request = request;
  return entry->second.session;
}

std::int32_t SessionCache::try_keep(FetchSession& session, bool uses_topic_ids, MonotonicTime now) {
  std::uint64_t id = 0;
  while (id == 0 || by_id_.entries.contains(id)) id = random_.below(INT32_MAX) + 1;
  Entry& entry = entry_of(session);
  entry.uses_topic_ids = uses_topic_ids;
  return try_add(entry, by_id_, id, now) ? static_cast<std::int32_t>(id) : 0;
}

bool SessionCache::try_keep_for(FetchSession& session, ConnectionId connection, MonotonicTime now) {
  return !by_connection_.entries.contains(connection.value()) &&
         try_add(entry_of(session), by_connection_, connection.value(), now);
}

bool SessionCache::is_full(const Pool& pool, std::size_t added_partitions) const {
  return pool.entries.size() >= sessions_max_ ||
         pool.partition_count + added_partitions > partitions_max_;
}

bool SessionCache::has_idle_session(const Pool& pool, MonotonicTime now) {
  return !pool.by_last_use.empty() &&
         pool.by_last_use.front()->last_used <= now - kFetchSessionIdle;
}

bool SessionCache::try_add(Entry& entry, Pool& pool, std::uint64_t key, MonotonicTime now) {
  const std::size_t partitions = entry.session.size();
  if (partitions > partitions_max_) return false;
  while (is_full(pool, partitions)) {
    if (!has_idle_session(pool, now)) return false;
    close(*pool.by_last_use.front());
    ++pool.evictions;
  }
  pool.entries.emplace(key, &entry);
  pool.partition_count += partitions;
  entry.pool = &pool;
  entry.key = key;
  entry.place = pool.by_last_use.insert(pool.by_last_use.end(), &entry);
  entry.partition_count = partitions;
  entry.last_used = now;
  return true;
}

SessionCache::Entry* SessionCache::find(const Pool& pool, std::uint64_t key) {
  const auto found = pool.entries.find(key);
  return found == pool.entries.end() ? nullptr : found->second;
}

void SessionCache::use(Entry& entry, std::uint64_t request, MonotonicTime now) {
  entry.request = request;
  entry.last_used = now;
  std::list<Entry*>& order = entry.pool->by_last_use;
  order.splice(order.end(), order, entry.place);
}

Result<FetchSession*> SessionCache::resume(std::int32_t id, std::int32_t epoch, bool uses_topic_ids,
                                           std::uint64_t request, MonotonicTime now) {
  Entry* const entry = find(by_id_, static_cast<std::uint32_t>(id));
  if (entry == nullptr)
    return fail(ErrorCode::kFetchSessionIdNotFound, fmt::format("no fetch session {}", id));
  if (entry->uses_topic_ids != uses_topic_ids) {
    return fail(ErrorCode::kFetchSessionTopicIdError,
                "a session cannot change between topic names and topic ids");
  }
  if (entry->next_epoch != epoch) {
    return fail(ErrorCode::kInvalidFetchSessionEpoch,
                fmt::format("fetch session epoch {}, expected {}", epoch, entry->next_epoch));
  }
  if (entry->request != 0) {
    return fail(ErrorCode::kInvalidFetchSessionEpoch,
                "the previous request of the fetch session has no response yet");
  }
  entry->next_epoch = epoch == INT32_MAX ? 1 : epoch + 1;
  use(*entry, request, now);
  return &entry->session;
}

FetchSession* SessionCache::resume_for(ConnectionId connection, std::uint64_t request,
                                       MonotonicTime now) {
  Entry* const entry = find(by_connection_, connection.value());
  if (entry == nullptr || entry->request != 0) return nullptr;
  use(*entry, request, now);
  return &entry->session;
}

bool SessionCache::try_resize(FetchSession& session) {
  Entry& entry = entry_of(session);
  if (session.is_sparse()) {
    cancel_watches(entry);
    session.compact();
  }
  entry.pool->partition_count -= std::exchange(entry.partition_count, session.size());
  entry.pool->partition_count += entry.partition_count;
  if (entry.pool->partition_count <= partitions_max_) return true;
  close(entry);
  return false;
}

void SessionCache::release(FetchSession& session) {
  session.end_request();
  Entry& entry = entry_of(session);
  entry.request = 0;
  if (entry.pool == nullptr || session.size() == 0) close(entry);
}

void SessionCache::close(std::int32_t id) {
  if (Entry* const entry = find(by_id_, static_cast<std::uint32_t>(id))) close(*entry);
}

void SessionCache::on_connection_closed(ConnectionId connection) {
  if (Entry* const entry = find(by_connection_, connection.value())) close(*entry);
}

void SessionCache::close(Entry& entry) {
  if (Pool* const pool = std::exchange(entry.pool, nullptr)) {
    pool->entries.erase(entry.key);
    pool->by_last_use.erase(entry.place);
    pool->partition_count -= entry.partition_count;
  }
  if (entry.request != 0) return;
  cancel_watches(entry);
  entries_.erase(entry.session.token());
}

void SessionCache::cancel_watches(Entry& entry) {
  for (const ShardIndex owner : std::exchange(entry.owners, {}))
    output_.send(owner, WatchCancel{{shard_, entry.session.token()}});
}

void SessionCache::add_owner(const FetchSession& session, ShardIndex owner) {
  entry_of(session).owners.insert(owner);
}

std::uint64_t SessionCache::on_watch_fired(const WatchFired& fired) {
  const auto found = entries_.find(fired.token);
  if (found == entries_.end()) return 0;
  found->second.session.on_changes(fired.changes);
  return found->second.request;
}

bool SessionCache::is_kept(const FetchSession& session) const {
  return entries_.at(session.token()).pool != nullptr;
}

std::string SessionCache::describe() const {
  return fmt::format("{} fetch sessions of {} partitions, {} evicted, {} sessions of connections",
                     size(), partition_count(), evictions(), by_connection_.entries.size());
}

}  // namespace millrace::broker
