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

/// A user's SCRAM credential for one mechanism, as far as the cluster reveals it.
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
  std::vector<Problem> missing;  // requested users that do not exist
};
/// Returns the users in `names`, or all users if it is empty.
Answer<FoundUsers> find_users(Client& client, const std::vector<std::string>& names);

/// Both functions change every credential of `user`, in one request if the cluster supports that.
Answer<void> set_password(Client& client, const User& user, const std::string& password);
Answer<void> delete_user(Client& client, const User& user);

/// `result` is left out where it is null.
Json user_json(const User& user, const char* result);
/// The shape of user_json() items. `result_text` describes the field `result`; "" omits the field.
Shape user_shape(const std::string& result_text);

}  // namespace millrace::cli
