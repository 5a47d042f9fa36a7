#pragma once

#include <typeinfo>

#include "base/check.h"

namespace millrace::broker {

/// A reference to a response of any type. It lets a shard route responses by their tokens alone;
/// the receiver knows which type it has requested. Valid during the call that passes it.
class AnyResponse {
 public:
  template <class Response>
  static AnyResponse of(Response& response) {
    return AnyResponse(&response);
  }

  /// Returns null if the response has another type.
  template <class Response>
  [[nodiscard]] Response* get_if() const {
    return *type_ == typeid(Response) ? static_cast<Response*>(response_) : nullptr;
  }
  /// Requires: the response has this type.
  template <class Response>
  [[nodiscard]] Response& get() const {
    auto* const response = get_if<Response>();
    CHECK(response != nullptr);
    return *response;
  }

 private:
  template <class Response>
  explicit AnyResponse(Response* response) : type_(&typeid(Response)), response_(response) {}

  const std::type_info* type_;
  void* response_;
};

}  // namespace millrace::broker
