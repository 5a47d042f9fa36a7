#pragma once

#include <set>
#include <string>
#include <vector>

#include "cli/aws/aws_cli.h"

namespace millrace::cli {

/// Something that outlives a stack on purpose, and how to delete it.
struct Leftover {
  std::string kind;  // volume, secret, key, hosted_zone, parameters, packages or bucket
  std::string id;
  std::string description;
  std::vector<AwsCli::Words> deletion;  // requests, in order
  std::vector<std::string> names{};     // of the parameters or packages

  friend bool operator==(const Leftover&, const Leftover&) = default;
};

struct StackLeftovers {
  bool stack_exists = false;
  std::vector<Leftover> items;         // volumes first
  std::set<std::string> kept_volumes;  // that a stack uses
  std::set<std::string> kept_buckets;  // that no stack uses, and that were not named
};

/// Returns the resources that deleted stacks of this name have left, except those that a parameter
/// of any stack names. The password and its own parameter stay with such a volume. While a stack of
/// this name exists, returns only the volumes that it does not use. Problems: that stack is
/// changing or has failed, so that it does not show which volumes it needs; one of the volumes is
/// attached; a stack uses `bucket`; those of check_bucket_of_stack. Only `bucket` becomes an item
/// of the kind "bucket", which has to be emptied before its deletion.
Answer<StackLeftovers> find_leftovers(const AwsCli& aws, const std::string& stack_name,
                                      const std::optional<std::string>& bucket = {});

}  // namespace millrace::cli
