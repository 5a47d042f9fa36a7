#include "node/oauth/identity_provider.h"

#include <fmt/format.h>

#include "node/log/log.h"
#include "node/loops/threads.h"
#include "security/web/fetch_url.h"

namespace millrace::node {
namespace {

bool has_unknown_key(const Result<oauth::TokenIdentity>& checked) {
  return !checked && checked.error().code == ErrorCode::kNotFound;
}

}  // namespace

Result<oauth::KeySet> fetch_keys(const ProviderOptions& options,
                                 std::function<bool()> is_cancelled) {
  ASSIGN_OR_RETURN(const web::UrlResponse response,
                   web::fetch_url({.url = options.keys_url,
                                   .ca_file = options.ca_file,
                                   .is_cancelled = std::move(is_cancelled)}));
  if (response.status == 200) return oauth::KeySet::parse(response.body);
  return fail(ErrorCode::kIo,
              fmt::format("the response has HTTP status {}{}", response.status,
                          response.status / 100 == 3 ? "; redirects are not followed" : ""));
}

IdentityProvider::IdentityProvider(std::string listener, ProviderOptions options,
                                   const Clock& clock, std::size_t waiting_bytes_max)
    : listener_(std::move(listener)),
      options_(std::move(options)),
      clock_(clock),
      waiting_bytes_max_(waiting_bytes_max),
      keys_(std::make_shared<const oauth::KeySet>()),
      thread_([this] { run(); }) {}

void IdentityProvider::request_stop() {
  {
    const MutexLock lock(mutex_);
    is_stopping_ = true;
  }
  changed_.notify_all();
}

void IdentityProvider::stop() {
  request_stop();
  if (thread_.joinable()) thread_.join();
}

Result<oauth::TokenIdentity> IdentityProvider::check(const oauth::KeySet& keys,
                                                     const std::string& token) const {
  ASSIGN_OR_RETURN(const std::string payload, keys.verify(token));
  return oauth::check_claims(payload, options_.claims, clock_.wall_now());
}

void IdentityProvider::validate(std::string token, Done done) {
  std::shared_ptr<const oauth::KeySet> keys;
  {
    const MutexLock lock(mutex_);
    keys = keys_;
  }
  Result<oauth::TokenIdentity> checked = check(*keys, token);
  if (has_unknown_key(checked)) {
    std::string key_id = oauth::read_token_header(token).value().key_id;
    const std::size_t bytes = token.size() + key_id.size();
    const MutexLock lock(mutex_);
    if (waiting_.size() >= kWaitingTokensMax || waiting_bytes_ + bytes > waiting_bytes_max_) {
      checked =
          fail(ErrorCode::kLimitReached, "too many tokens wait for the identity provider's keys");
    } else if (schedule_.request_fetch(key_id, clock_.now())) {
      waiting_bytes_ += bytes;
      waiting_.push_back({std::move(token), std::move(key_id), std::move(done)});
      changed_.notify_all();
      return;
    }
  }
  std::move(done)(std::move(checked));
}

void IdentityProvider::run() {
  name_this_thread("oauth-keys");
  while (wait_for_fetch()) fetch();
}

bool IdentityProvider::wait_for_fetch() {
  const MutexLock lock(mutex_);
  while (!is_stopping_) {
    const MonotonicTime now = clock_.now();
    if (schedule_.next_fetch() <= now) return true;
    changed_.wait_for(mutex_, schedule_.next_fetch() - now);
  }
  return false;
}

void IdentityProvider::fetch() {
  std::size_t earlier_tokens = 0;
  {
    const MutexLock lock(mutex_);
    earlier_tokens = waiting_.size();
  }
  const auto fetched = fetch_keys(options_, [this] { return is_stopping_.load(); });
  if (is_stopping_) return;
  log_fetch(fetched);
  std::vector<WaitingToken> tokens;
  {
    const MutexLock lock(mutex_);
    if (fetched) keys_ = std::make_shared<const oauth::KeySet>(*fetched);
    if (!fetched) ++failed_fetches_;
    schedule_.on_fetched(fetched.has_value(), clock_.now());
    tokens = std::exchange(waiting_, {});
    waiting_bytes_ = 0;
    for (std::size_t i = 0; fetched && i < earlier_tokens; ++i) {
      if (!fetched->contains(tokens[i].key_id))
        schedule_.on_key_missing(tokens[i].key_id, clock_.now());
    }
  }
  for (std::size_t i = 0; i < tokens.size(); ++i) {
    WaitingToken& waiting = tokens[i];
    if (fetched && i < earlier_tokens) {
      std::move(waiting.done)(check(*fetched, waiting.token));
    } else if (fetched) {
      // The token has arrived during the fetch, so its key may be newer than the response.
      validate(std::move(waiting.token), std::move(waiting.done));
    } else {
      std::move(waiting.done)(
          fail(ErrorCode::kIo,
               "the node lacks the token's key, and cannot fetch the identity provider's keys"));
    }
  }
}

void IdentityProvider::log_fetch(const Result<oauth::KeySet>& fetched) {
  std::string outcome = fetched ? std::to_string(fetched->size()) : fetched.error().message;
  // A cause may contain a duration, which differs each time.
  if (!fetched) std::erase_if(outcome, [](char c) { return c >= '0' && c <= '9'; });
  if (outcome == std::exchange(logged_outcome_, outcome)) return;
  if (fetched && fetched->size() == 0) {
    log_warn("every token is refused", {{"listener", listener_},
                                        {"issuer", options_.claims.issuer},
                                        {"reason", oauth::kNoUsableKey}});
  } else if (fetched) {
    log_info(
        "fetched the identity provider's keys",
        {{"listener", listener_}, {"issuer", options_.claims.issuer}, {"keys", fetched->size()}});
  } else {
    log_warn(
        "cannot fetch the identity provider's keys; the node keeps trying, and meanwhile accepts "
        "only tokens of the keys that it has",
        {{"listener", listener_},
         {"issuer", options_.claims.issuer},
         {"check", options_.claims.setting_prefix + "jwks.endpoint.url and .ca.location"},
         {"reason", fetched.error().message}});
  }
}

IdentityProvider::Stats IdentityProvider::stats() const {
  const MutexLock lock(mutex_);
  return {listener_, keys_->size(), failed_fetches_, options_.name};
}

}  // namespace millrace::node
