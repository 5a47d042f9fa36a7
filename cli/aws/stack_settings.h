#pragma once

#include <string>

#include "cli/aws/stack.h"

/// The stack's parameter Settings, which has NAME=VALUE pairs for the nodes' file. A pair ends at
/// white space that a name with a dot and "=" follow, as in deploy/aws/boot/settings.sh.
namespace millrace::cli {

/// --setting
Option stack_setting_option();

/// Applies --setting and --unset-setting to the parameter, and checks it if the command line has
/// changed it. Problems: a setting is unknown, has an invalid value, or belongs to the stack.
Answer<void> apply_setting_options(const Invocation& invocation, StackParameters& parameters);

}  // namespace millrace::cli
