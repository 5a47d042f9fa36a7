#include "tests/support/sim_bucket.h"

namespace millrace::sim {

namespace {

storage::ObjectResponse list_page(const SimBucket& bucket, const storage::ObjectRequest& request) {
  constexpr std::size_t kObjectsPerPage = 20;
  storage::ObjectResponse response;
  for (auto next = bucket.objects.lower_bound(std::max(request.name, request.page_token));
       next != bucket.objects.end() && next->first.starts_with(request.name); ++next) {
    if (response.objects.size() == kObjectsPerPage) {
      response.next_page_token = next->first;
      break;
    }
    response.objects.push_back(
        {next->first, next->second.size(), bucket.archived.contains(next->first)});
  }
  return response;
}

Result<storage::ObjectResponse> get_object(const SimBucket& bucket,
                                           const storage::ObjectRequest& request) {
  const auto found = bucket.objects.find(request.name);
  if (found == bucket.objects.end())
    return fail(ErrorCode::kNotFound, request.name + " does not exist");
  if (bucket.archived.contains(request.name))
    return fail(ErrorCode::kUnsupported, request.name + " is archived");
  const SharedBytes& body = found->second;
  if (request.position ? *request.position + request.bytes > body.size()
                       : body.size() > request.bytes)
    return fail(ErrorCode::kCorrupt, request.name + " has an unexpected size");
  return storage::ObjectResponse{request.position ? body.slice(*request.position, request.bytes)
                                                  : body};
}

}  // namespace

Result<storage::ObjectResponse> SimBucket::serve(const storage::ObjectRequest& request) {
  using enum storage::ObjectOperation;
  ++request_counts[request.operation];
  if (is_down || (refuses_puts && request.operation == kPut))
    return fail(ErrorCode::kTimedOut, "the bucket is down");
  if (denied.contains(request.operation)) return fail(ErrorCode::kPermission, "access denied");
  if (request.operation == kGet) return get_object(*this, request);
  if (request.operation == kList) return list_page(*this, request);
  if (request.operation == kDelete) {
    objects.erase(request.name);
  } else {
    const SharedBytes body = SharedBytes::own(request.body.flatten());
    CHECK_MSG(objects.emplace(request.name, body).first->second == body,
              request.name + " has got other bytes");
  }
  return storage::ObjectResponse();
}

}  // namespace millrace::sim
