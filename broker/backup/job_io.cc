#include "broker/backup/job_io.h"

#include <fmt/format.h>

namespace millrace::broker {

namespace {

constexpr std::size_t kListedBackupsMax = 10 * controller::kBackupsMax;
constexpr Duration kListingPageTimeout = std::chrono::minutes(10);

struct ParallelSteps {
  std::size_t count = 0;
  std::function<void(std::size_t, const JobIo::Done&)> step;
  JobIo::Done done;
  std::size_t started = 0;
  std::size_t finished = 0;
};

void start_steps(const std::shared_ptr<ParallelSteps>& steps) {
  if (steps->finished == steps->count) return steps->done();
  while (steps->started < std::min(steps->count, steps->finished + kJobRequestsMax)) {
    steps->step(steps->started++, [steps] {
      ++steps->finished;
      start_steps(steps);
    });
  }
}

}  // namespace

/// An operator who waits for a command learns the cause of a failure after this time.
storage::ObjectRequest JobIo::with_timeout(storage::ObjectRequest request) {
  constexpr std::size_t kBytesPerSecondMin = 1 << 20;
  request.timeout =
      std::chrono::seconds(20 + (request.bytes + request.body.size()) / kBytesPerSecondMin);
  return request;
}

void JobIo::finish(Status outcome) {
  if (!outcome_) outcome_ = std::move(outcome);
  scope_.alive.reset();
}

void JobIo::send(storage::ObjectRequest request, DoneWith<storage::ObjectResponse> done) {
  send_as_is(with_timeout(std::move(request)), std::move(done));
}

void JobIo::send_as_is(storage::ObjectRequest request, DoneWith<storage::ObjectResponse> done) {
  if (outcome_) return;
  context_.io.send(scope_, std::move(request),
                   [this, done = std::move(done)](const auto& response) {
                     response ? done(*response) : finish(fail(response.error()));
                   });
}

void JobIo::submit(controller::Command command, DoneWith<controller::CommandResult> done) {
  if (outcome_) return;
  context_.requests.submit(scope_, std::move(command),
                           [this, done = std::move(done)](const auto& result) {
                             result.error ? finish(fail(*result.error)) : done(result);
                           });
}

void JobIo::list(const std::string& prefix, const OnPage& on_page, const Done& done) {
  list_from({.operation = storage::ObjectOperation::kList,
             .name = prefix,
             .timeout = kListingPageTimeout},
            on_page, done);
}

void JobIo::list_from(storage::ObjectRequest request, const OnPage& on_page, const Done& done) {
  send_as_is(request, [this, request, on_page, done](const storage::ObjectResponse& page) mutable {
    request.page_token = page.next_page_token;
    on_page(page.objects, [this, request, on_page, done] {
      request.page_token.empty() ? done() : list_from(request, on_page, done);
    });
  });
}

void JobIo::list_all(const std::string& prefix, DoneWith<Listing> done) {
  const auto all = std::make_shared<Listing>();
  const auto on_page = [this, prefix, all](const Listing& page, const Done& next) {
    all->insert(all->end(), page.begin(), page.end());
    if (all->size() <= kListedBackupsMax) return next();
    finish(fail(
        ErrorCode::kPolicyViolation,
        fmt::format("{} has more than {} objects; delete the oldest", prefix, kListedBackupsMax)));
  };
  list_from(with_timeout({storage::ObjectOperation::kList, prefix}), on_page,
            [all, done = std::move(done)] { done(*all); });
}

void JobIo::load_backup(const storage::ListedObject& object, DoneWith<BackupImage> done) {
  read(
      {.name = object.name,
       .bytes = std::min<std::uint64_t>(object.bytes, storage::kBackupObjectBytesMax)},
      [name = object.name](const SharedBytes& body) { return BackupImage::decode(body, name); },
      [this, done = std::move(done)](const Result<BackupImage>& backup) {
        backup
            ? done(*backup)
            : finish(fail(backup.error().code, "a backup cannot be read (--at chooses another): " +
                                                   backup.error().message));
      });
}

void JobIo::read_offset_list(const controller::OffsetList& list,
                             const DoneWith<Result<std::vector<storage::SavedGroup>>>& done) {
  read(
      {.name = list.name, .bytes = std::min(list.bytes, storage::kBackupObjectBytesMax)},
      [name = list.name](const SharedBytes& body) {
        return storage::decode_offset_list(body, name);
      },
      done);
}

void JobIo::for_each(std::size_t count, std::function<void(std::size_t, const Done&)> step,
                     Done done) {
  if (!outcome_)
    start_steps(
        std::make_shared<ParallelSteps>(ParallelSteps{count, std::move(step), std::move(done)}));
}

}  // namespace millrace::broker
