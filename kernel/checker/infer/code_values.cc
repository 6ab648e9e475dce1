#include "kernel/checker/infer/code_values.h"

#include <algorithm>

#include "kernel/checker/calls/secret_calls.h"
#include "kernel/checker/infer/conversion.h"
#include "kernel/data/moment.h"

namespace m31::types {
namespace {

using PartKind = quoting::Part::Kind;

const Type* code_type(Inference& in) {
  return in.instance_of(*in.checker.library.find("code_words")->types.at("Code"), {});
}

bool has_code_type(Inference& in, const Expr& value) { return is_code(in.vars.resolve(value.type)); }

bool is_written_or_code(Inference& in, const Expr& value) {
  return has_code_type(in, value) || is_written_code(in, value);
}

const Type* with_string_for_code(const Type* type) {
  if (is_code(type)) return basic(TypeKind::string);
  constexpr TypeKind copied[] = {TypeKind::list, TypeKind::map, TypeKind::tuple, TypeKind::record};
  if (std::ranges::count(copied, type->kind) == 0) return type;
  std::vector<const Type*> args;
  for (const Type* each : type->args) args.push_back(with_string_for_code(each));
  if (std::ranges::equal(args, type->args)) return type;
  if (type->kind == TypeKind::list) return list_of(args[0]);
  if (type->kind == TypeKind::map) return map_of(type->args[0], args[1]);
  return type->kind == TypeKind::tuple ? tuple_of(args) : record_of(type->names, args);
}

// Long literals are often written in pieces.
bool append_literal(const syntax::Node& value, std::string& text) {
  if (value.is(syntax::Kind::binary) && value.text == "+")
    return append_literal(value[0], text) && append_literal(value[1], text);
  text += value.text;
  return value.is(syntax::Kind::string_lit);
}

bool collect_literals(const syntax::Node& value, std::vector<std::string>& literals) {
  const auto collect = [&](const syntax::Node* part) { return collect_literals(*part, literals); };
  if (value.is(syntax::Kind::if_)) return std::ranges::all_of(value.kids.subspan(1), collect);
  if ((value.is(syntax::Kind::block) || value.is(syntax::Kind::expr_stmt)) && value.size() == 1)
    return collect(value.kids[0]);
  return append_literal(value, literals.emplace_back());
}

// Returns the literals that are assigned to a variable, or none if anything else is.
std::vector<std::string> literals_of_variable(Inference& in, const Expr& value) {
  std::vector<std::string> literals;
  if (const std::string_view name = variable_read_by(in, value); !name.empty())
    for (const syntax::Node* assigned : in.values_assigned(name))
      if (!collect_literals(*assigned, literals)) return {};
  return literals;
}

// Builds the list of a `Code`, which has the kind and then the text of each part.
class CodeBuilder {
 public:
  CodeBuilder(Inference& in, syntax::Span span) : in_(in), span_(span) {}

  void add(Expr* value) {
    if (has_code_type(in_, *value)) return add_list(in_.read_field(value, 0, strings_));
    if (const auto written = in_.written_parts.find(value); written != in_.written_parts.end()) {
      for (const WrittenPart& part : written->second) part.hole ? add_hole(part) : add(part.value);
    } else if (value->op == Op::block && is_written_code(in_, *value)) {
      std::vector<Expr*> kids;
      for (const Expr* kid : value->kids) kids.push_back(const_cast<Expr*>(kid));
      kids.back() = as_code(in_, kids.back());
      add(in_.block_of(kids, span_));
    } else if (value->op == Op::if_ && is_written_code(in_, *value)) {
      const auto kid = [&](std::size_t i) { return const_cast<Expr*>(value->kids[i]); };
      add(in_.if_expr(kid(0), as_code(in_, kid(1)), as_code(in_, kid(2)), code_type(in_), span_));
    } else {
      add_part(PartKind::text, checked_variable(value));
    }
  }

  Expr* finish() {
    add_list(nullptr);
    return is_wrong_ ? in_.poison(span_) : in_.make(Op::make_record, code_type(in_), span_, {list_});
  }

 private:
  // Another cell or a `var` parameter can change the variable too, so its value is compared with the literals.
  Expr* checked_variable(Expr* value) {
    std::vector<Expr*> literals;
    for (const std::string_view each : literals_of_variable(in_, *value))
      literals.push_back(in_.string_const(each, span_));
    if (literals.empty()) return value;
    return in_.call_word("_oneOfLiterals", {value, in_.make_with(Op::make_list, strings_, span_, literals)}, span_,
                         "quoting");
  }

  void add_hole(const WrittenPart& part) {
    const Type* const type = in_.vars.zonk(part.value->type);
    const PartKind kind = kind_of_hole(in_, type);
    if (holds_secret(type)) {
      refuse_interpolated_secret(in_, *part.value);
      is_wrong_ = true;
    } else if (kind == PartKind::fragment) {
      add_part(kind, in_.string_const("", span_));
      add(part.value);
      add_part(PartKind::end, in_.string_const("", span_));
    } else if (kind == PartKind::list) {
      add_list(in_.call_word("_partsOfList", {part.value}, span_, "quoting"));
    } else if (kind == PartKind::text) {
      add_list(in_.call_word("_partsOfAny", {part.value}, span_, "quoting"));
    } else {
      add_part(kind, part.shown);
    }
  }

  void add_part(PartKind kind, Expr* text) {
    pending_.push_back(in_.string_const(std::string(1, static_cast<char>(kind)), span_));
    pending_.push_back(text);
  }

  void add_list(Expr* parts) {
    const auto append = [&](Expr* more) { list_ = list_ ? in_.concat_lists(list_, more, span_) : more; };
    if (!pending_.empty()) append(in_.make_with(Op::make_list, strings_, span_, std::exchange(pending_, {})));
    if (parts && Inference::is_poison(parts)) is_wrong_ = true;
    if (parts && !is_wrong_) append(parts);
  }

  Inference& in_;
  const syntax::Span span_;
  const Type* const strings_ = list_of(basic(TypeKind::string));
  std::vector<Expr*> pending_;
  Expr* list_ = nullptr;
  bool is_wrong_ = false;
};

}  // namespace

bool is_code(const Type* type) { return type->kind == TypeKind::named && type->decl->module == "code_words"; }

std::string_view variable_read_by(Inference& in, const Expr& value) {
  if (value.op == Op::local) return in.core_fn.locals[value.index].name;
  return value.op == Op::global ? value.text : "";
}

// `text` means that the kind is only known when the program runs.
PartKind kind_of_hole(Inference& in, const Type* type) {
  switch (type = in.vars.zonk(type); type->kind) {
    case TypeKind::string:
      return PartKind::string;
    case TypeKind::int_:
      return PartKind::integer;
    case TypeKind::float_:
      return PartKind::real;
    case TypeKind::boolean:
      return PartKind::boolean;
    case TypeKind::duration:
      return PartKind::word;
    case TypeKind::list:
      return PartKind::list;
    case TypeKind::any:
      return PartKind::text;
    case TypeKind::union_:
      return is_subset(basic(TypeKind::none), type) || !is_sendable(in.vars.runtime(type)) ? PartKind::other
                                                                                           : PartKind::text;
    case TypeKind::named:
      if (is_code(type)) return PartKind::fragment;
      if (data::is_time(type)) return PartKind::time;
      return data::is_moment(type) ? PartKind::date : type->decl->is_sum ? PartKind::word : PartKind::other;
    default:
      return PartKind::other;
  }
}

bool is_written_code(Inference& in, const Expr& text) {
  if (in.vars.resolve(text.type)->kind != TypeKind::string) return false;
  if (const auto written = in.written_parts.find(&text); written != in.written_parts.end())
    return std::ranges::all_of(written->second,
                               [&](const WrittenPart& part) { return part.hole || is_written_code(in, *part.value); });
  if (text.op == Op::block) return is_written_code(in, *text.kids.back());
  if (text.op == Op::if_) return is_written_code(in, *text.kids[1]) && is_written_code(in, *text.kids[2]);
  return text.op == Op::string || !literals_of_variable(in, text).empty();
}

Expr* as_code(Inference& in, Expr* text) {
  CodeBuilder builder(in, text->span);
  builder.add(text);
  Expr* const code = builder.finish();
  // The call that takes it checks the places of its holes.
  if (const auto written = in.written_parts.find(text); written != in.written_parts.end())
    in.written_parts[code] = std::vector(written->second);
  return code;
}

Expr* as_string(Inference& in, Expr* value) {
  return has_code_type(in, *value) ? in.call_word("display", {value}, value->span, "code_words") : value;
}

Expr* with_code_as_strings(Inference& in, Expr* value) {
  const Type *const from = in.vars.zonk(value->type), *const to = with_string_for_code(from);
  if (from->kind == TypeKind::stream && with_string_for_code(from->args[0]) != from->args[0])
    return in.call_word("_withCodeAsText", {value}, value->span, "quoting");
  Expr* const copy = to == from ? nullptr : converted(in, value, to, Leniency::widening, value->span);
  return copy ? copy : value;
}

Expr* with_written_parts(Inference& in, Expr* text, std::vector<WrittenPart> parts) {
  bool has_code = false, has_others = false;
  for (const WrittenPart& part : parts) {
    const Type* const type = in.vars.resolve(part.value->type);
    has_code = has_code || is_code(type);
    has_others =
        has_others || (part.hole && !is_code(type) && type->kind != TypeKind::int_ && type->kind != TypeKind::float_);
  }
  in.written_parts[text] = std::move(parts);
  return has_code && !has_others ? as_code(in, text) : text;
}

Expr* joined_code(Inference& in, Expr* left, Expr* right, syntax::Span span) {
  if (!has_code_type(in, *left) && !has_code_type(in, *right)) return nullptr;
  if (!is_written_or_code(in, *left) || !is_written_or_code(in, *right)) return nullptr;
  CodeBuilder builder(in, span);
  builder.add(left);
  builder.add(right);
  return builder.finish();
}

void match_strings_and_code(Inference& in, std::vector<Expr*>& values) {
  const auto is_string = [&](const Expr* value) { return in.vars.resolve(value->type)->kind == TypeKind::string; };
  if (std::ranges::none_of(values, [&](const Expr* value) { return has_code_type(in, *value); })) return;
  const bool are_written =
      std::ranges::all_of(values, [&](const Expr* value) { return !is_string(value) || is_written_code(in, *value); });
  for (Expr*& value : values)
    value = !are_written ? as_string(in, value) : is_string(value) ? as_code(in, value) : value;
}

}  // namespace m31::types
