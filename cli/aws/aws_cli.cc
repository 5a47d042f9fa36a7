#include "cli/aws/aws_cli.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <cstring>

#include "cli/tls/descriptor.h"

namespace millrace::cli {
namespace {

/// Limit for the error output of the aws command.
constexpr std::size_t kAwsMessageBytesMax = 2000;

Problem cannot_run_aws(int error) {
  return {ExitCode::kFailed, "NO_AWS_COMMAND", "aws",
          fmt::format("cannot run the command aws: {}", std::strerror(error)),
          "install version 2 of the AWS command line, such as Debian's package awscli"};
}

std::vector<char*> argv_of(AwsCli::Words& words) {
  std::vector<char*> argv;
  argv.reserve(words.size() + 1);
  for (auto& word : words) argv.push_back(word.data());
  argv.push_back(nullptr);
  return argv;
}

/// These variables override the settings of a profile with which the aws command would prompt, or
/// print what this program cannot read.
AwsCli::Words aws_environment() {
  const AwsCli::Words overrides{"AWS_CLI_AUTO_PROMPT=off", "AWS_CLI_ERROR_FORMAT=legacy",
                                "AWS_CLI_OUTPUT_ENCODING=UTF-8", "AWS_PAGER="};
  AwsCli::Words all = overrides;
  for (char* const* each = environ; *each != nullptr; ++each) {
    const std::string_view variable(*each);
    const std::string_view name = variable.substr(0, variable.find('=') + 1);
    if (std::ranges::none_of(overrides,
                             [&](const std::string& own) { return own.starts_with(name); }))
      all.emplace_back(variable);
  }
  return all;
}

std::string captured_text(const Descriptor& file) {
  std::string text;
  std::array<char, 65'536> buffer{};
  for (;;) {
    const auto size =
        ::pread(file.number(), buffer.data(), buffer.size(), static_cast<off_t>(text.size()));
    if (size <= 0) return text;
    text.append(buffer.data(), static_cast<std::size_t>(size));
  }
}

struct AwsRun {
  bool succeeded = false;
  std::string out;
  std::string err;
};

Answer<AwsRun> run_captured(AwsCli::Words line, const std::string& input) {
  const Descriptor in(::memfd_create("in", MFD_CLOEXEC));
  const Descriptor out(::memfd_create("out", MFD_CLOEXEC));
  const Descriptor err(::memfd_create("err", MFD_CLOEXEC));
  if (::pwrite(in.number(), input.data(), input.size(), 0) != std::ssize(input))
    return problem(cannot_run_aws(errno));
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, in.number(), STDIN_FILENO);
  posix_spawn_file_actions_adddup2(&actions, out.number(), STDOUT_FILENO);
  posix_spawn_file_actions_adddup2(&actions, err.number(), STDERR_FILENO);
  pid_t child = 0;
  AwsCli::Words environment = aws_environment();
  const int error = posix_spawnp(&child, "aws", &actions, nullptr, argv_of(line).data(),
                                 argv_of(environment).data());
  posix_spawn_file_actions_destroy(&actions);
  if (error != 0) return problem(cannot_run_aws(error));
  int status = 0;
  if (::waitpid(child, &status, 0) != child) return problem(cannot_run_aws(errno));
  return AwsRun{status == 0, captured_text(out), captured_text(err)};
}

/// Extracts CODE from "An error occurred (CODE) when calling ...".
std::string aws_error_code(const std::string& message) {
  constexpr std::string_view kBefore = "error occurred (";
  const auto at = message.find(kBefore);
  if (at == std::string::npos) return "AWS_FAILED";
  const auto begin = at + kBefore.size();
  return message.substr(begin, message.find(')', begin) - begin);
}

Problem aws_failure(const std::string& operation, const std::string& err) {
  auto said = err.empty() ? "it gave no reason" : err.substr(0, kAwsMessageBytesMax);
  std::ranges::replace_if(said, [](unsigned char c) { return absl::ascii_iscntrl(c); }, ' ');
  absl::RemoveExtraAsciiWhitespace(&said);
  const auto code = aws_error_code(said);
  const bool is_denied = code.starts_with("AccessDenied") || code == "UnauthorizedOperation";
  return {ExitCode::kFailed, code, operation, fmt::format("aws {} failed: {}", operation, said),
          is_denied ? "docs/operations/aws.md lists the permissions that you need" : ""};
}

}  // namespace

std::vector<Option> AwsCli::options(std::vector<Option> others) {
  others.push_back({.names = "--region",
                    .value = "REGION",
                    .text = "in place of the aws command's default region"});
  others.push_back({.names = "--profile", .value = "NAME", .text = "a profile of the aws command"});
  return others;
}

AwsCli::AwsCli(const Invocation& invocation) {
  for (const char* flag : {"--region", "--profile"}) {
    if (const auto value = invocation.text(flag)) flags_.insert(flags_.end(), {flag, *value});
  }
}

AwsCli::Words AwsCli::command_line(Words words) const {
  words.insert(words.begin(), "aws");
  words.insert(words.end(), flags_.begin(), flags_.end());
  return words;
}

std::string AwsCli::flags_text() const {
  std::string text;
  for (const auto& word : flags_) text += " " + word;
  return text;
}

Answer<Json> AwsCli::call(Words words, const std::string& input) const {
  const auto operation = words.at(0) + " " + words.at(1);
  const bool prints_json = words[0] != "s3";
  words.insert(words.end(), {"--output", "json"});
  CLI_LET(run, run_captured(command_line(std::move(words)), input));
  if (!run.succeeded) return problem(aws_failure(operation, run.err));
  if (!prints_json || absl::StripAsciiWhitespace(run.out).empty()) return Json::object();
  if (is_too_deep(run.out))
    return problem(aws_failure(
        operation,
        fmt::format("it printed JSON that is nested more than {} levels deep", kJsonDepthMax)));
  Json response = Json::parse(run.out, nullptr, /*allow_exceptions=*/false);
  if (!response.is_object()) return problem(aws_failure(operation, "it printed no JSON object"));
  return response;
}

Answer<std::optional<Json>> AwsCli::find(Words words, const std::string& absent) const {
  auto response = call(std::move(words));
  if (response) return std::optional<Json>(std::move(*response));
  if (response.error().code == absent) return std::optional<Json>();
  return problem(response.error());
}

Problem AwsCli::become(Words words) const {
  auto line = command_line(std::move(words));
  Words environment = aws_environment();
  ::execvpe("aws", argv_of(line).data(), argv_of(environment).data());
  return cannot_run_aws(errno);
}

std::string text_in(const Json& object, const std::string& key) {
  const auto found = object.find(key);
  if (found == object.end() || found->is_null()) return "";
  return found->is_string() ? found->get<std::string>() : found->dump();
}

std::vector<Json> list_in(const Json& object, const std::string& key) {
  const auto found = object.find(key);
  if (found == object.end() || !found->is_array()) return {};
  return {found->begin(), found->end()};
}

}  // namespace millrace::cli
