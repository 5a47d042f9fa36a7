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

/// Both: for all credentials that `user` names; at once where the cluster can do that.
Answer<void> set_password(Client& client, const User& user, const std::string& password);
Answer<void> delete_user(Client& client, const User& user);

/// `result` is left out where it is null.
Json user_json(const User& user, const char* result);
/// Of items made by user_json(), with `result` meaning this; "" for none.
Shape user_shape(const std::string& result_text);

}  // namespace millrace::cli
