#pragma once

#include <functional>
#include <string>
#include <vector>

#include "cli/problem.h"
#include "controller/metadata/command.h"

namespace millrace::cli {

/// Supplies a user's password when the command line does not contain it.
using PasswordSource = std::function<Answer<std::string>(const std::string& user)>;

/// Parses --add-scram values in the syntax of kafka-storage:
/// `SCRAM-SHA-256=[name=admin,password=...,iterations=8192]`, or instead of the password the salt
/// and the salted password in base64. A value in double quotes may contain commas. Errors never
/// quote the text, because it contains the password.
Answer<std::vector<controller::ScramChange>> parse_add_scram(const std::vector<std::string>& texts,
                                                             const PasswordSource& ask);

}  // namespace millrace::cli
