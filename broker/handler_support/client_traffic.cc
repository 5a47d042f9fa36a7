#include "broker/handler_support/client_traffic.h"

namespace millrace::broker {
namespace {

ZoneTraffic crossing_bytes(const Racks& racks, std::string_view client_rack, ZoneBytes kind,
                           std::size_t bytes) {
  ZoneTraffic traffic;
  if (racks.own.empty() || client_rack == racks.own) return traffic;
  traffic[kind] = static_cast<double>(bytes);
  if (!client_rack.empty()) return traffic;
  traffic[kind] *= 1 - 1 / static_cast<double>(racks.of_nodes.size());
  traffic[ZoneBytes::kEstimated] = traffic[kind];
  return traffic;
}

void add_client_traffic(HandlerContext& context, const Call& call, const std::string& topic,
                        const ZoneTraffic& traffic) {
  if (traffic.total() == 0) return;
  const std::string_view principal = call.context.principal;
  constexpr std::size_t kNameBytesMax = 255;
  ZoneTrafficTables& tables = context.zone_traffic();
  tables.topics[topic].add(traffic);
  tables.add_client({std::string(principal.substr(principal.find(':') + 1, kNameBytesMax)),
                     call.context.client_id.substr(0, kNameBytesMax)},
                    traffic);
}

}  // namespace

void count_produced_bytes(HandlerContext& context, const Call& call, const std::string& topic,
                          std::size_t bytes, bool is_compressed) {
  const Racks& racks = context.metadata().racks();
  ZoneTraffic traffic =
      crossing_bytes(racks, rack_of_address(racks.of_clients, call.context.client_host),
                     ZoneBytes::kProduce, bytes);
  if (!is_compressed) traffic[ZoneBytes::kUncompressedProduce] = traffic[ZoneBytes::kProduce];
  add_client_traffic(context, call, topic, traffic);
}

void count_fetched_bytes(HandlerContext& context, const Call& call, const std::string& topic,
                         std::size_t bytes, const ConsumerLocation& consumer) {
  if (bytes == 0) return;
  const Racks& racks = context.metadata().racks();
  BytesByRack& by_rack = context.counters().fetched_bytes;
  if (consumer.rack.empty() || racks.own.empty()) {
    by_rack.unknown += bytes;
  } else {
    (consumer.rack == racks.own ? by_rack.same : by_rack.other) += bytes;
  }
  ZoneTraffic traffic = crossing_bytes(racks, consumer.rack, ZoneBytes::kFetch, bytes);
  if (consumer.supports_read_replicas && !consumer.may_be_redirected) {
    traffic[consumer.is_safe_to_redirect ? ZoneBytes::kFetchOfKnownClients
                                         : ZoneBytes::kFetchOfOtherClients] =
        traffic[ZoneBytes::kFetch];
  }
  add_client_traffic(context, call, topic, traffic);
}

}  // namespace millrace::broker
