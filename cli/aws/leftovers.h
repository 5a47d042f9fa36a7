#pragma once

#include <set>
#include <string>
#include <vector>

#include "cli/aws/aws_cli.h"

namespace millrace::cli {

/// Something that outlives a stack on purpose, and how to delete it.
struct Leftover {
  std::string kind;  // volume, secret, key, hosted_zone, parameters or packages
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
};

/// Returns the resources that deleted stacks of this name have left, except those that a parameter
/// of any stack names. The password and its own parameter stay with such a volume. While a stack of
/// this name exists, returns only the volumes that it does not use. Problems: that stack is
/// changing or has failed, so that it does not show which volumes it needs; one of the volumes is
/// attached.
Answer<StackLeftovers> find_leftovers(const AwsCli& aws, const std::string& stack_name);

}  // namespace millrace::cli
