#include "tests/unit/node/peer/replica_node.h"

namespace millrace::node {
namespace {

constexpr std::chrono::seconds kPatience{60};
/// Longer frames are recorded by their size instead of their text.
constexpr std::size_t kTextBytesTold = 40;

}  // namespace

ReplicaNode::ReplicaNode(std::int32_t id, const TestNode::Wish& wish)
    : incarnation_(Uuid({wish.incarnation})), peers_(id, wish) {
  loop_.start();
  streams_ = peers_.peers().open_replica_streams(
      loop_, {.connected =
                  [this](ReplicaStreamId id) {
                    add(id, "connected");
                    streams_->read(id);
                    send_next(id);
                  },
              .frame =
                  [this](ReplicaStreamId id, const SharedBytes& frame) {
                    {
                      const MutexLock lock(mutex_);
                      bytes_in_ += frame.size();
                    }
                    add(id, frame.size() <= kTextBytesTold ? std::string(as_text(frame.view()))
                                                           : std::to_string(frame.size()));
                    streams_->read(id);
                  },
              .written = [this](ReplicaStreamId id) { send_next(id); },
              .lost =
                  [this](ReplicaStreamId id) {
                    waiting_.erase(id);
                    add(id, "lost");
                  }});
}

void ReplicaNode::stop() {
  loop_.stop();
  streams_->stop();
  peers_.stop();
}

void ReplicaNode::on_loop(std::function<void()> call) {
  std::promise<void> done;
  streams_->gate().post([&] {
    call();
    done.set_value();
  });
  done.get_future().wait();
}

void ReplicaNode::know(std::map<NodeId, RegisteredNode> nodes) {
  on_loop([&] { streams_->set_nodes(std::move(nodes)); });
}

void ReplicaNode::know(std::initializer_list<const ReplicaNode*> nodes) {
  std::map<NodeId, RegisteredNode> all;
  for (const auto* each : nodes) all[each->id()] = each->registered();
  know(std::move(all));
}

void introduce(std::initializer_list<ReplicaNode*> nodes) {
  std::map<NodeId, RegisteredNode> all;
  for (const auto* each : nodes) all[each->id()] = each->registered();
  for (auto* each : nodes) each->know(all);
}

void ReplicaNode::send(ReplicaStreamId id, const std::string& text) {
  send(id, SharedBytes::copy_of(as_bytes(text)));
}

void ReplicaNode::send(ReplicaStreamId id, SharedBytes frame) {
  on_loop([&] {
    waiting_[id].push_back(std::move(frame));
    send_next(id);
  });
}

void ReplicaNode::send_next(ReplicaStreamId id) {
  auto& waiting = waiting_[id];
  if (waiting.empty() || !streams_->can_write(id)) return;
  // Frames keep their order whichever thread sends them.
  const auto sender = waiting.size() % 2 == 0 ? FrameSender::kLoop : FrameSender::kCaller;
  streams_->write(id, [frame = waiting.front()] { return BytesChain(frame); }, sender);
  waiting.pop_front();
}

void ReplicaNode::add(ReplicaStreamId id, std::string what) {
  const MutexLock lock(mutex_);
  stories_[id].push_back(std::move(what));
  changed_.notify_all();
}

StreamStory ReplicaNode::story(ReplicaStreamId id) {
  const MutexLock lock(mutex_);
  return stories_[id];
}

std::size_t ReplicaNode::bytes_in() {
  const MutexLock lock(mutex_);
  return bytes_in_;
}

void ReplicaNode::wait_for_bytes(std::size_t bytes) {
  const auto deadline = std::chrono::steady_clock::now() + kPatience;
  const MutexLock lock(mutex_);
  while (bytes_in_ < bytes) {
    if (changed_.wait_until(mutex_, deadline) == std::cv_status::timeout)
      FAIL("node " << id().value() << " has received " << bytes_in_ << " of " << bytes << " bytes");
  }
}

void ReplicaNode::wait_until(const std::string& what, const std::function<bool()>& holds) {
  const auto deadline = std::chrono::steady_clock::now() + kPatience;
  while (!holds()) {
    const MutexLock lock(mutex_);
    if (changed_.wait_for(mutex_, std::chrono::milliseconds(20)) == std::cv_status::timeout &&
        std::chrono::steady_clock::now() > deadline) {
      FAIL("node " << id().value() << " waited in vain until " << what);
    }
  }
}

void ReplicaNode::wait_for(ReplicaStreamId id, const StreamStory& wanted) {
  wait_until("its story is told", [&] { return story(id).size() >= wanted.size(); });
  REQUIRE(story(id) == wanted);
}

}  // namespace millrace::node
