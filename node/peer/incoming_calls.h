#pragma once

#include <memory>

#include "node/peer/server.h"

namespace millrace::node {

class IncomingCall;

/// Who hears of questions, on the loop of the gate.
struct QuestionSink {
  std::shared_ptr<LoopGate> gate;
  PeerServer::OnQuestion question;
};

/// Both take over a call that has just arrived, on a thread of gRPC.
void accept_stream(StreamKind kind, const std::shared_ptr<StreamSink>& to,
                   std::shared_ptr<IncomingCall> call);
void accept_question(const std::shared_ptr<QuestionSink>& to,
                     const std::shared_ptr<IncomingCall>& call);

}  // namespace millrace::node
