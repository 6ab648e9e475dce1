#include "kernel/checker/calls/heap_constructor.h"

namespace m31::types {

Expr* make_heap(Inference& in, TypeDef& heap, std::vector<Arg> args, const syntax::Node& call, syntax::Span name_span) {
  Expr* items = nullptr;
  if (args.empty() && call.size() == 1 && call[0].size() == 0) {
    // The name has no children, so it can stand for an empty list whose type is inferred from the later uses.
    items = in.infer_list(call[0], nullptr);
  } else if (args.empty()) {
    return in.error(name_span, "an empty heap must be created by name", "write `Heap()`");
  } else {
    items = in.value_of(args[0]);
    const TypeKind kind = in.vars.resolve(items->type)->kind;
    if (args.size() > 1 || kind == TypeKind::int_ || kind == TypeKind::float_ || kind == TypeKind::tuple)
      return in.error_rewrite(name_span, "`Heap` takes one collection", call.span,
                              "Heap([" + in.reporter.source_text({args[0].span.begin, args.back().span.end}) + "])");
    if (items->op != Op::make_list || !items->kids.empty())
      items = in.call_word("_heapItems", {items}, call.span, "heap_words");
  }
  const Type* list = in.vars.resolve(items->type);
  if (list->kind != TypeKind::list) return items;
  return in.make(Op::make_record, in.instance_of(heap, {list->args[0]}), call.span, {items});
}

}  // namespace m31::types
