#include "node/kafka_listener/ready_socket.h"

#include <poll.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>

namespace millrace::node {
namespace {

void tell(const std::shared_ptr<ByteStream::Events*>& events, ReadySocket::Event event) {
  if (*events != nullptr) ((*events)->*event)();
}

}  // namespace

/// A stream_descriptor rather than a tcp::socket: only readiness comes from Asio.
struct ReadySocket::Descriptor {
  Descriptor(boost::asio::io_context& context, int number)
      : context(context), asio(context, number) {
    asio.non_blocking(true);
  }

  void wait(boost::asio::posix::stream_descriptor::wait_type what,
            const std::shared_ptr<Events*>& events, Event event) {
    asio.async_wait(what, [events, event](const boost::system::error_code& error) {
      if (!error) tell(events, event);
    });
  }

  boost::asio::io_context& context;
  boost::asio::posix::stream_descriptor asio;
};

ReadySocket::ReadySocket(Loop& loop, int descriptor)
    : number_(descriptor), descriptor_(std::make_unique<Descriptor>(loop.context(), descriptor)) {}

ReadySocket::~ReadySocket() = default;

void ReadySocket::wait_readable(Event event) {
  descriptor_->wait(boost::asio::posix::stream_descriptor::wait_read, events_, event);
}

void ReadySocket::wait_writable(Event event) {
  descriptor_->wait(boost::asio::posix::stream_descriptor::wait_write, events_, event);
}

void ReadySocket::call_soon(Event event) {
  boost::asio::post(descriptor_->context, [events = events_, event] { tell(events, event); });
}

bool ReadySocket::has_peer_closed() const {
  pollfd watched{number_, POLLRDHUP, 0};
  return poll(&watched, 1, 0) > 0;
}

void ReadySocket::close() {
  *events_ = nullptr;
  descriptor_.reset();
}

}  // namespace millrace::node
