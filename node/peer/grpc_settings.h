#pragma once

#include <string>
#include <vector>

#include "node/peer/constants.h"
#include "node/peer/frame_stream.h"

namespace grpc {
class ChannelArguments;
class ServerBuilder;
}  // namespace grpc

/// The constants as gRPC takes them.
namespace millrace::node {

struct GrpcSetting {
  std::string name;  // of gRPC's channel argument
  int value = 0;
};

/// Of every connection that this node begins, and of every one that it accepts. `timeout` is
/// PeerTimeouts::connection.
std::vector<GrpcSetting> channel_settings(StreamKind kind, milliseconds timeout);
std::vector<GrpcSetting> server_settings(milliseconds timeout);

void apply_settings(grpc::ChannelArguments& arguments, StreamKind kind, milliseconds timeout);
void apply_settings(grpc::ServerBuilder& builder, milliseconds timeout);

/// For the whole process. gRPC's own lines go to our log, at debug level: what matters is said by
/// us, once and in a sentence. Its mutexes do not record the order in which they are taken.
void set_up_grpc();

}  // namespace millrace::node
