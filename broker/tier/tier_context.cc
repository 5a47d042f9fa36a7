#include "broker/tier/tier_context.h"

#include "storage/tier/index_codec.h"

namespace millrace::broker {

void put_manifest(TierContext& context, const CallbackScope& scope,
                  storage::EncodedManifest manifest,
                  std::function<void(Result<storage::EncodedManifest>)> done) {
  if (manifest.entry.stored_bytes > storage::kTierIndexBytesMax)
    return done(fail(
        ErrorCode::kLimitReached,
        "the manifest is too large; lower millrace.producers.per.partition.max or the retention"));
  if (manifest.puts.empty()) return done(std::move(manifest));
  storage::ObjectRequest request = std::move(manifest.puts.front());
  manifest.puts.erase(manifest.puts.begin());
  // The callback runs only while `scope` lives.
  context.io.send(scope, std::move(request),
                  [&context, &scope, manifest = std::move(manifest), done = std::move(done)](
                      const Result<storage::ObjectResponse>& response) mutable {
                    if (!response) return done(fail(response.error()));
                    put_manifest(context, scope, std::move(manifest), std::move(done));
                  });
}

}  // namespace millrace::broker
