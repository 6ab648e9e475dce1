#include "kernel/code/flows/row_uses.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "kernel/code/flows/flow_roles.h"
#include "kernel/code/flows/flow_shape.h"
#include "kernel/code/flows/reshaping_stages.h"
#include "kernel/code/flows/used_fields.h"
#include "kernel/data/column_names.h"

namespace m31::code {
namespace {

using core::Expr;
using core::FnInstance;
using core::Op;

// A path leads from a value to the rows inside it. Its steps are `[]` for the items of a list or stream, `{}` for
// the values of a Map, and `<2>` for a field. The empty path means that the value is a row.
using Path = std::string;
using Paths = std::set<Path>;
constexpr const char *item_step = "[]", *value_step = "{}";
constexpr std::size_t path_bytes_max = 80, calls_max = 10'000;

Path field_step(std::size_t index) { return "<" + std::to_string(index) + ">"; }

Paths outside(const Path& steps, const Paths& paths) {
  Paths longer;
  for (const Path& path : paths) longer.insert(steps + path);
  return longer;
}

Paths inside(const Path& steps, const Paths& paths) {
  Paths shorter;
  for (const Path& path : paths)
    if (path.starts_with(steps)) shorter.insert(path.substr(steps.size()));
  return shorter;
}

// This describes a native function that moves the parts of its arguments without looking at them. The rows at `from`
// in an argument arrive at `to` in the result, or in the first argument.
struct Move {
  std::string_view native;
  std::size_t argument;
  std::string_view from, to;
  enum class Target : std::uint8_t { result, first_argument, nowhere } target = Target::result;
};
constexpr auto into_first = Move::Target::first_argument, nowhere = Move::Target::nowhere;
constexpr Move moves[] = {
    {"any.merge", 0, "[]", ""},
    {"columns.isReshapedBy", 0, "", "", nowhere},
    {"contains.cell", 0, "", "", nowhere},
    {"contains.map", 0, "", "", nowhere},
    {"count.list", 0, "", "", nowhere},
    {"count.map", 0, "", "", nowhere},
    {"drop.list", 0, "", ""},
    {"flow.parts", 0, "", "[]"},
    {"groups.lead", 0, "", "", nowhere},
    {"groups.lead", 3, "", "<0>[][]", into_first},
    {"groups.leadingItems", 1, "<0>[]", ""},
    {"groups.leadingMarks", 1, "<1>[]", ""},
    {"groups.mergeFlat", 0, "", "", nowhere},
    {"groups.mergeFlat", 1, "", "", nowhere},
    {"kept.add", 0, "", "", nowhere},
    {"kept.add", 2, "", "[]", into_first},
    {"kept.addPart", 0, "", "", nowhere},
    {"kept.addPart", 2, "", "", into_first},
    {"kept.extend", 0, "", "", nowhere},
    {"kept.extend", 1, "", "", into_first},
    {"kept.finish", 0, "", ""},
    {"keys.toMap", 1, "[]", "{}"},
    {"list.append", 0, "", "", nowhere},
    {"list.append", 1, "", "[]", into_first},
    {"list.extend", 0, "", "", nowhere},
    {"list.extend", 1, "", "", into_first},
    {"map.keys", 0, "", "", nowhere},
    {"map.pairs", 0, "{}", "[]<1>"},
    {"map.values", 0, "{}", "[]"},
    {"partition.deliver", 1, "", "", nowhere},
    {"partition.next", 1, "", ""},
    {"partitioner.columns", 1, "", ""},
    {"partitioner.put", 2, "", "", nowhere},
    {"parts.match", 0, "", "", nowhere},
    {"parts.take", 0, "", "", nowhere},  // The other form of the flow makes the same use of the rows.
    {"reverse.list", 0, "", ""},
    {"rows.asSource", 0, "", "", nowhere},
    {"rows.cutOff", 0, "", "", nowhere},
    {"rows.mapped", 0, "", "", nowhere},
    {"rows.none", 0, "", ""},
    {"rows.note", 0, "", "", nowhere},
    {"rows.orColumns", 0, "", ""},
    {"rows.require", 0, "", "", nowhere},
    {"rows.source", 0, "", "", nowhere},
    {"sort.keys", 0, "", ""},
    {"sorter.add", 0, "", "", nowhere},
    {"sorter.add", 2, "", "[]", into_first},
    {"sorter.next", 0, "", ""},
    {"sorter.start", 0, "", "", nowhere},
    {"stream.isOutput", 0, "", "", nowhere},
    {"stream.readOn", 0, "", "", nowhere},
    {"stream.sorter", 0, "", "", nowhere},
    {"take.list", 0, "", ""}};

// Returns the name in row.name, row?.name or row["name"], or null.
const Expr* field_read_by(const Expr& native) {
  if (native.text != "any.field" && native.text != "any.fieldUnlessNone" && native.text != "any.index") return nullptr;
  const Expr* const name = native.kids[1]->op == Op::box ? native.kids[1]->kids[0] : native.kids[1];
  return name->op == Op::string ? name : nullptr;
}

// This is where rows are in one call of a function. The order of its statements is ignored.
struct Frame {
  std::vector<Paths> locals;
  const FnInstance* script = nullptr;  // If this is the frame of a script, its top-level variables are followed too.
  std::map<std::string_view, Paths> globals;
  Paths result;
  bool hands_on = false;  // A row has been passed to `_handedOn` (share/m31/table_joins.m31).
  bool operator==(const Frame&) const = default;
};

class RowTracker {
 public:
  RowTracker(const Expr& reader, bool passes_table_functions)
      : reader_(reader), passes_table_functions_(passes_table_functions) {}

  RowUses uses_in(const FnInstance& function) {
    const Frame frame = settled(function, {.locals = std::vector<Paths>(function.locals.size()),
                                           .script = function.is_last_cell ? &function : nullptr});
    for (std::size_t i = 0; i < function.is_var.size(); ++i)
      if (function.is_var[i]) escape(frame.locals[i]);
    escape(frame.result);
    uses_.is_whole |= frame.hands_on || has_given_up_;
    add_old_names();
    return uses_;
  }

 private:
  // A column may be renamed several times.
  void add_old_names() {
    for (std::size_t known = 0; known < uses_.fields.size();) {
      const std::vector<std::string> used(uses_.fields.begin(), uses_.fields.end());
      known = used.size();
      for (const auto& [old, name] : renamed_)
        if (data::may_be_used(name, used)) uses_.fields.insert(old);
    }
  }

  // The reader decides by its first rows which columns `typed` cannot warn of, so `typed` has to get those very rows,
  // and must not have further markers of missing cells.
  bool is_typed_on_reader(const Expr& call) const {
    const auto has_markers = [](const Expr* option) {
      return option->type->kind == types::TypeKind::list && (option->op != Op::make_list || !option->kids.empty());
    };
    return call.callee->is_of_library && call.callee->name == "typed" && call.kids[0] == &reader_ &&
           is_table_reader(reader_) && std::ranges::none_of(call.kids, has_markers);
  }

  // Returns whether the rows are followed to the items of this call's result.
  bool passes_through(const Expr& call) {
    const std::optional<ColumnChanges> changes = literal_changes(call);
    const bool drops = is_reshaping(call) && call.callee->name == "dropColumns";
    if (!changes && !drops && !is_typed_on_reader(call)) return false;
    uses_.meets_table_function = true;
    if (!passes_table_functions_) return false;
    for (const auto& [old, name] : changes.value_or(ColumnChanges()))
      if (name) renamed_.emplace(old, *name);
    if (const types::Type* const declared = call.kids[1]->type; declared->kind == types::TypeKind::type_value)
      for (const auto& name : types::field_names(declared->args[0])) uses_.fields.insert(name);
    return true;
  }

  Frame settled(const FnInstance& function, Frame frame) {
    for (;;) {
      const Frame before = frame;
      const Paths value = visit(*function.body, frame);
      add(frame.result, value);
      if (frame == before || has_given_up_) return frame;
    }
  }

  void escape(const Paths& paths) { uses_.is_whole |= !paths.empty(); }

  void add(Paths& to, const Paths& more) {
    has_given_up_ |= std::ranges::any_of(more, [](const Path& path) { return path.size() > path_bytes_max; });
    to.insert(more.begin(), more.end());
  }

  Paths stored(const Path& steps, const Paths& paths) {
    uses_.is_stored |= !paths.empty();
    return outside(steps, paths);
  }

  // Rows in a top-level variable keep all their column names, so that a script and a notebook treat a missing one
  // alike.
  void assign_global(Frame& frame, std::string_view symbol, const Paths& paths) {
    if (paths.empty()) return;
    const auto reads_it = [&](const FnInstance* function) {
      return std::ranges::binary_search(function->globals, symbol);
    };
    if (!frame.script || std::ranges::any_of(frame.script->callees, reads_it)) return escape(paths);
    uses_.needs_names = true;
    add(frame.globals[symbol], paths);
  }

  // Returns null for a recursive call.
  const Frame* frame_of_call(const FnInstance& callee, std::size_t parameter, const Path& path) {
    if (!callee.body || parameter >= callee.parameter_count || calls_.size() > calls_max) return nullptr;
    const auto [entry, is_new] = calls_.try_emplace({&callee, parameter, path});
    std::optional<Frame>& known = entry->second;
    if (is_new) {
      Frame frame{.locals = std::vector<Paths>(callee.locals.size())};
      frame.locals[parameter].insert(path);
      known = settled(callee, std::move(frame));
    }
    return known ? &*known : nullptr;
  }

  Paths after_call(const Expr& call, const std::vector<Paths>& arguments, Frame& frame) {
    const FnInstance& callee = *call.callee;
    if (callee.is_of_library && (callee.name == "_byColumn" || callee.name == "_byRow")) {
      const bool is_by_row = callee.name == "_byRow";
      // The reader of a stream would be asked for all of its columns.
      const bool is_known =
          arguments[0] == Paths{is_by_row ? "" : item_step} && call.kids[0]->type->kind != types::TypeKind::stream;
      uses_.is_whole |= !is_known;
      uses_.needs_names = true;
      return {is_by_row ? item_step : field_step(0)};
    }
    if (arguments[0] == Paths{item_step} && passes_through(call)) return arguments[0];
    if (callee.is_of_library && callee.name == "_leftByReducers") return {};
    if (callee.is_of_library && (callee.name == "_handedOn" || callee.name == "_allHandedOn")) {
      escape(arguments[0] == Paths{callee.name == "_handedOn" ? "" : item_step} ? Paths() : arguments[0]);
      frame.hands_on |= !arguments[0].empty();
      return {};
    }
    Paths result;
    for (std::size_t i = 0; i < arguments.size(); ++i)
      for (const Path& path : arguments[i]) {
        const Frame* const called = frame_of_call(callee, i, path);
        if (!called) {
          uses_.is_whole = true;
          return {};
        }
        add(result, called->result);
        for (std::size_t k = 0; k < callee.is_var.size(); ++k)
          if (callee.is_var[k]) add(frame.locals[call.kids[k]->index], called->locals[k]);
        if (!called->hands_on) continue;
        uses_.needs_names = true;
        if (has_role(callee.name, Role::adds_columns))
          result.insert(item_step);
        else
          frame.hands_on = true;
      }
    return result;
  }

  Paths after_native(const Expr& native, const std::vector<Paths>& arguments, Frame& frame) {
    Paths result;
    for (std::size_t i = 0; i < arguments.size(); ++i) {
      if (arguments[i].empty()) continue;
      uses_.needs_names |= native.text == "any.merge";
      const auto* const move = std::ranges::find_if(
          moves, [&](const Move& each) { return each.native == native.text && each.argument == i; });
      if (const Expr* const name = field_read_by(native); name && i == 0) {
        uses_.fields.insert(name->text);
      } else if (native.text == "rows.isLike" && i == 0 && native.kids[1]->type->kind == types::TypeKind::record) {
        uses_.fields.insert(native.kids[1]->type->names.begin(), native.kids[1]->type->names.end());
        uses_.is_stored = true;  // It is not an error if a row lacks such a field.
      } else if (native.text == "stream.give") {
        add(frame.result, outside(item_step, arguments[i]));
      } else if (move == std::end(moves)) {
        escape(arguments[i]);
      } else if (move->target != nowhere) {
        add(move->target == into_first ? frame.locals[native.kids[0]->index] : result,
            stored(Path(move->to), inside(Path(move->from), arguments[i])));
      }
    }
    return result;
  }

  Paths after_change(const Expr& change, Frame& frame) {
    const core::Place& place = *change.place;
    Path steps;
    for (const core::Step& step : place.steps) {
      if (step.key) escape(visit(*step.key, frame));
      steps += step.kind == core::Step::Kind::field        ? field_step(step.index)
               : step.kind == core::Step::Kind::list_index ? item_step
                                                           : value_step;
    }
    const bool has_hole = change.op == Op::place_modify;
    if (has_hole)
      add(frame.locals[change.index],
          inside(steps, place.is_global ? frame.globals[place.symbol] : frame.locals[place.local]));
    const Paths value = visit(*change.kids[0], frame);
    const Paths changed = stored(steps, has_hole ? frame.locals[change.index] : value);
    place.is_global ? assign_global(frame, place.symbol, changed) : add(frame.locals[place.local], changed);
    return has_hole ? value : Paths();
  }

  Paths visit(const Expr& expr, Frame& frame) {
    if (expr.place) return after_change(expr, frame);
    std::vector<Paths> kids;
    kids.reserve(expr.kids.size());
    for (const Expr* kid : expr.kids) kids.push_back(visit(*kid, frame));
    for (const core::SelectArm& arm : expr.arms)
      for (const Expr* part : {arm.channel, arm.value, arm.body})
        if (part) escape(visit(*part, frame));
    if (expr.op == Op::local) return frame.locals[expr.index];
    if (expr.op == Op::global) return frame.globals[expr.text];
    const bool has_rows = std::ranges::any_of(kids, [](const Paths& each) { return !each.empty(); });
    Paths value = has_rows ? value_of(expr, kids, frame) : Paths();
    if (&expr == &reader_) value.insert(is_scan_of_groups(expr) ? Path(item_step) + item_step : item_step);
    return value;
  }

  Paths value_of(const Expr& expr, const std::vector<Paths>& kids, Frame& frame) {
    Paths value;
    switch (expr.op) {
      case Op::block:
        return kids.back();
      case Op::finally_:
        return kids[0];
      case Op::while_:
      case Op::for_range:
      case Op::list_len:
        break;
      case Op::if_:
        add(value, kids[1]);
        if (kids.size() > 2) add(value, kids[2]);
        break;
      case Op::try_:
        for (const Paths& branch : kids) add(value, stored({}, branch));
        break;
      case Op::set_local:
        add(frame.locals[expr.index], kids[0]);
        break;
      case Op::set_global:
        assign_global(frame, expr.text, kids[0]);
        break;
      case Op::for_stream:
      case Op::for_list:
        add(frame.locals[expr.index], inside(item_step, kids[0]));
        break;
      case Op::for_map:
        if (expr.integer >= 0) add(frame.locals[static_cast<std::size_t>(expr.integer)], inside(value_step, kids[0]));
        break;
      case Op::return_:
        add(frame.result, kids[0]);
        break;
      case Op::make_tuple:
      case Op::make_record:
      case Op::make_list:
        for (std::size_t i = 0; i < kids.size(); ++i)
          add(value, stored(expr.op == Op::make_list ? item_step : field_step(i), kids[i]));
        break;
      case Op::field:
        return inside(field_step(expr.index), kids[0]);
      case Op::list_get:
        return inside(item_step, kids[0]);
      case Op::map_get:
        escape(kids[1]);
        return inside(value_step, kids[0]);
      case Op::call:
        return after_call(expr, kids, frame);
      case Op::native:
        return after_native(expr, kids, frame);
      default:
        uses_.is_whole = true;
    }
    return value;
  }

  const Expr& reader_;
  const bool passes_table_functions_;
  RowUses uses_;
  std::set<std::pair<std::string_view, std::string_view>> renamed_;
  bool has_given_up_ = false;  // Rows are nested so deeply that their paths might grow without end.
  std::map<std::tuple<const FnInstance*, std::size_t, Path>, std::optional<Frame>> calls_;
};

}  // namespace

RowUses uses_of_rows(const FnInstance& function, const Expr& reader) {
  return RowTracker(reader, false).uses_in(function);
}

RowUses uses_behind_table_functions(const FnInstance& function, const Expr& reader) {
  return RowTracker(reader, true).uses_in(function);
}

}  // namespace m31::code
