// Reads YAML with the event parser of LibYAML. That library limits neither nesting nor aliases and leaves the types of
// scalars to its caller, so this file has the limits, the core schema of YAML 1.2, and merge keys.
#include <fmt/format.h>
#include <yaml.h>

#include <algorithm>
#include <charconv>
#include <deque>
#include <limits>
#include <unordered_map>
#include <unordered_set>

#include "kernel/data/cell_format.h"
#include "runtime/sidecars/parse/documents.h"
#include "runtime/sidecars/parse/yaml_disguise.h"

namespace m31::runtime {
namespace {

using data::DocumentMark;
using data::PackedCell;

constexpr std::uint64_t aliased_bytes_max = std::uint64_t{64} << 20, yaml_node_bytes = 32;
constexpr std::string_view standard_tags = "tag:yaml.org,2002:";

// An alias shares the node of its anchor, so nothing is expanded before its size is known.
struct YamlNode {
  enum class Kind : std::uint8_t { plain, string, list, map } kind = Kind::plain;
  unsigned levels = 0;
  std::uint64_t expanded_bytes = yaml_node_bytes;
  std::string text;
  std::vector<const YamlNode*> children;  // In a map, keys and values alternate.

  void count(const YamlNode& child) {
    levels = std::max(levels, child.levels + 1);
    expanded_bytes += child.expanded_bytes;
  }
  void add(const YamlNode& child) {
    count(child);
    children.push_back(&child);
  }
};

std::string yaml_string(const yaml_char_t* text) { return text ? reinterpret_cast<const char*>(text) : ""; }

// Returns the value of a plain scalar that is neither a string nor a decimal number.
std::optional<PackedCell> special_scalar(std::string_view text) {
  const auto is = [&](auto... spellings) { return ((text == spellings) || ...); };
  constexpr double infinity = std::numeric_limits<double>::infinity();
  if (is("", "~", "null", "Null", "NULL")) return PackedCell{};
  if (is("true", "True", "TRUE")) return PackedCell{PackedCell::Kind::boolean, 1};
  if (is("false", "False", "FALSE")) return PackedCell{PackedCell::Kind::boolean, 0};
  if (is(".inf", ".Inf", ".INF", "+.inf", "+.Inf", "+.INF")) return PackedCell::of(infinity);
  if (is("-.inf", "-.Inf", "-.INF")) return PackedCell::of(-infinity);
  if (is(".nan", ".NaN", ".NAN")) return PackedCell::of(std::numeric_limits<double>::quiet_NaN());
  if (!text.starts_with("0x") && !text.starts_with("0o")) return std::nullopt;
  PackedCell number{PackedCell::Kind::integer};
  const auto [end, error] = std::from_chars(text.begin() + 2, text.end(), number.bits, text[1] == 'x' ? 16 : 8);
  return error == std::errc() && end == text.end() && number.integer() >= 0 ? std::optional(number) : std::nullopt;
}

void write_yaml_node(const YamlNode& node, DocumentWriter& out) {
  if (node.kind == YamlNode::Kind::string) return out.string(node.text);
  if (node.kind == YamlNode::Kind::plain) {
    if (const auto value = special_scalar(node.text)) return out.scalar(*value);
    data::CellNumber number;
    return data::read_number(node.text, number) ? out.cell(node.text) : out.string(node.text);
  }
  const bool is_map = node.kind == YamlNode::Kind::map;
  out.mark(is_map ? DocumentMark::map : DocumentMark::list);
  for (std::size_t i = 0; i < node.children.size(); ++i)
    is_map&& i % 2 == 0 ? out.key(node.children[i]->text) : write_yaml_node(*node.children[i], out);
  out.mark(DocumentMark::end);
}

class YamlReader {
 public:
  YamlReader(std::string_view text, DocumentWriter& out) : disguise_(text), out_(out) {
    if (!yaml_parser_initialize(&parser_)) throw std::bad_alloc();
    yaml_parser_set_input_string(&parser_, reinterpret_cast<const unsigned char*>(text_.data()), text_.size());
  }
  YamlReader(const YamlReader&) = delete;
  YamlReader& operator=(const YamlReader&) = delete;
  ~YamlReader() {
    yaml_event_delete(&event_);
    yaml_parser_delete(&parser_);
  }

  void write_documents() {
    out_.mark(DocumentMark::list);
    while (next() != YAML_STREAM_END_EVENT) {
      if (event_.type != YAML_DOCUMENT_START_EVENT) continue;
      next();
      write_yaml_node(read_node(0), out_);
      anchors_.clear();
      nodes_.clear();
    }
    out_.mark(DocumentMark::end);
  }

 private:
  [[noreturn]] static void fail(const yaml_mark_t& at, std::string_view problem) {
    throw DocumentError(at.line + 1, at.column + 1, problem);
  }

  yaml_event_type_t next() {
    yaml_event_delete(&event_);
    if (yaml_parser_parse(&parser_, &event_)) return event_.type;
    if (parser_.error == YAML_MEMORY_ERROR || !parser_.problem) throw std::bad_alloc();
    std::string problem = parser_.problem;
    if (parser_.error == YAML_READER_ERROR)
      throw DocumentError(
          fmt::format("line {}: {}", std::ranges::count(text_.substr(0, parser_.problem_offset), '\n') + 1, problem));
    if (problem.contains("cannot start any token"))
      problem += ": indent with spaces instead of tabs, and quote a value that begins with @, % or `";
    else if (problem.contains("mapping values"))
      problem += ": check the indentation, and quote a value that contains a colon";
    else if (parser_.context)
      problem += fmt::format(" {} that begins on line {}", parser_.context, parser_.context_mark.line + 1);
    fail(parser_.problem_mark, problem);
  }

  // Reads the node that begins with the current event.
  const YamlNode& read_node(unsigned level) {
    if (event_.type == YAML_ALIAS_EVENT) return read_alias(level);
    const bool is_scalar = event_.type == YAML_SCALAR_EVENT, is_list = event_.type == YAML_SEQUENCE_START_EVENT;
    const auto properties = [&](const auto& of) {
      return std::pair(yaml_string(of.anchor), disguise_.restored(yaml_string(of.tag)));
    };
    const auto [anchor, tag] = is_scalar ? properties(event_.data.scalar)
                               : is_list ? properties(event_.data.sequence_start)
                                         : properties(event_.data.mapping_start);
    if (!is_scalar && level >= data::document_levels_max) fail(event_.start_mark, about_deep_nesting());
    anchors_.erase(anchor);
    const YamlNode& node = with_tag(tag, is_scalar ? read_scalar(tag) : is_list ? read_list(level) : read_map(level));
    if (!anchor.empty()) anchors_.try_emplace(anchor, &node);
    return node;
  }

  const YamlNode& read_alias(unsigned level) {
    const std::string name = yaml_string(event_.data.alias.anchor);
    const auto found = anchors_.find(name);
    if (found == anchors_.end())
      fail(event_.start_mark,
           fmt::format("the alias *{} refers to no value that ends before it: quote it if it is a string",
                       disguise_.restored(name)));
    if (level + found->second->levels > data::document_levels_max) fail(event_.start_mark, about_deep_nesting());
    aliased_bytes_ += found->second->expanded_bytes;
    if (aliased_bytes_ > aliased_bytes_max)
      fail(event_.start_mark, fmt::format("the aliases expand to more than {} MiB", aliased_bytes_max >> 20));
    return *found->second;
  }

  YamlNode& make(YamlNode::Kind kind, std::string_view text = {}) {
    return nodes_.emplace_back(YamlNode{kind, 0, yaml_node_bytes + text.size(), std::string(text), {}});
  }

  static bool is_standard(std::string_view tag, std::initializer_list<std::string_view> names) {
    return tag.starts_with(standard_tags) && std::ranges::count(names, tag.substr(standard_tags.size())) > 0;
  }
  static bool is_value_tag(std::string_view tag) { return is_standard(tag, {"int", "float", "bool", "null", "merge"}); }

  // An application's tag, such as !Ref, changes the meaning of its value, so it is kept as the key of a Map.
  const YamlNode& with_tag(const std::string& tag, const YamlNode& node) {
    // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): the reader owns all nodes
    if (tag.size() <= 1 || is_value_tag(tag) || is_standard(tag, {"str", "seq", "map", "timestamp"})) return node;
    YamlNode& map = make(YamlNode::Kind::map);
    map.add(
        make(YamlNode::Kind::string, tag.starts_with(standard_tags) ? "!!" + tag.substr(standard_tags.size()) : tag));
    map.add(node);
    return map;
  }

  const YamlNode& read_scalar(std::string_view tag) {
    const auto& scalar = event_.data.scalar;
    const std::string text = disguise_.restored({reinterpret_cast<const char*>(scalar.value), scalar.length},
                                                scalar.style == YAML_DOUBLE_QUOTED_SCALAR_STYLE);
    if (data::CellNumber number;
        is_value_tag(tag) && text != "<<" && !special_scalar(text) && !data::read_number(text, number))
      fail(event_.start_mark, fmt::format("this is not a valid !!{} in YAML 1.2", tag.substr(standard_tags.size())));
    const bool is_plain = tag.empty() ? scalar.style == YAML_PLAIN_SCALAR_STYLE : is_value_tag(tag);
    return make(is_plain ? YamlNode::Kind::plain : YamlNode::Kind::string, text);
  }

  const YamlNode& read_list(unsigned level) {
    YamlNode& list = make(YamlNode::Kind::list);
    while (next() != YAML_SEQUENCE_END_EVENT) list.add(read_node(level + 1));
    return list;
  }

  // The last entry for a key wins when the Map is built, so merged entries are placed before the map's own.
  const YamlNode& read_map(unsigned level) {
    YamlNode& map = make(YamlNode::Kind::map);
    std::vector<const YamlNode*> merged;
    std::unordered_set<std::string_view> keys;
    while (next() != YAML_MAPPING_END_EVENT) {
      const yaml_mark_t at = event_.start_mark;
      const YamlNode& key = read_node(level + 1);
      if (key.kind >= YamlNode::Kind::list)
        fail(at,
             "a key cannot be a list, a mapping or a tagged value: if this is a template such as {{ name }}, quote it");
      next();
      const YamlNode& value = read_node(level + 1);
      if (key.kind == YamlNode::Kind::plain && key.text == "<<") {
        merge(value, at, merged);
        continue;
      }
      if (!keys.insert(key.text).second)
        fail(at, fmt::format("the key `{:.80}` is repeated: delete or rename one of them", key.text));
      map.add(key);
      map.add(value);
    }
    for (const YamlNode* const each : merged) map.count(*each);
    map.children.insert(map.children.begin(), merged.begin(), merged.end());
    return map;
  }

  static void merge(const YamlNode& value, const yaml_mark_t& at, std::vector<const YamlNode*>& entries) {
    std::vector<const YamlNode*> sources{&value};
    if (value.kind == YamlNode::Kind::list) sources.assign(value.children.rbegin(), value.children.rend());
    for (const YamlNode* const source : sources) {
      if (source->kind != YamlNode::Kind::map) fail(at, "the merge key << requires a mapping or a list of mappings");
      entries.insert(entries.end(), source->children.begin(), source->children.end());
    }
  }

  const YamlDisguise disguise_;
  const std::string_view text_ = disguise_.text();
  DocumentWriter& out_;
  yaml_parser_t parser_{};
  yaml_event_t event_{};
  std::deque<YamlNode> nodes_;
  std::unordered_map<std::string, const YamlNode*> anchors_;
  std::uint64_t aliased_bytes_ = 0;
};

}  // namespace

void read_yaml(std::string_view text, DocumentWriter& out) { YamlReader(text, out).write_documents(); }

}  // namespace m31::runtime
