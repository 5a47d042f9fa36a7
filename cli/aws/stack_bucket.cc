#include "cli/aws/stack_bucket.h"

#include <fmt/format.h>

#include <map>
#include <ostream>

#include "cli/aws/stack.h"

namespace millrace::cli {

namespace {

constexpr int kPagesPerProgressLine = 20;

/// A page has at most 1,000 entries, which is also the limit of s3:DeleteObjects.
Answer<std::vector<Json>> first_page_of_versions(const AwsCli& aws, const std::string& bucket) {
  CLI_LET(page, aws.call({"s3api", "list-object-versions", "--bucket", bucket, "--no-paginate"}));
  std::vector<Json> versions;
  for (const char* kind : {"Versions", "DeleteMarkers"}) {
    for (const Json& each : list_in(page, kind))
      versions.push_back(
          {{"Key", text_in(each, "Key")}, {"VersionId", text_in(each, "VersionId")}});
  }
  return versions;
}

Answer<void> delete_page_of_versions(const AwsCli& aws, const std::string& bucket,
                                     const std::vector<Json>& versions) {
  // The request is too long for an argument. In ASCII, the aws command reads it in any locale.
  const Json request{{"Objects", versions}, {"Quiet", true}};
  CLI_LET(response,
          aws.call({"s3api", "delete-objects", "--bucket", bucket, "--delete", "file:///dev/stdin"},
                   request.dump(-1, ' ', /*ensure_ascii=*/true)));
  // S3 reports the errors of single objects in a successful response.
  const auto errors = list_in(response, "Errors");
  if (errors.empty()) return {};
  return problem(
      {ExitCode::kFailed, text_in(errors[0], "Code"), bucket,
       fmt::format("cannot delete s3://{}/{}: {}", bucket, text_in(errors[0], "Key"),
                   text_in(errors[0], "Message")),
       "check that you have the permission s3:DeleteObjectVersion, and run the command again"});
}

}  // namespace

Answer<void> check_bucket_of_stack(const AwsCli& aws, const std::string& bucket,
                                   const std::string& stack_name) {
  if (bucket.empty() || bucket.starts_with('-') ||
      bucket.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-") != std::string::npos)
    return problem(usage_problem("--bucket",
                                 fmt::format("'{}' is not a valid name of a bucket", bucket),
                                 "give the name alone, without s3://"));
  CLI_LET(account, current_account(aws));
  const auto response = aws.find(
      {"s3api", "get-bucket-tagging", "--bucket", bucket, "--expected-bucket-owner", account.id},
      "NoSuchTagSet");
  if (!response && response.error().code == "NoSuchBucket")
    return problem({ExitCode::kFailed, "NO_SUCH_BUCKET", bucket,
                    fmt::format("the bucket {} does not exist, so nothing was deleted", bucket),
                    "correct --bucket, or leave it out"});
  if (!response) return problem(response.error());
  std::map<std::string, std::string> tags;
  for (const Json& tag : list_in(response->value_or(Json()), "TagSet"))
    tags[text_in(tag, "Key")] = text_in(tag, "Value");
  const std::string& creator = tags["millrace:cluster"];
  const std::string& region = tags["millrace:region"];
  if (creator == stack_name && !region.empty() && region == account.region) return {};
  return problem(
      {ExitCode::kFailed, "FOREIGN_BUCKET", bucket,
       fmt::format("the bucket {} was not created by the stack {} in {}, so nothing was deleted",
                   bucket, stack_name, account.region),
       creator.empty() || region.empty()
           ? "correct --bucket, or leave it out"
           : fmt::format("its tags name the stack {} in {}", creator, region)});
}

Answer<void> delete_object_versions(const AwsCli& aws, const std::string& bucket,
                                    std::ostream& progress) {
  std::vector<Json> previous;
  std::size_t deleted = 0;
  for (int page = 1;; ++page) {
    CLI_LET(versions, first_page_of_versions(aws, bucket));
    if (versions.empty()) return {};
    if (versions == previous)
      return problem({ExitCode::kFailed, "AWS_FAILED", bucket,
                      fmt::format("the bucket {} still lists the deleted versions", bucket),
                      "run the command again"});
    CLI_TRY(delete_page_of_versions(aws, bucket, versions));
    deleted += versions.size();
    if (page % kPagesPerProgressLine == 0)
      progress << fmt::format("deleted {} object versions of {}\n", deleted, bucket) << std::flush;
    previous = std::move(versions);
  }
}

}  // namespace millrace::cli
