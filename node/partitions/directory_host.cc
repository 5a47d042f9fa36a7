#include "node/partitions/directory_host.h"

#include "node/log/log.h"

namespace millrace::node {

DirectoryHost::DirectoryHost(std::unique_ptr<PartitionStore> store,
                             std::unique_ptr<storage::DirectoryWriter> writer, IoPool& pool,
                             WriterThread::Deliver deliver, OnSpace on_space)
    : store_(std::move(store)),
      path_(store_->directory().path()),
      deliver_(std::move(deliver)),
      on_space_(std::move(on_space)),
      thread_("writer", std::move(writer), pool,
              [this](std::vector<storage::WriterEvent> events) { pass_on(std::move(events)); }) {}

void DirectoryHost::pass_on(std::vector<storage::WriterEvent> events) {
  for (const auto& event : events) {
    tell(space_.on_event(event));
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
  thread_.post_quiet([this, id](storage::DirectoryWriter& writer) {
    if (!store_->release_partition(id, writer)) return release_partition(id);
    tell(space_.forget(id));
    if (auto waiting = std::exchange(waiting_creation_, std::nullopt)) {
      try_create(std::move(*waiting), writer);
    }
  });
}

void DirectoryHost::allow_rebuild() {
  thread_.post([this](storage::DirectoryWriter& /*writer*/) { store_->allow_rebuild(); });
}

void DirectoryHost::create(controller::ImagePtr image, controller::ImagePtr published, Offset from,
                           Created done) {
  thread_.post(
      [this, creation = Creation{std::move(image), std::move(published), from, std::move(done)}](
          storage::DirectoryWriter& writer) mutable { try_create(std::move(creation), writer); });
}

void DirectoryHost::try_create(Creation creation, storage::DirectoryWriter& writer) {
  auto made = store_->create_new(*creation.image, *creation.published, creation.from, writer);
  if (made) {
    std::move(creation.done)(std::move(*made));
  } else {
    waiting_creation_ = std::move(creation);
  }
}

Status DirectoryHost::finish() {
  if (!thread_.finish()) {
    return fail(ErrorCode::kIo, "the log directory " + path_ + " is offline");
  }
  return store_->mark_clean(thread_.is_checkpointed());
}

}  // namespace millrace::node
