#include "kernel/checker/infer/rebuilt_values.h"

#include <algorithm>

namespace m31::types {
namespace {

class Rebuilder {
 public:
  Rebuilder(Inference& in, syntax::Span span, const ConvertPart& convert) : in_(in), span_(span), convert_(convert) {}

  Expr* member(const Access& of, const Type* to) {
    // The first member needs no test, and a function may not have a tag to test for.
    std::vector<const Type*> members(of.type->args.begin(), of.type->args.end());
    std::ranges::stable_partition(members, [](const Type* each) { return is_template(each); });
    Expr* chain = nullptr;
    for (const Type* each : members) {
      Access held;
      Expr* test = in_.narrowed(of, each, held, span_);
      Expr* part = convert_({each, held.make}, to);
      chain = chain ? in_.if_expr(test, part, chain, to, span_) : part;
    }
    return chain;
  }

  Expr* fields(const Access& of, const Type* to) {
    const Type* type = of.type;
    if (type->kind == TypeKind::named && type->decl->is_sum) return variant(of, to);
    const std::span<const Type* const> types = field_types(type);
    std::vector<Expr*> parts;
    parts.reserve(types.size());
    for (std::size_t i = 0; i < types.size(); ++i) {
      const std::size_t source = type->kind == TypeKind::record ? field_index(type, field_names(to)[i]) : i;
      parts.push_back(converted(in_.read_field(of.make(), source, types[source]), field_types(to)[i]));
    }
    return in_.make_with(type->kind == TypeKind::tuple ? Op::make_tuple : Op::make_record, to, span_, parts);
  }

  Expr* variant(const Access& of, const Type* to) {
    Expr* chain = nullptr;
    for (std::uint32_t tag = 0; tag < of.type->constructors.size(); ++tag) {
      if (!is_inhabited(of.type->constructors[tag])) continue;
      std::vector<Expr*> parts;
      for (const Type* type : of.type->constructors[tag].types) {
        Expr* field = in_.make(Op::variant_field, type, span_, {of.make()});
        field->index = static_cast<std::uint32_t>(parts.size());
        field->integer = tag;
        parts.push_back(converted(field, to->constructors[tag].types[field->index]));
      }
      Expr* made = in_.make_with(Op::make_variant, to, span_, parts);
      made->index = tag;
      Expr* actual = in_.make(Op::variant_tag, basic(TypeKind::int_), span_, {of.make()});
      Expr* test = in_.prim(Prim::int_eq, basic(TypeKind::boolean), span_, {actual, in_.int_const(tag, span_)});
      chain = chain ? in_.if_expr(test, made, chain, to, span_) : made;
    }
    return chain ? chain : in_.unreachable(span_);
  }

  Expr* items(const Access& of, const Type* to) {
    const bool is_map = to->kind == TypeKind::map;
    const std::uint32_t key = in_.fresh_local(of.type->args[0]);
    const std::uint32_t value = is_map ? in_.fresh_local(of.type->args[1]) : key;
    Expr* item = converted(in_.read_local(value, of.type->args.back(), span_), to->args.back());
    if (is_map)
      item = in_.make(Op::make_tuple, tuple_of(to->args), span_, {in_.read_local(key, to->args[0], span_), item});
    const Type* list = list_of(is_map ? tuple_of(to->args) : to->args[0]);
    std::uint32_t result = 0;
    Expr* begin = in_.copy_to_temp(in_.empty_of(list, span_), result);
    Expr* append = in_.native("list.append", none_, span_, {in_.read_local(result, list, span_), item});
    Expr* loop = in_.make(is_map ? Op::for_map : Op::for_list, none_, span_, {of.make(), append});
    loop->index = key;
    if (is_map) loop->integer = value;
    Expr* all = in_.read_local(result, list, span_);
    return in_.block_of({begin, loop, is_map ? in_.call_word("toMap", {all}, span_, "collections") : all}, span_);
  }

 private:
  Expr* converted(Expr* part, const Type* to) {
    return convert_({part->type, [part] { return part; }}, to);
  }

  static std::span<const Type* const> field_types(const Type* type) {
    return type->kind == TypeKind::named ? type->constructors[0].types : type->args;
  }

  Inference& in_;
  const syntax::Span span_;
  const ConvertPart& convert_;
  const Type* const none_ = basic(TypeKind::none);
};

}  // namespace

bool is_inhabited(const Constructor& constructor) {
  return std::ranges::count(constructor.types, basic(TypeKind::never)) == 0;
}

Expr* rebuilt(Inference& in, Expr* value, const Type* to, syntax::Span span, const ConvertPart& convert) {
  const Type* type = in.vars.zonk(value->type);
  std::uint32_t local = 0;
  Expr* keep = in.copy_to_temp(value, local);
  const Access kept{type, [&] { return in.read_local(local, type, span); }};
  Rebuilder parts(in, span, convert);
  if (type->kind == TypeKind::union_) return in.block_of({keep, parts.member(kept, to)}, span);
  const bool has_items = type->kind == TypeKind::list || type->kind == TypeKind::map;
  return in.block_of({keep, has_items ? parts.items(kept, to) : parts.fields(kept, to)}, span);
}

}  // namespace m31::types
