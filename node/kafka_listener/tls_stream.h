#pragma once

#include <memory>

#include "node/kafka_listener/byte_stream.h"
#include "node/kafka_listener/handshakes.h"
#include "node/loops/loop.h"
#include "node/tls/tls_server.h"

namespace millrace::node {

/// Takes over a connected, non-blocking socket whose client is to speak TLS. The handshake is part
/// of the first reads. A client that it fails with is told why by an alert, and gets the time to
/// read it; plain text is answered with the end of the connection, which clients explain better.
///
/// Call on any thread. From set_events() on the stream lives on `loop`; `handshakes` is that
/// loop's, and outlives the stream.
std::unique_ptr<ByteStream> make_tls_stream(Loop& loop, int descriptor,
                                            std::shared_ptr<const TlsServer> server,
                                            Handshakes& handshakes);

}  // namespace millrace::node
