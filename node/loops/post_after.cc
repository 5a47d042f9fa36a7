#include "node/loops/post_after.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

namespace millrace::node {

void post_after(Loop& loop, Duration delay, Task task) {
  auto timer = std::make_shared<boost::asio::steady_timer>(loop.context(), delay);
  timer->async_wait(
      [timer, task = std::move(task)](const boost::system::error_code& error) mutable {
        if (!error) std::move(task)();
      });
}

}  // namespace millrace::node
