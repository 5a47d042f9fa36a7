#include "broker/requests/handler_context.h"

#include "broker/client_quota.h"

namespace millrace::broker {

HandlerContext::HandlerContext(ShardContext& shard, std::span<const ApiEntry> apis)
    : shard_(shard),
      apis_(apis),
      fetch_sessions_(shard.index, shard.output, Random(shard.config.seed), kFetchSessionsMax,
                      shard.limits.fetch_session_partitions()) {}

TopicCounters& HandlerContext::topic_counters(const std::string& topic) {
  if (const auto found = counters_.topics.find(topic); found != counters_.topics.end())
    return found->second;
  // A request may outlive its topic.
  return counters_.topics[metadata().image().topic(topic) == nullptr ? std::string() : topic];
}

void HandlerContext::close(const Call& call, std::string reason) {
  ++counters_.requests[std::string(call.api->info().name)].errors;
  send_reply(call, {Reply::Kind::kClose, {}, std::move(reason)});
}

std::int32_t HandlerContext::throttle_time_ms(const ClientQuota& quota) const {
  return static_cast<std::int32_t>(
      std::chrono::ceil<std::chrono::milliseconds>(quota.throttle_time(now().mono)).count());
}

void HandlerContext::send_frame(const Call& call, Result<BytesChain> frame, bool is_last) {
  if (!frame) return close(call, "the response cannot be encoded: " + frame.error().message);
  send_reply(
      call, {Reply::Kind::kSend, std::move(*frame), {}, std::nullopt, is_last, call.charged_bytes});
}

void HandlerContext::send_reply(const Call& call, Reply reply) {
  if (alters_credentials(call)) {
    const SaslSession* const session = clients_.sasl(call);
    reply.is_last = session != nullptr && session->is_revoked();
  }
  shard_.output.replies.emplace_back(call.id, std::move(reply));
}

}  // namespace millrace::broker
