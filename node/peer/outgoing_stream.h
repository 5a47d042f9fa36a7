#pragma once

#include <memory>

#include "node/peer/context.h"
#include "node/peer/frame_stream.h"

namespace millrace::node {

/// Opens a stream on a channel of its own. The other node sees the stream with the first write.
std::shared_ptr<FrameStream> open_stream(StreamKind kind, const Route& route,
                                         const PeerContext& context);

}  // namespace millrace::node
