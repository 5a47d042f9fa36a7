#include "node/console/api/list_page.h"

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <fmt/format.h>

#include <algorithm>
#include <limits>

namespace millrace::node {
namespace {

struct PageRequest {
  std::string_view search;
  const List::Column* sort = nullptr;
  bool is_descending = false;
  std::size_t offset = 0;
  std::size_t limit = 0;
};

Result<std::size_t> count_parameter(const HttpQuery& query, const std::string& name,
                                    std::size_t fallback, std::size_t max) {
  const std::string text(parameter(query, name));
  std::uint64_t count = fallback;
  if (text.empty() || (absl::SimpleAtoi(text, &count) && count <= max)) return count;
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("{} is '{}'; it takes a number from 0 to {}", name, text, max));
}

Result<const List::Column*> sort_column(const List& list, std::string_view name) {
  std::string names;
  for (const List::Column& column : list.columns) {
    if (name.empty() || name == column.name) return &column;
    names += fmt::format("{}{}", names.empty() ? "" : ", ", column.name);
  }
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("sort is '{}'; this list can be sorted by {}", name, names));
}

Result<PageRequest> parse_page_request(const List& list, const HttpQuery& query) {
  PageRequest request{parameter(query, "search")};
  ASSIGN_OR_RETURN(request.sort, sort_column(list, parameter(query, "sort")));
  const std::string_view order = parameter(query, "order");
  if (!order.empty() && order != "asc" && order != "desc")
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("order is '{}'; it takes asc or desc", order));
  request.is_descending = order == "desc";
  ASSIGN_OR_RETURN(request.offset,
                   count_parameter(query, "offset", 0, std::numeric_limits<std::int32_t>::max()));
  ASSIGN_OR_RETURN(request.limit,
                   count_parameter(query, "limit", kListItemsDefault, kListItemsMax));
  return request;
}

/// Ignores the case of ASCII letters.
bool matches_search(const List& list, std::size_t row, std::string_view search) {
  const auto lower = [](char c) { return absl::ascii_tolower(static_cast<unsigned char>(c)); };
  return search.empty() || std::ranges::any_of(list.columns, [&](const List::Column& column) {
           if (!column.is_searched) return false;
           const Cell cell = column.cell(row);
           if (const auto* const number = std::get_if<std::int64_t>(&cell))
             return std::to_string(*number) == search;
           const auto* const text = std::get_if<std::string_view>(&cell);
           return text != nullptr && !std::ranges::search(*text, search, {}, lower, lower).empty();
         });
}

}  // namespace

std::string_view parameter(const HttpQuery& query, const std::string& name) {
  const auto found = query.find(name);
  return found == query.end() ? std::string_view() : found->second;
}

Json json_of(const Cell& cell) {
  if (const auto* const flag = std::get_if<bool>(&cell)) return *flag;
  if (const auto* const number = std::get_if<std::int64_t>(&cell)) return *number;
  if (const auto* const text = std::get_if<std::string_view>(&cell)) return *text;
  return nullptr;
}

Result<Json> page_of(const List& list, const HttpQuery& query) {
  ASSIGN_OR_RETURN(const PageRequest request, parse_page_request(list, query));
  using Row = std::pair<Cell, std::size_t>;
  std::vector<Row> rows;
  rows.reserve(list.row_count);
  for (std::size_t row = 0; row < list.row_count; ++row) {
    if (matches_search(list, row, request.search) && (!list.is_visible || list.is_visible(row)))
      rows.emplace_back(request.sort->cell(row), row);
  }
  const auto comes_first = [&](const Row& a, const Row& b) {
    if (a.first.index() != b.first.index()) return a.first.index() > b.first.index();
    const auto order = a.first <=> b.first;
    return std::is_eq(order) ? a.second < b.second : std::is_gt(order) == request.is_descending;
  };
  const std::size_t end = std::min(rows.size(), request.offset + request.limit);
  std::ranges::partial_sort(rows, rows.begin() + static_cast<std::ptrdiff_t>(end), comes_first);
  Json items = Json::array();
  for (std::size_t next = request.offset; next < end; ++next) {
    Json& item = items.emplace_back(Json::object());
    for (const List::Column& column : list.columns)
      item[column.name] = json_of(column.cell(rows[next].second));
    if (list.add_details) list.add_details(rows[next].second, item);
  }
  Json page;
  page["total"] = rows.size();
  page["items"] = std::move(items);
  return page;
}

}  // namespace millrace::node
