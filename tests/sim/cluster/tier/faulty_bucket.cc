#include "tests/sim/cluster/tier/faulty_bucket.h"

namespace millrace::sim {

Duration FaultyBucket::delay() {
  return std::chrono::milliseconds(
      random_.between(1, has_faults && random_.chance(1, 20) ? 3000 : 30));
}

bool FaultyBucket::corrupts_read(const std::string& name) {
  if (!corrupts_manifests || !name.ends_with(".manifest"))
    return has_faults && random_.chance(1, 20);
  int& left = corrupt_reads_left_[name];
  if (left == 0 && random_.chance(1, 20)) left = 1 + corrupt_manifest_repeats;
  if (left == 0) return false;
  --left;
  return true;
}

Result<storage::ObjectResponse> FaultyBucket::serve(const storage::ObjectRequest& request) {
  if (request.operation == storage::ObjectOperation::kDelete) on_delete(request.name);
  if (has_faults && random_.chance(1, 40)) {
    if (random_.chance(1, 2))
      scheduler_.after(std::chrono::milliseconds(random_.between(0, 10'000)),
                       [this, request] { static_cast<void>(store.serve(request)); });
    return fail(ErrorCode::kTimedOut, "no response");
  }
  auto response = store.serve(request);
  if (response && !response->body.empty() && corrupts_read(request.name)) {
    std::vector<std::uint8_t> bytes = BytesChain(response->body).flatten();
    bytes[random_.below(bytes.size())] ^= 1;
    response->body = SharedBytes::own(std::move(bytes));
  }
  return response;
}

}  // namespace millrace::sim
