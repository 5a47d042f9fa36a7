#pragma once

#include <memory>

#include "node/kafka_listener/byte_stream.h"
#include "node/kafka_listener/handshake_limiter.h"
#include "node/loops/loop.h"
#include "node/tls/tls_server.h"

namespace millrace::node {

/// Takes ownership of a connected, non-blocking socket whose client must use TLS. The handshake is
/// part of the first reads. If it fails, the client gets an alert and time to read it. If the
/// client sends plaintext, the connection is just closed, for which clients print a better
/// explanation.
///
/// Call on any thread. From set_events() on the stream lives on `loop`; `handshakes` is that
/// loop's, and outlives the stream.
std::unique_ptr<ByteStream> make_tls_stream(Loop& loop, int descriptor,
                                            std::shared_ptr<const TlsServer> server,
                                            HandshakeLimiter& handshakes);

}  // namespace millrace::node
