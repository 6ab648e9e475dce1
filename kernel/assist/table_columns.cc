#include "kernel/assist/table_columns.h"

#include <algorithm>

#include "kernel/assist/place.h"
#include "kernel/base/utf8.h"
#include "kernel/data/formula_guard.h"
#include "kernel/data/rows.h"
#include "kernel/formats/csv/table_cells.h"

namespace m31::assist {

namespace {

using syntax::Kind;
using syntax::Node;

constexpr std::string_view keep_columns[] = {"filter", "sortBy", "topBy", "uniqBy",   "takeWhile",   "dropWhile",
                                             "take",   "drop",   "list",  "reverse",  "uniq",        "shuffle",
                                             "sample", "spread", "typed", "progress", "dropMissing", "fillMissing"};
// A warning needs certainty, so only these are checked for misspelt columns. Completion goes by types instead.
constexpr std::string_view take_rows[] = {
    "filter",    "sortBy", "topBy", "uniqBy",  "takeWhile", "dropWhile", "map",     "flatMap", "each",
    "any",       "all",    "find",  "count",   "countBy",   "sumBy",     "groupBy", "minBy",   "maxBy",
    "partition", "bar",    "line",  "scatter", "columns",   "changes",   "joinBy"};
constexpr std::string_view take_names[] = {"keepColumns", "dropColumns", "renameColumns", "dropMissing", "unpivot"};

// f(x, a), x.f(a) and x | f(a) alike.
struct Application {
  std::string_view word;
  std::vector<const Node*> args;
};

Application application_of(const Node& node) {
  if (node.is(Kind::method_call)) return {node.text, {node.kids.begin(), node.kids.end()}};
  if (node.is(Kind::call) && node[0].is(Kind::name)) return {node[0].text, {node.kids.begin() + 1, node.kids.end()}};
  if (!node.is(Kind::pipe)) return {};
  Application piped = node[1].is(Kind::name) ? Application{node[1].text} : application_of(node[1]);
  piped.args.insert(piped.args.begin(), &node[0]);
  return piped;
}

bool binds(const Node& node, std::string_view name) {
  if ((node.is(Kind::param) || node.is(Kind::pat_bind)) && node.text == name) return true;
  if (node.is(Kind::assign) || node.is(Kind::typed_assign) || node.is(Kind::multi_assign))
    for (const Node* target : node.kids.first(node.size() - 1))
      if (target->text == name) return true;
  return std::ranges::any_of(node.kids, [&](const Node* kid) { return binds(*kid, name); });
}

class ColumnUses {
 public:
  using Visit = std::function<void(std::string_view name, syntax::Span span, const KnownColumns& of)>;
  // With a cursor, it only looks into the functions around that offset.
  ColumnUses(const TableSources& sources, Visit visit, std::optional<std::uint32_t> cursor = std::nullopt)
      : sources_(sources), visit_(std::move(visit)), cursor_(cursor) {}

  void walk_cell(const syntax::SourcePtr& source) {
    constexpr std::size_t cell_bytes_max = 16 << 10;
    if (source->text().size() > cell_bytes_max || source->text().find_first_of(".[") == std::string_view::npos) return;
    const syntax::Parsed parsed = syntax::parse(source);
    if (!parsed.ok()) return;
    text_ = source->text();
    root_ = parsed.tree->root;
    for (statement_ = 0; statement_ < root_->size(); ++statement_) walk((*root_)[statement_]);
  }

 private:
  KnownColumns table_of(const Node& node, std::size_t statement) const {
    if (node.is(Kind::name)) return groups_.contains(node.text) ? groups_.at(node.text) : named(node.text, statement);
    const auto [word, args] = application_of(node);
    if (std::ranges::count(keep_columns, word) && !args.empty()) return table_of(*args[0], statement);
    // Only completion may wait for a server.
    if (cursor_ && word == "table" && args.size() >= 3 && args[0]->text == "db" && args[2]->is(Kind::string_lit))
      return sources_.of_database(text_.substr(args[1]->span.begin, args[1]->span.end - args[1]->span.begin),
                                  args[2]->text);
    if (args.size() != 1 || (word != "csv" && word != "tsv" && word != "json")) return {};
    const auto [reads, from] = application_of(*args[0]);
    const bool is_file = from.size() == 1 ? reads == "files" : from.size() == 2 && from[0]->text == "host";
    return is_file && from.back()->is(Kind::string_lit) ? sources_.of_files(from.back()->text, word) : KnownColumns();
  }

  KnownColumns named(std::string_view name, std::size_t statement) const {
    for (std::size_t i = statement + 1; i-- > 0;) {
      const Node& each = (*root_)[i];
      const bool is_assignment = each.is(Kind::assign) && each.text == "=" && each[0].is(Kind::name);
      if (is_assignment && i < statement && each[0].text == name) return table_of(each[1], i);
      if (binds(is_assignment ? each[1] : each, name)) return {};
    }
    return sources_.of_name(name);
  }

  void walk(const Node& node) {
    const auto [word, args] = application_of(node);
    for (std::size_t i = 1; !cursor_ && i < args.size() && std::ranges::count(take_rows, word); ++i) {
      const Node &function = *args[i], &table = *args[word == "joinBy" && i == 3];
      if (function.is(Kind::field_fn)) uses_in(function[0], "it", table);
      if (function.is(Kind::lambda) && function.size() == 2) uses_in(function[1], function[0].text, table);
    }
    for (std::size_t i = 1; cursor_ && i < args.size(); ++i)
      complete_in(args[i]->is(Kind::named_arg) ? (*args[i])[0] : *args[i], *args[word == "joinBy" && i == 3]);
    for (std::size_t i = 1; cursor_ && i < args.size() && std::ranges::contains(take_names, word); ++i)
      names_in(*args[i], table_of(*args[0], statement_));
    if (node.is(Kind::for_) && node[0].is(Kind::pat_bind)) uses_in(node[2], node[0].text, node[1]);
    if (node.is(Kind::member) && node[0].is(Kind::index)) tell(node, table_of(node[0][0], statement_));
    for (const Node* kid : word.empty() ? node.kids : std::span(args)) walk(*kid);
  }

  // The type of a parameter says whether it is a row or a group of rows. While the call still lacks arguments, no type
  // is known, and a single parameter may be either.
  void complete_in(const Node& function, const Node& input) {
    if (!(function.is(Kind::field_fn) || function.is(Kind::lambda)) || cursor_ < function.span.begin ||
        cursor_ > function.span.end)
      return;
    Application grouping = application_of(input);
    if (grouping.word == "values" && !grouping.args.empty()) grouping = application_of(*grouping.args[0]);
    const bool is_grouped = grouping.word == "groupBy" && !grouping.args.empty();
    const KnownColumns columns = table_of(is_grouped ? *grouping.args[0] : input, statement_);
    const Node& body = *function.kids.back();
    for (std::size_t i = 0; !columns.names.empty() && i < std::max<std::size_t>(function.size() - 1, 1); ++i) {
      const std::string_view name = function.is(Kind::field_fn) ? "it" : function[i].text;
      const types::Type* const type = sources_.type_of_local(text_, body.span.begin, name);
      if (binds(body, name) || (!type && function.size() > 2)) continue;
      if (!type || type->kind == types::TypeKind::list || type->kind == types::TypeKind::tuple) groups_[name] = columns;
      const bool may_be_row = !type || type->kind == types::TypeKind::any || type->kind == types::TypeKind::record;
      if (may_be_row && !is_grouped) uses_of(body, name, columns);
    }
  }

  void names_in(const Node& argument, const KnownColumns& columns) {
    if (argument.is(Kind::string_lit)) visit_(argument.text, argument.span, columns);
    for (const Node* kid : argument.kids) names_in(*kid, columns);
  }

  void uses_in(const Node& body, std::string_view row, const Node& table) {
    if (const KnownColumns columns = table_of(table, statement_); !columns.names.empty() && !binds(body, row))
      uses_of(body, row, columns);
  }

  void uses_of(const Node& node, std::string_view row, const KnownColumns& columns) {
    if (node.size() > 0 && node[0].is(Kind::name) && node[0].text == row) {
      if (node.is(Kind::member)) tell(node, columns);
      if (node.is(Kind::index) && node.size() == 2 && node[1].is(Kind::string_lit))
        visit_(node[1].text, {node[1].span.begin + 1, node[1].span.end - 1}, columns);
    }
    for (const Node* kid : node.kids)
      if (!kid->is(Kind::field_fn)) uses_of(*kid, row, columns);
  }

  void tell(const Node& member, const KnownColumns& columns) {
    visit_(member.text, {member.span.end - static_cast<std::uint32_t>(member.text.size()), member.span.end}, columns);
  }

  const TableSources& sources_;
  const Visit visit_;
  const std::optional<std::uint32_t> cursor_;
  std::map<std::string_view, KnownColumns> groups_;  // These are parameters of the functions around the cursor.
  std::string_view text_;
  const Node* root_ = nullptr;
  std::size_t statement_ = 0;
};

// The keys of the outermost objects, of a text that may end anywhere.
std::vector<std::string> json_keys(std::string_view text) {
  std::vector<std::string> keys;
  int depth = 0;
  for (std::size_t at = 0; at < text.size() && keys.size() < suggestions_max; ++at) {
    depth += (text[at] == '{') - (text[at] == '}');
    if (text[at] != '"') continue;
    const std::size_t begin = ++at;
    while (at < text.size() && text[at] != '"') at += text[at] == '\\' ? 2 : 1;
    const std::size_t next = text.find_first_not_of(' ', at + 1);
    const std::string_view key = text.substr(begin, at - begin);
    if (depth == 1 && next < text.size() && text[next] == ':' && !std::ranges::count(keys, key)) keys.emplace_back(key);
  }
  return keys;
}

}  // namespace

KnownColumns columns_in_text(std::string_view text, std::string_view reader) {
  if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);
  if (reader == "json") return {json_keys(text)};
  const auto form = formats::form_of(text, true, reader == "tsv" ? '\t' : ',', {});
  if (!form || !form->has_names) return {};
  formats::TableCells cells(*form, form->separator == '\t');
  text.remove_prefix(form->skipped_bytes);
  std::string_view row = text.substr(0, cells.find(text, 0));
  KnownColumns columns{.are_all = row.size() < text.size()};
  while (row.ends_with('\n') || row.ends_with('\r')) row.remove_suffix(1);
  if (!words::is_valid(row) || row.contains('\r')) return {};
  for (std::size_t at = 0; at <= row.size();) {
    std::string_view cell;
    if (!cells.take(row, at, true, cell)) return {};
    cell = words::trim(data::without_formula_guard(cell));
    // The reader makes up names for these.
    if (cell.empty() || std::ranges::count(columns.names, cell))
      columns.are_all = false;
    else
      columns.names.emplace_back(cell);
  }
  return columns;
}

KnownColumns columns_at(std::string_view before, char quote, const TableSources& sources) {
  constexpr std::string_view wanted = "m31column";
  const std::string closers = place_at(before, before.size() - (quote != 0)).closers;
  KnownColumns columns;
  ColumnUses(
      sources,
      [&](std::string_view name, syntax::Span, const KnownColumns& of) {
        if (name == wanted) columns = of;
      },
      before.size())
      .walk_cell(std::make_shared<const syntax::Source>(
          "", std::string(before).append(wanted).append(quote != 0, quote) + closers));
  return columns;
}

std::vector<syntax::Diagnostic> misspelt_columns(const syntax::SourcePtr& source, const TableSources& sources) {
  constexpr std::size_t listed_max = 12;
  std::vector<syntax::Diagnostic> warnings;
  ColumnUses(sources, [&](std::string_view name, syntax::Span span, const KnownColumns& of) {
    if (!of.are_all || std::ranges::count(of.names, name)) return;
    std::string advice;
    for (std::size_t i = 0; i < of.names.size() && i <= listed_max; ++i)
      advice += (i == 0 ? "the columns are " : ", ") + (i < listed_max ? of.names[i] : "..");
    std::vector<syntax::Edit> edits;
    if (const std::string near = types::nearest_name(name, of.names); !near.empty()) {
      advice = "did you mean `" + near + "`?";
      if (std::ranges::all_of(near, is_word_byte)) edits.push_back({span, near});
    }
    warnings.push_back({syntax::Severity::warning, source, span,
                        "these rows have no column `" + std::string(name) + "`", data::without_controls(advice),
                        edits});
  }).walk_cell(source);
  return warnings;
}

}  // namespace m31::assist
