#pragma once

#include <functional>
#include <string>

#include "base/bytes.h"
#include "cli/client/sasl_options.h"
#include "cli/problem.h"

namespace millrace::cli {

/// Sends a token of the mechanism to a node and returns the node's response token.
using SendToken = std::function<Answer<SharedBytes>(const std::string& token)>;

/// Authenticates, after the node has accepted the mechanism. `node` is its name in messages.
/// Problems: the node violates the mechanism's protocol, or cannot prove that it knows the
/// password's keys.
Answer<void> log_in(const SaslOptions& options, const std::string& node, const SendToken& send);

}  // namespace millrace::cli
