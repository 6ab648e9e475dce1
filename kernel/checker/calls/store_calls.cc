#include "kernel/checker/calls/store_calls.h"

#include <algorithm>

#include "kernel/checker/calls/space_choice.h"
#include "kernel/checker/calls/space_definitions.h"

namespace m31::types {
namespace {

class StoreCall {
 public:
  StoreCall(Inference& in, std::vector<Arg>& args, const syntax::Node& node)
      : in_(in), args_(args), node_(node), span_(node.span) {}

  Expr* history() {
    set_space_aside();
    const bool has_option = args_.size() == 2 && args_[1].name == "provenance";
    if (args_.size() != 1 && !has_option)
      return in_.error(span_, "fs.history takes the key of a record", "write `fs.history({word: \"pi\"})`");
    const Expr* const option = has_option ? in_.value_of(args_[1]) : nullptr;
    if (option && option->op != Op::boolean)
      return in_.error(args_[1].span,
                       "`provenance` must be the literal True or False, because it decides the row's type",
                       "write `provenance: True`");
    const std::size_t count = option && option->integer ? 6 : 3;
    std::vector<Arg> key = record_arguments();
    return in_.fs_record("history", key, node_, [&](const std::vector<Expr*>& kids, const Type* record) {
      const Type* const string = basic(TypeKind::string);
      const std::array<std::string_view, 6> names{"version", "at", "record", "node", "function", "fingerprint"};
      const std::array types{
          basic(TypeKind::int_), in_.library_type("time", "Time"), or_none(record), string, string, string};
      const Type* const row = record_of(std::span(names).first(count), std::span(types).first(count));
      return in_.host(record == any_ ? "fs.historyAny" : "fs.history", unary_of(TypeKind::stream, row), span_, kids);
    });
  }

  Expr* watch() {
    set_space_aside();
    if (args_.empty() || args_.size() > 2 || (args_.size() == 2 && args_[1].name != "since"))
      return in_.error(span_, "fs.watch takes conditions or the name of a space, and perhaps `since`",
                       "write `fs.watch({lang: \"fi\"})` or `fs.watch(\"word\")`");
    if (!is_string(args_[0])) {
      std::vector<Arg> conditions = record_arguments();
      return in_.fs_record("watch", conditions, node_, [&](std::vector<Expr*> kids, const Type* record) {
        if (record == any_) return start_watch(in_.string_const("", span_), kids[0], record);
        Expr* const space = kids[0];
        kids.erase(kids.begin());
        return start_watch(space, tuple(kids), record);
      });
    }
    Expr* const name = args_[0].value;
    const auto known = std::ranges::find(in_.checker.spaces, name->text, &SpaceShape::name);
    return start_watch(name, in_.none_const(span_),
                       name->op == Op::string && known != in_.checker.spaces.end() ? record_of_space(*known) : any_);
  }

  // Returns null unless the source is a call of `files` with `on:`. Its stream would only have the lines of the files.
  Expr* import_from_nodes() {
    const Expr* const source =
        args_.empty() || !args_[0].node || !in_.is_remote_files(*args_[0].node) ? nullptr : in_.value_of(args_[0]);
    if (!source || source->op != Op::call || source->kids.size() != 3) return nullptr;
    std::vector<Arg> args;
    for (const Expr* const kid : source->kids) args.push_back({.value = const_cast<Expr*>(kid), .span = kid->span});
    args.insert(args.end(), args_.begin() + 1, args_.end());
    return call_private("_importFromNodes", args);
  }

  // fs.label, fs.unlabel and fs.labels.
  Expr* on_labels(const std::string& name) {
    set_space_aside();
    const Type* const string = basic(TypeKind::string);
    if (args_.size() != (name == "labels" ? 1 : 2))
      return in_.error(span_,
                       "fs." + name + " takes a path or the key of a record" +
                           (name == "label"    ? ", and the labels"
                            : name == "labels" ? ""
                                               : ", and the name of a label"),
                       "write `fs." + name + "(\"/a.txt\"" +
                           (name == "label"    ? ", {topic: \"physics\"})`"
                            : name == "labels" ? ")`"
                                               : ", \"topic\")`"));
    const auto call = [&](std::vector<Expr*> kids, const std::string& suffix) {
      if (args_.size() == 2)
        kids.push_back(in_.coerce(in_.value_of(args_[1]), name == "label" ? any_ : string, args_[1].span));
      return in_.host(
          "fs." + name + suffix,
          name == "labels" ? map_of(string, any_) : basic(name == "label" ? TypeKind::none : TypeKind::boolean), span_,
          kids);
    };
    if (is_string(args_[0])) return call({args_[0].value}, "File");
    std::vector<Arg> key = record_arguments();
    return in_.fs_record(name, key, node_, [&](std::vector<Expr*> kids, const Type* record) {
      return call(std::move(kids), record == any_ ? "Any" : "");
    });
  }

  // Only a range of Ints is a value. So in conditions on labels, every range that is written out becomes a tuple.
  void spell_out_ranges(Arg& conditions) {
    using syntax::Kind;
    const syntax::Node* const record = conditions.node;
    if (!record || conditions.value || !record->is(Kind::record) ||
        !std::ranges::all_of(record->kids, [](const syntax::Node* each) { return each->is(Kind::record_field); }))
      return;
    std::vector<std::string_view> names;
    std::vector<Expr*> values;
    for (const syntax::Node* const field : record->kids) {
      const syntax::Node& value = (*field)[0];
      if (std::ranges::count(names, field->text) > 0) return;
      names.push_back(field->text);
      values.push_back(value.is(Kind::range) ? tuple({in_.infer(value[0]), in_.infer(value[1]),
                                                      in_.bool_const(value.number == 1, value.span)})
                                             : in_.infer(value));
    }
    conditions.value = in_.make_with(Op::make_record, record_of(names, types_of(values)), conditions.span, values);
    conditions.node = nullptr;
  }

  // The type of a function's result cannot be inferred from a function that always raises.
  bool always_raises(Arg& function) {
    const Type* const type = in_.vars.resolve(in_.value_of(function)->type);
    const Template* const made = is_template(type) ? template_of(type) : nullptr;
    return made && made->kind == Template::Kind::lambda && !in_.own_fn_type(*made, function.span);
  }

  Expr* call_private(std::string_view name, std::vector<Arg>& args) {
    return in_.call_overloads(in_.functions_named(name, in_.context, in_.checker.library.find("fs"), args), args, node_,
                              span_);
  }

 private:
  // With a path or a name, `space:` stays among the arguments, and is refused as one too many.
  void set_space_aside() {
    if (!args_.empty() && !is_string(args_[0])) space_ = take_space_argument(args_);
  }
  std::vector<Arg> record_arguments() const { return space_ ? std::vector{args_[0], *space_} : std::vector{args_[0]}; }
  const Type* or_none(const Type* record) const { return record == any_ ? any_ : optional_of(record); }
  bool is_string(Arg& arg) {
    return !(arg.node && arg.node->is(syntax::Kind::record)) &&
           in_.known(in_.value_of(arg)->type, arg.span)->kind == TypeKind::string;
  }
  static std::vector<const Type*> types_of(const std::vector<Expr*>& values) {
    std::vector<const Type*> types(values.size());
    std::ranges::transform(values, types.begin(), &Expr::type);
    return types;
  }
  Expr* tuple(const std::vector<Expr*>& items) {
    return in_.make_with(Op::make_tuple, tuple_of(types_of(items)), span_, items);
  }

  Expr* start_watch(Expr* space, Expr* conditions, const Type* record) {
    const Type* const integer = basic(TypeKind::int_);
    const Type* const change = record_of(std::array<std::string_view, 4>{"before", "after", "version", "stamp"},
                                         std::array{or_none(record), or_none(record), integer, integer});
    Expr* const since = in_.coerce(args_.size() == 2 ? in_.value_of(args_[1]) : in_.none_const(span_),
                                   optional_of(integer), args_.back().span, "`since`");
    std::vector<Arg> args{{.value = space, .span = span_},
                          {.value = in_.coerce(conditions, any_, span_), .span = span_},
                          {.value = since, .span = span_},
                          {.value = in_.make(Op::make_list, list_of(change), span_), .span = span_}};
    return call_private("_watch", args);
  }

  Inference& in_;
  std::vector<Arg>& args_;
  std::optional<Arg> space_;
  const syntax::Node& node_;
  const syntax::Span span_;
  const Type* const any_ = basic(TypeKind::any);
};

}  // namespace

Expr* call_store_word(Inference& in, std::string_view name, std::vector<Arg>& args, const syntax::Node& node) {
  StoreCall call(in, args, node);
  if (name == "history") return call.history();
  if (name == "watch") return call.watch();
  if (name == "label" || name == "unlabel" || name == "labels") return call.on_labels(std::string(name));
  // A later space may have the same fields, and calls would be ambiguous if this one were still known.
  if (name == "dropSpace" && args.size() == 1 && args[0].node && args[0].node->is(syntax::Kind::string_lit))
    std::erase_if(in.checker.spaces, [&](const SpaceShape& space) { return space.name == args[0].node->text; });
  if (name == "atomic" && args.size() == 1 && call.always_raises(args[0]))
    return call.call_private("_atomicWithoutResult", args);
  if ((name == "labeled" || name == "unplace") && args.size() == 1) call.spell_out_ranges(args[0]);
  if (name == "place" && args.size() == 2) call.spell_out_ranges(args[args[1].name == "files" ? 1 : 0]);
  if (Expr* const made = name == "import" ? call.import_from_nodes() : nullptr) return made;
  if (const auto labels = std::ranges::find(args, "labels", &Arg::name); name == "files" && labels != args.end())
    call.spell_out_ranges(*labels);
  return nullptr;
}

}  // namespace m31::types
