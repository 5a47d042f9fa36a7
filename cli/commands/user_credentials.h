#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cli/client/client.h"
#include "cli/client/scram_mechanism.h"
#include "cli/output/json.h"
#include "cli/output/shape.h"

/// What the commands about users share.
namespace millrace::cli {

/// A password of a user for one mechanism, as far as a cluster tells of it.
struct UserCredential {
  std::int8_t mechanism = 0;
  std::int32_t iterations = 0;
};
struct User {
  std::string name;
  std::vector<UserCredential> credentials;
};

struct FoundUsers {
  std::vector<User> users;       // by name
  std::vector<Problem> missing;  // those that were asked for and do not exist
};
/// All, or those that are named.
Answer<FoundUsers> find_users(Client& client, const std::vector<std::string>& names);

Answer<void> set_password(Client& client, const std::string& user, const ScramMechanism& mechanism,
                          const std::string& password, std::int32_t iterations);
Answer<void> delete_credential(Client& client, const std::string& user, std::int8_t mechanism);

/// `result` is left out where it is null.
Json user_json(const User& user, const char* result);
/// Of items made by user_json(), with `result` meaning this; "" for none.
Shape user_shape(const std::string& result_text);

}  // namespace millrace::cli
