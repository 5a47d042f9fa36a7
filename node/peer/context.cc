#include "node/peer/context.h"

#include <absl/strings/str_join.h>
#include <absl/strings/str_replace.h>
#include <fmt/format.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/support/channel_arguments.h>

#include "node/peer/grpc_settings.h"

namespace millrace::node {
namespace {

/// gRPC tries them in this order. All are of IPv6, as one list has to be: there an address of IPv4
/// has a form of its own, with which gRPC opens a socket of IPv4 where there is no IPv6.
std::string grpc_target(const Route& route) {
  return "ipv6:" + absl::StrJoin(route.hosts, ",", [&](std::string* text, const auto& host) {
           const bool is_ipv6 = host.find(':') != std::string::npos;
           // The target is a URI, where '%' begins an escape; an address has it before its zone.
           *text += fmt::format("%5B{}{}%5D:{}",
                                is_ipv6 ? "" : "::ffff:", absl::StrReplaceAll(host, {{"%", "%25"}}),
                                route.address.port);
         });
}

}  // namespace

std::shared_ptr<grpc::Channel> PeerContext::open_channel(const Route& route,
                                                         StreamKind kind) const {
  grpc::ChannelArguments arguments;
  apply_settings(arguments, kind, timeouts.connection);
  arguments.SetString(GRPC_ARG_DEFAULT_AUTHORITY, to_string(route.address));
  return grpc::CreateCustomChannel(grpc_target(route), credentials.channel, arguments);
}

}  // namespace millrace::node
