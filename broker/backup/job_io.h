#pragma once

#include <functional>
#include <optional>

#include "broker/backup/backup_image.h"
#include "broker/tier/tier_context.h"

namespace millrace::broker {

/// The most requests that one job has in flight.
inline constexpr std::size_t kJobRequestsMax = 16;

/// The steps of a job that takes many requests. The first one that fails ends the job, after which
/// no callback runs. Owned by the job.
class JobIo {
 public:
  using Done = std::function<void()>;
  template <class Value>
  using DoneWith = std::function<void(const Value&)>;
  using Listing = std::vector<storage::ListedObject>;
  using OnPage = std::function<void(const Listing&, const Done&)>;

  explicit JobIo(TierContext& context) : context_(context) {}

  [[nodiscard]] TierContext& context() const { return context_; }
  [[nodiscard]] const CallbackScope& scope() const { return scope_; }
  /// Set once the job has ended.
  [[nodiscard]] const std::optional<Status>& outcome() const { return outcome_; }
  void finish(Status outcome = {});

  void send(storage::ObjectRequest request, DoneWith<storage::ObjectResponse> done);
  /// Errors of single items do not end the job.
  void submit(controller::Command command, DoneWith<controller::CommandResult> done);
  /// `on_page` calls its second argument when it is ready for the next page. A page may take
  /// minutes, as in S3 where it has to pass many delete markers.
  void list(const std::string& prefix, const OnPage& on_page, const Done& done);
  /// For a folder of backups or of stores.
  void list_all(const std::string& prefix, DoneWith<Listing> done);
  void load_backup(const storage::ListedObject& object, DoneWith<BackupImage> done);
  /// Runs `step` for each number below `count`, several at a time. A step must not call its second
  /// argument before it returns.
  void for_each(std::size_t count, std::function<void(std::size_t, const Done&)> step, Done done);

  /// Runs `work`, which owns all that it uses, on the I/O pool.
  template <class Work, class OnResult>
  void compute(Work work, OnResult done) {
    context_.io.compute(
        scope_, /*is_background=*/true,
        [work = std::move(work)](storage::FileSystem& /*files*/) { return work(); },
        std::move(done));
  }
  /// Reads an object, and decodes it on the I/O pool. `done` also gets the errors that concern only
  /// this object. An object that seems corrupt is read again, because only the response may have
  /// been.
  template <class Decode, class OnResult>
  void read(storage::ObjectRequest request, const Decode& decode, const OnResult& done,
            int retries = kCorruptReadRetries) {
    using Decoded = std::invoke_result_t<Decode, SharedBytes>;
    const auto on_decoded = [this, request, decode, done, retries](const Decoded& decoded) {
      if (decoded || retries == 0 || decoded.error().code != ErrorCode::kCorrupt)
        return done(decoded);
      read(request, decode, done, retries - 1);
    };
    const auto charge =
        std::make_shared<MemoryCharge>(context_.shard.config.tier->blocks, request.bytes);
    context_.io.send(
        scope_, with_timeout(std::move(request)),
        [this, decode, done, on_decoded, charge](const Result<storage::ObjectResponse>& response) {
          if (response)
            return compute([decode, charge, body = response->body] { return decode(body); },
                           on_decoded);
          const ErrorCode code = response.error().code;
          if (code != ErrorCode::kNotFound && code != ErrorCode::kCorrupt &&
              code != ErrorCode::kUnsupported)
            return finish(fail(response.error()));
          done(Decoded(fail(response.error())));
        });
  }
  void read_offset_list(const controller::OffsetList& list,
                        const DoneWith<Result<std::vector<storage::SavedGroup>>>& done);

 private:
  static constexpr int kCorruptReadRetries = 3;

  static storage::ObjectRequest with_timeout(storage::ObjectRequest request);
  void send_as_is(storage::ObjectRequest request, DoneWith<storage::ObjectResponse> done);
  void list_from(storage::ObjectRequest request, const OnPage& on_page, const Done& done);

  TierContext& context_;
  CallbackScope scope_;
  std::optional<Status> outcome_;
};

}  // namespace millrace::broker
