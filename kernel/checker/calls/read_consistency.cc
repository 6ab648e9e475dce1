#include "kernel/checker/calls/read_consistency.h"

#include <algorithm>

#include "kernel/checker/store_words.h"
#include "kernel/types/local_read.h"

namespace m31::types {
namespace {

constexpr std::string_view reads_with_consistency[] = {"count",  "explain", "get",    "history",
                                                       "search", "space",   "version"};

// The host call may be the last expression of a block that first evaluates the record.
void make_read_local(Inference& in, Expr& call) {
  Expr* read = &call;
  while (read->op == Op::block && !read->kids.empty()) read = const_cast<Expr*>(read->kids.back());
  if (read->op == Op::host) read->text = in.checker.arena.copy(std::string(read->text).append(core::local_read_suffix));
}

}  // namespace

Expr* call_with_consistency(Inference& in, std::string_view name, const std::vector<Arg>& args,
                            const syntax::Node& node) {
  const auto given = std::ranges::find(args, "consistency", &Arg::name);
  if (given == args.end() || std::ranges::count(store_words, name, &StoreWord::name) == 0) return nullptr;
  if (std::ranges::count(reads_with_consistency, name) == 0)
    return in.error(given->span, "fs." + std::string(name) + " has no argument `consistency`",
                    "only fs.get, fs.version, fs.search, fs.count, fs.explain, fs.history and fs.space take it");
  if (std::ranges::count(args, "consistency", &Arg::name) > 1)
    return in.error(node.span, "the argument `consistency` is given twice", "remove one of them");
  const syntax::Node* const value = given->node;
  if (!value || !value->is(syntax::Kind::string_lit) || (value->text != "local" && value->text != "linearizable"))
    return in.error(given->span, R"(`consistency` must be the string literal "local" or "linearizable")",
                    R"(write `consistency: "local"` to accept a stale answer, or leave the argument out)");
  std::vector<Arg> others(args.begin(), given);
  others.insert(others.end(), given + 1, args.end());
  Expr* const call = in.call_fs(name, others, node, node.span);
  if (call && value->text == "local") make_read_local(in, *call);
  return call;
}

std::string with_consistency_of(const Expr& read, std::string_view operation) {
  return std::string(operation).append(core::is_local_read(read.text) ? core::local_read_suffix : "");
}

}  // namespace m31::types
