#pragma once

#include <concepts>

namespace millrace {

/// A list of types. `A() + B()` joins two lists.
template <class... Types>
struct TypeList {
  /// As in `List::As<std::variant>`.
  template <template <class...> class Template>
  using As = Template<Types...>;

  /// Calls `visit.operator()<Type>()` for each type, in order.
  template <class Visit>
  static void for_each(Visit visit) {
    (visit.template operator()<Types>(), ...);
  }

  template <class... Others>
  constexpr TypeList<Types..., Others...> operator+(TypeList<Others...> /*others*/) const {
    return {};
  }
};

template <class Type, class... Types>
concept OneOf = (std::same_as<Type, Types> || ...);

}  // namespace millrace
