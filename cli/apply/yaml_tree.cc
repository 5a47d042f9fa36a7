#include "cli/apply/yaml_tree.h"

#include <absl/strings/str_replace.h>
#include <fmt/format.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/parser.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <sstream>

#include "base/settings/settings_text.h"
#include "base/utf8.h"
#include "cli/text/nearest.h"

namespace millrace::cli {

namespace {

/// Finds what a word processor or a web page has left in a value without quotes. An ACL with such a
/// name would match nobody.
std::optional<std::string> pasted_text_mistake(const std::string& value) {
  for (const char* quote : {"\u201c", "\u201d", "\u201e", "\u2018", "\u201a", "\u00ab"}) {
    if (value.starts_with(quote))
      return "typographic quotes would be part of the value; use \" instead";
  }
  for (const auto& [character, code] : {std::pair{"\u00a0", "00A0"},
                                        {"\u00ad", "00AD"},
                                        {"\u200b", "200B"},
                                        {"\u200e", "200E"},
                                        {"\u202f", "202F"},
                                        {"\u2060", "2060"},
                                        {"\u3000", "3000"},
                                        {"\ufeff", "FEFF"}}) {
    if (value.find(character) != std::string::npos)
      return fmt::format(
          "the invisible character U+{} would be part of the value; if that is intended, put the "
          "value in quotes",
          code);
  }
  return std::nullopt;
}

/// yaml-cpp places an empty value at the next token. Returns the line of the token before `mark`.
int line_of_previous_token(std::string_view text, const YAML::Mark& mark) {
  text = text.substr(0, static_cast<std::size_t>(mark.pos));
  for (auto end = text.rfind('\n'); end != std::string_view::npos; end = text.rfind('\n')) {
    const auto first = text.find_first_not_of(" \t", end + 1);
    if (first != std::string_view::npos && text[first] != '#') break;
    text = text.substr(0, end);
  }
  return static_cast<int>(std::ranges::count(text, '\n')) + 1;
}

/// Builds trees from yaml-cpp's events. Its own trees have no limits and allow duplicate keys. Only
/// an exception can stop its parser.
class YamlTreeBuilder final : public YAML::EventHandler {
 public:
  YamlTreeBuilder(std::string file, std::string_view text, std::size_t& tree_bytes)
      : file_(std::move(file)), text_(text), tree_bytes_(tree_bytes) {}

  void OnDocumentStart(const YAML::Mark& mark) override {
    // The parser does not consume a stray comma, and would report empty documents for ever.
    if (mark.pos == document_start_) refuse(mark.line + 1, "unexpected character");
    document_start_ = mark.pos;
    anchors_.clear();
  }
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    if (!open_.empty() && open_.back().first.kind == YamlNode::Kind::kList)
      refuse(line_of_previous_token(text_, mark),
             "the list item has no value; if you mean the word null, put it in quotes");
    add(make(YamlNode::Kind::kNull, mark, ""), anchor);
  }
  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                const std::string& value) override {
    const bool is_unquoted = tag == "?";
    if (const auto mistake = is_unquoted ? pasted_text_mistake(value) : std::nullopt)
      refuse(mark.line + 1, *mistake);
    if (!is_utf8(value))  // yaml-cpp decodes these two as ISO 8859-1
      refuse(mark.line + 1, R"(the escapes \_ and \N are not supported; write \xA0 or \x85)");
    add(make(YamlNode::Kind::kScalar, mark, tag, value), anchor);
  }
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    line_ = mark.line + 1;
    const auto found = anchors_.find(anchor);
    if (found == anchors_.end()) refuse(line_, "the alias refers to a value that contains it");
    charge(found->second, open_.size());
    add(found->second, YAML::NullAnchor);
  }
  void OnSequenceStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value) override {
    open_.emplace_back(make(YamlNode::Kind::kList, mark, tag), anchor);
  }
  void OnSequenceEnd() override { close(); }
  void OnMapStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value) override {
    open_.emplace_back(make(YamlNode::Kind::kMap, mark, tag), anchor);
  }
  void OnMapEnd() override {
    auto& children = open_.back().first.children;
    children = entries_of(std::move(children));
    close();
  }

  [[nodiscard]] int last_line() const { return line_; }
  std::vector<YamlNode> take() { return std::move(documents_); }

 private:
  [[noreturn]] static void refuse(int line, const std::string& why) {
    YAML::Mark mark;
    mark.line = line - 1;
    throw YAML::ParserException(mark, why);
  }

  static std::vector<YamlNode> entries_of(std::vector<YamlNode> keys_and_values) {
    std::vector<YamlNode> entries;
    std::vector<YamlNode> merged;
    std::set<std::string> keys;
    for (std::size_t i = 0; i + 1 < keys_and_values.size(); i += 2) {
      const YamlNode& key = keys_and_values[i];
      YamlNode& value = keys_and_values[i + 1];
      if (key.kind != YamlNode::Kind::kScalar) refuse(key.where.line, "a key has to be text");
      if (!keys.insert(key.text).second)
        refuse(key.where.line, fmt::format("the key '{}' appears twice", key.text));
      value.key = key.text;
      value.where = key.where;
      if (key.text == "<<" && value.kind == YamlNode::Kind::kList) {
        merged = std::move(value.children);
      } else {
        (key.text == "<<" ? merged : entries).push_back(std::move(value));
      }
    }
    for (YamlNode& map : merged) {
      if (map.kind != YamlNode::Kind::kMap)
        refuse(map.where.line, "<< takes a map or a list of maps");
      for (YamlNode& entry : map.children) {
        if (keys.insert(entry.key).second) entries.push_back(std::move(entry));
      }
    }
    return entries;
  }

  YamlNode make(YamlNode::Kind kind, const YAML::Mark& mark, const std::string& tag,
                const std::string& text = "") {
    line_ = mark.line + 1;
    const bool is_standard = tag.starts_with("tag:yaml.org,2002:") && !tag.ends_with(":binary");
    if (tag.size() > 1 && !is_standard)
      refuse(line_, fmt::format("the tag {} is not supported", tag));
    YamlNode node{kind, {file_, line_}, text};
    charge(node, open_.size());
    return node;
  }

  void charge(const YamlNode& node, std::size_t depth) {
    if (depth > kYamlDepthMax)
      refuse(line_, fmt::format("values are nested more than {} levels deep", kYamlDepthMax));
    tree_bytes_ += sizeof(node) + file_.size() + node.key.size() + node.text.size();
    if (tree_bytes_ > kYamlTreeBytesMax)
      refuse(line_,
             fmt::format("values and aliases expand to more than {} MiB", kYamlTreeBytesMax >> 20));
    for (const YamlNode& child : node.children) charge(child, depth + 1);
  }

  void close() {
    auto [node, anchor] = std::move(open_.back());
    open_.pop_back();
    add(std::move(node), anchor);
  }

  void add(YamlNode node, YAML::anchor_t anchor) {
    if (anchor != YAML::NullAnchor) {
      charge(node, 0);
      anchors_[anchor] = node;
    }
    if (!open_.empty()) {
      open_.back().first.children.push_back(std::move(node));
    } else if (node.kind != YamlNode::Kind::kNull) {
      documents_.push_back(std::move(node));
    }
  }

  const std::string file_;
  const std::string_view text_;
  std::size_t& tree_bytes_;
  std::vector<std::pair<YamlNode, YAML::anchor_t>> open_;
  std::map<YAML::anchor_t, YamlNode> anchors_;
  std::vector<YamlNode> documents_;
  int line_ = 1;
  int document_start_ = -1;
};

std::string yaml_syntax_hint(const std::string& message, const std::string& text) {
  namespace messages = YAML::ErrorMsg;
  if (message == messages::ALIAS_NOT_FOUND) return "write the wildcard in quotes: \"*\"";
  if (text.starts_with("```")) return "remove the Markdown fences";
  if (text.find("\u00a0") != std::string::npos)
    return "replace the file's non-breaking spaces (U+00A0) with ordinary ones";
  if (text.find("\n\t") != std::string::npos) return "indent with spaces, not with tabs";
  if (message == messages::END_OF_MAP || message == messages::END_OF_SEQ ||
      message == messages::MAP_VALUE || message == messages::BLOCK_ENTRY)
    return "check the colons and the indentation, with spaces only, of this line and the one "
           "before";
  return "";
}

}  // namespace

const YamlNode* YamlNode::find(std::string_view name) const {
  const auto found = std::ranges::find(children, name, &YamlNode::key);
  return found == children.end() ? nullptr : &*found;
}

Answer<std::string> YamlNode::scalar() const {
  if (kind == Kind::kScalar) return text;
  const std::string subject = key.empty() ? "the list item" : key;
  if (kind != Kind::kNull) return file_mistake(where, subject + " takes a single value");
  return file_mistake(where, subject + " has no value",
                      "if you mean the word null, put it in quotes");
}

Answer<std::vector<std::string>> YamlNode::scalars() const {
  if (kind != Kind::kList) {
    CLI_LET(only, scalar());
    return std::vector{only};
  }
  std::vector<std::string> texts;
  for (const YamlNode& child : children) {
    CLI_LET(each, child.scalar());
    texts.push_back(std::move(each));
  }
  return texts;
}

Answer<void> YamlNode::check_keys(std::string_view what,
                                  const std::vector<std::string>& known) const {
  const auto all_keys = [&] { return fmt::format("its keys are {}", fmt::join(known, ", ")); };
  if (kind != Kind::kMap)
    return file_mistake(where, fmt::format("{} has to consist of KEY: VALUE", what), all_keys());
  for (const YamlNode& child : children) {
    if (std::ranges::count(known, child.key) > 0) continue;
    const std::string nearest = did_you_mean(child.key, known);
    return file_mistake(child.where, fmt::format("{} has no key '{}'", what, child.key),
                        nearest.empty() ? all_keys() : nearest);
  }
  return {};
}

Answer<std::vector<YamlNode>> parse_yaml(const SpecFile& file, std::size_t& tree_bytes) {
  const auto decoded = decode_settings_text(file.bytes, file.name);
  // yaml-cpp takes the byte 4 for the end of its input.
  if (!decoded || decoded->find('\x04') != std::string::npos)
    return file_mistake({file.name}, "the file is not text", "save it as UTF-8");
  std::string text = absl::StrReplaceAll(*decoded, {{"\r\n", "\n"}, {"\r", "\n"}});
  absl::StrReplaceAll({{"\n\ufeff", "\n"}}, &text);  // byte order marks of concatenated files
  const auto marks =
      std::ranges::count_if(text, [](char c) { return c == '[' || c == '{' || c == ','; });
  if (static_cast<std::size_t>(marks) > kYamlFlowMarksMax)
    return file_mistake(
        {file.name},
        fmt::format("the file has more than {} brackets and commas", kYamlFlowMarksMax),
        "split it");
  // Without an end marker, yaml-cpp lets an unclosed quote swallow the rest of the file.
  std::istringstream stream(text + "\n...\n");
  YamlTreeBuilder builder(file.name, text, tree_bytes);
  try {
    YAML::Parser parser(stream);
    while (parser.HandleNextDocument(builder)) {
    }
  } catch (const YAML::Exception& error) {
    if (error.mark.is_null() || error.mark.line > std::ranges::count(text, '\n'))
      return file_mistake({file.name, builder.last_line()},
                          "a quote or a bracket near this line is not closed");
    return file_mistake({file.name, error.mark.line + 1}, error.msg,
                        yaml_syntax_hint(error.msg, text));
  }
  return builder.take();
}

}  // namespace millrace::cli
