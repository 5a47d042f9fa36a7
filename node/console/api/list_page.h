#pragma once

#include <cmath>
#include <cstdint>
#include <functional>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <type_traits>
#include <variant>
#include <vector>

#include "base/result.h"

/// Searching, sorting and paging, which all lists of the JSON API share.
namespace millrace::node {

using Json = nlohmann::ordered_json;
using HttpQuery = std::map<std::string, std::string>;

inline constexpr std::size_t kListItemsDefault = 100;
inline constexpr std::size_t kListItemsMax = 1'000;

/// A value by which a list can be sorted. The first alternative means unknown.
using Cell = std::variant<std::monostate, bool, std::int64_t, std::string_view>;

/// Returns the number, rounded, if it is known.
template <class Number>
Cell number_if(bool is_known, Number number) {
  if (!is_known) return {};
  if constexpr (std::is_floating_point_v<Number>) number = std::round(number);
  return static_cast<std::int64_t>(number);
}
/// Returns the text, unless it is empty.
inline Cell text_if_any(std::string_view text) {
  return text.empty() ? Cell() : Cell(text);
}
Json json_of(const Cell& cell);
/// Returns the value, rounded to a multiple of 1 / `scale`, if it is known.
inline Json rounded_if(bool is_known, double value, double scale) {
  return is_known ? Json(std::round(value * scale) / scale) : Json();
}

/// A list whose rows are numbered from 0. Its cells are computed only as needed, so that a page of
/// a long list is cheap.
struct List {
  struct Column {
    const char* name;
    std::function<Cell(std::size_t row)> cell;
    bool is_searched = false;
  };

  std::size_t row_count = 0;
  std::vector<Column> columns;  // the first is the default order
  std::function<bool(std::size_t row)> is_visible = nullptr;
  /// Adds the fields that are no columns.
  std::function<void(std::size_t row, Json& item)> add_details = nullptr;
};

/// Returns {"total": N, "items": [...]} for the parameters search, sort, order, offset and limit.
/// Unknown values come last in either order, and equal ones keep the order of their rows. Errors:
/// kInvalidArgument.
Result<Json> page_of(const List& list, const HttpQuery& query);

/// Returns an empty text if the query lacks the parameter.
std::string_view parameter(const HttpQuery& query, const std::string& name);

}  // namespace millrace::node
