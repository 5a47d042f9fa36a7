#include "node/peer/frame_stream.h"

namespace millrace::node {

void FrameStream::post_read(std::shared_ptr<FrameStream> self, SharedBytes bytes) {
  const bool is_first = !std::exchange(has_read_, true);
  if (is_first || kind_ == StreamKind::kQuorum) {
    return post_frame(std::move(self), decode_frame(bytes.view()), bytes.size());
  }
  gate_->dispatch([self = std::move(self), bytes = std::move(bytes)]() mutable {
    if (self->detached_) return;
    const auto events = self->events_;
    events->data(std::move(bytes));
  });
}

void FrameStream::post_frame(std::shared_ptr<FrameStream> self, Result<Frame> frame,
                             std::size_t bytes) {
  gate_->post([self = std::move(self), frame = std::move(frame), bytes]() mutable {
    if (self->detached_) return;
    const auto events = self->events_;
    events->frame(std::move(frame), bytes);
  });
}

void FrameStream::post_written(std::shared_ptr<FrameStream> self) {
  Task tell = [self = std::move(self)] {
    if (self->detached_) return;
    const auto events = self->events_;
    events->written();
  };
  if (kind_ == StreamKind::kReplication) return gate_->dispatch(std::move(tell));
  gate_->post(std::move(tell));
}

void FrameStream::post_closed(std::shared_ptr<FrameStream> self, std::string why) {
  const auto gate = gate_;  // the loop may be done with the stream before post() returns
  gate->post([self = std::move(self), why = std::move(why)]() mutable {
    if (std::exchange(self->detached_, true)) return;
    const auto events = self->events_;
    events->closed(std::move(why));
  });
}

void CallTracker::enter() {
  const MutexLock lock(mutex_);
  ++calls_;
}

void CallTracker::leave() {
  const MutexLock lock(mutex_);
  if (--calls_ == 0) changed_.notify_all();
}

void CallTracker::wait_for_none() {
  const MutexLock lock(mutex_);
  while (calls_ > 0) changed_.wait(mutex_);
}

}  // namespace millrace::node
