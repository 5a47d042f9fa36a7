#include "node/partitions/directory_host.h"

#include <future>

#include "node/log/log.h"

namespace millrace::node {

DirectoryHost::DirectoryHost(std::unique_ptr<PartitionStore> store,
                             std::unique_ptr<storage::DirectoryWriter> writer, IoPool& pool,
                             WriterThread::Deliver deliver, OnSpace on_space)
    : store_(std::move(store)),
      path_(store_->directory().path()),
      deliver_(std::move(deliver)),
      on_space_(std::move(on_space)),
      thread_(
          "writer", std::move(writer), pool,
          [this](std::vector<storage::WriterEvent> events) { pass_on(std::move(events)); },
          [this](std::vector<TopicPartitionId> ids) { on_removed(std::move(ids)); }) {}

void DirectoryHost::pass_on(std::vector<storage::WriterEvent> events) {
  for (const auto& event : events) {
    tell(space_.on_event(event));
    if (std::holds_alternative<storage::DirectoryFenced>(event)) is_fenced_ = true;
  }
  deliver_(std::move(events));
}

void DirectoryHost::tell(SpaceNotice::News news) const {
  if (news != SpaceNotice::News::kNone) on_space_(news == SpaceNotice::News::kFull);
  if (news == SpaceNotice::News::kFull) {
    log_error("no space left on the disk: produce is refused until space is freed, reads continue",
              {{"directory", path_}});
  } else if (news == SpaceNotice::News::kFree) {
    log_info("the disk has space again: produce resumes", {{"directory", path_}});
  }
}

void DirectoryHost::release_partition(const TopicPartitionId& id) {
  store_thread_.post([this, id] { store_->note_released(id); });
  thread_.remove_log(id);
}

void DirectoryHost::on_removed(std::vector<TopicPartitionId> ids) {
  for (const TopicPartitionId& id : ids) tell(space_.forget(id));
  store_thread_.post([this, ids = std::move(ids)] {
    store_->delete_partitions(ids);
    if (auto waiting = std::exchange(waiting_creation_, std::nullopt))
      try_create(std::move(*waiting));
  });
}

void DirectoryHost::allow_rebuild() {
  store_thread_.post([this] { store_->allow_rebuild(); });
}

void DirectoryHost::create(controller::ImagePtr image, controller::ImagePtr published, Offset from,
                           Created done) {
  Creation creation{std::move(image), std::move(published), from, std::move(done)};
  store_thread_.post(
      [this, creation = std::move(creation)]() mutable { try_create(std::move(creation)); });
}

void DirectoryHost::try_create(Creation creation) {
  if (is_finishing_) return;  // the next start creates the partitions
  auto made = is_fenced_ ? store_->no_new_logs()
                         : store_->create_new(*creation.image, *creation.published, creation.from);
  if (!made) {
    waiting_creation_ = std::move(creation);
    return;
  }
  thread_.post([this, made = std::move(*made),
                done = std::move(creation.done)](storage::DirectoryWriter& writer) mutable {
    if (writer.fenced()) made = store_->no_new_logs();
    for (const storage::OpenLog& log : std::exchange(made.open, {})) writer.add_log(log);
    std::move(done)(std::move(made));
  });
}

void DirectoryHost::wait_for_store() {
  std::promise<void> reached;
  auto has_reached = reached.get_future();
  store_thread_.post([reached = std::move(reached)]() mutable { reached.set_value(); });
  has_reached.wait();
}

Status DirectoryHost::finish() {
  is_finishing_ = true;
  wait_for_store();  // so that the last checkpoint covers the logs that it is creating
  const bool has_finished = thread_.finish();
  wait_for_store();
  if (!has_finished) {
    return fail(ErrorCode::kIo, "the log directory " + path_ + " is offline");
  }
  return store_->mark_clean(thread_.shutdown_kind());
}

}  // namespace millrace::node
