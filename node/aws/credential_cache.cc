#include "node/aws/credential_cache.h"

#include <algorithm>

#include "node/log/log.h"
#include "node/loops/threads.h"

namespace millrace::node {

Duration credential_refresh_delay(const Result<aws::Credentials>& fetched, Duration previous,
                                  TimestampMs now) {
  constexpr Duration kRetryDelayMax = std::chrono::seconds(30);
  if (fetched && !fetched->expires_at) return kCredentialIntervalMax;
  if (!fetched || *fetched->expires_at <= now)
    return std::clamp(2 * previous, kCredentialIntervalMin, kRetryDelayMax);
  // A distant expiry would overflow in nanoseconds.
  const auto half = std::min(std::chrono::milliseconds((*fetched->expires_at - now) / 2),
                             std::chrono::floor<std::chrono::milliseconds>(kCredentialIntervalMax));
  return std::max<Duration>(half, kCredentialIntervalMin);
}

CredentialCache::CredentialCache(aws::CredentialContext context, const Clock& clock, Fetch fetch)
    : clock_(clock), fetch_(std::move(fetch)) {
  context.fetch = [this, fetch_url = context.fetch](web::UrlRequest request) {
    request.is_cancelled = [this] { return stopping_.is_set(); };
    return fetch_url(std::move(request));
  };
  thread_ = std::thread([this, context = std::move(context)] { run(context); });
}

CredentialCache::~CredentialCache() {
  request_stop();
  thread_.join();
}

void CredentialCache::request_stop() {
  stopping_.set();
  refresh_soon();
}

Result<aws::Credentials> CredentialCache::current() const {
  const MutexLock lock(mutex_);
  if (credentials_) return *credentials_;
  if (failure_) return fail(*failure_);
  return fail(ErrorCode::kWouldBlock, "the AWS credentials have not arrived yet");
}

std::string CredentialCache::describe() const {
  const MutexLock lock(mutex_);
  if (failure_) return failure_->message;
  return credentials_ ? "the credentials come from " + credentials_->source : "";
}

bool CredentialCache::has_fetched_since(MonotonicTime time) const {
  const MutexLock lock(mutex_);
  return fetched_at_ && *fetched_at_ >= time;
}

void CredentialCache::refresh_soon() {
  const MutexLock lock(mutex_);
  is_refresh_requested_ = true;
  wake_.notify_one();
}

void CredentialCache::run(const aws::CredentialContext& context) {
  name_this_thread("aws-credentials");
  for (Duration delay{0}; !stopping_.is_set(); wait_for_next_fetch(delay)) {
    auto fetched = fetch_(context);
    if (stopping_.is_set() || (!fetched && fetched.error().code == ErrorCode::kShuttingDown))
      return;
    delay = credential_refresh_delay(fetched, delay, clock_.wall_now());
    store(std::move(fetched));
  }
}

void CredentialCache::store(Result<aws::Credentials> fetched) {
  const MutexLock lock(mutex_);
  fetched_at_ = clock_.now();
  if (fetched) {
    credentials_ = *std::move(fetched);
    failure_.reset();
    return;
  }
  if (!failure_)
    log_warn("fetching AWS credentials has failed", {{"reason", fetched.error().message}});
  failure_ = fetched.error();
}

void CredentialCache::wait_for_next_fetch(Duration delay) {
  const auto deadline = std::chrono::steady_clock::now() + delay;
  if (stopping_.wait_for(kCredentialIntervalMin)) return;
  const MutexLock lock(mutex_);
  while (!is_refresh_requested_ && std::chrono::steady_clock::now() < deadline)
    wake_.wait_until(mutex_, deadline);
  is_refresh_requested_ = false;
}

}  // namespace millrace::node
