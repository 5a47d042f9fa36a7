#pragma once

#include <functional>
#include <string>
#include <vector>

#include "cli/problem.h"
#include "controller/metadata/command.h"

namespace millrace::cli {

/// Asks for the password of a user that the command line does not tell.
using PasswordSource = std::function<Answer<std::string>(const std::string& user)>;

/// Users as kafka-storage takes them with --add-scram:
/// `SCRAM-SHA-256=[name=admin,password=...,iterations=8192]`, or instead of the password the salt
/// and the salted password in base64. Values may stand in double quotes, and then have commas.
/// Problems name what is wrong, and never show the text, which has the password.
Answer<std::vector<controller::ScramChange>> parse_add_scram(const std::vector<std::string>& texts,
                                                             const PasswordSource& ask);

}  // namespace millrace::cli
