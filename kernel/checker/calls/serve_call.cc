#include "kernel/checker/calls/serve_call.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/checker/calls/published_function.h"

namespace m31::types {
namespace {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

const Type* template_in(const Type* type) {
  if (is_template(type)) return type;
  for (const Type* const part : type->args)
    if (const Type* const found = template_in(part)) return found;
  return nullptr;
}

class ServeCall {
 public:
  ServeCall(Inference& in, std::vector<Arg>& args, const Node& node) : in_(in), args_(args), span_(node.span) {}

  Expr* check() {
    const std::size_t errors = in_.reporter.error_count();
    const Node* const routes = args_.empty() || !args_[0].name.empty() ? nullptr : args_[0].node;
    if (!routes || !routes->is(Kind::record))
      return in_.error(span_, "`net.serve` requires a record literal that lists what it publishes",
                       "write `net.serve({price, table})`");
    for (const Node* const field : routes->kids) add_route(*field);
    check_names(*routes);
    const std::vector<Expr*> options = read_options();
    if (has_poison_ || in_.reporter.error_count() > errors) return in_.poison(span_);
    // All values are computed before the server exists, so that an error in one of them leaves nothing behind.
    const Access server = kept(library("_open", options));
    for (const PlannedRoute& route : routes_)
      steps_.push_back(library(route.word, {server.make(), route.about, route.value.make()}));
    steps_.push_back(library("_start", {server.make()}));
    return in_.block_of(steps_, span_);
  }

 private:
  struct PlannedRoute {
    std::string_view word;
    Expr* about;
    Access value;
  };

  Expr* library(std::string_view word, const std::vector<Expr*>& values) {
    return in_.call_word(word, values, span_, "net");
  }

  Access kept(Expr* value) {
    std::uint32_t local = 0;
    steps_.push_back(in_.copy_to_temp(value, local));
    return {value->type, [this, local, type = value->type] { return in_.read_local(local, type, span_); }};
  }

  Expr* tuple(const std::vector<Expr*>& items) {
    std::vector<const Type*> types(items.size());
    std::ranges::transform(items, types.begin(), &Expr::type);
    return in_.make_with(Op::make_tuple, tuple_of(types), span_, items);
  }

  void plan(std::string_view word, const Node& field, Expr* value, const Type* type,
            const PublishedFunction& function = {}, bool may_need_post = false) {
    const auto type_value = [this](const Type* of) {
      return in_.make(Op::type_const, unary_of(TypeKind::type_value, of), span_);
    };
    in_.instance.named_calls += function.doc;  // Another doc comment makes other code.
    Expr* const about =
        tuple({in_.string_const(field.text, span_), in_.string_const(function.doc, span_),
               in_.text_list(function.defaults, span_), type_value(record_of(function.names, function.types)),
               type_value(type), in_.bool_const(may_need_post, span_)});
    routes_.push_back({word, about, kept(value)});
  }

  void refuse(const Node& field, const std::string& why, std::string advice) {
    in_.error(field.span, fmt::format("`{}` cannot be published, because {}", field.text, why), std::move(advice));
  }

  bool check_json(const Node& field, const Type* type, std::string_view what) {
    // At run time a lambda is only a record of what it has captured.
    const Type* const lambda = template_in(in_.vars.zonk(type));
    const Type* const part = lambda ? lambda : part_without_json(in_.vars.runtime(type));
    if (part)
      refuse(field, fmt::format("JSON cannot express {}, which is {}", in_.show(part), what),
             part->kind == TypeKind::stream   ? "collect it with `list`, or publish a function that returns it"
             : part->kind == TypeKind::secret ? "publish only what you have revealed with `.reveal(\"why\")`"
                                              : "use numbers, strings, lists, records and declared types");
    return !part;
  }

  void add_capability(const Node& field, std::string_view name, Expr* restriction) {
    if (name != "fs" && name != "sys")
      return refuse(field, "only `fs` and `sys` have routes", "publish a function that uses it");
    if (field.text != name)
      return refuse(field, "a capability cannot be renamed", fmt::format("name the field `{}`", name));
    has_session_ |= name == "sys";
    Expr* const value = name == "sys" ? in_.bool_const(true, span_)
                        : restriction ? restriction
                                      : library("_wholeStore", {});
    plan(name == "sys" ? "_publishSession" : "_publishStore", field, value, basic(TypeKind::any));
  }

  void add_function(const Node& field, Expr* value) {
    const auto function = PublishedFunction::of(in_, in_.vars.resolve(value->type));
    if (!function) return refuse(field, function.error().why, function.error().advice);
    for (std::size_t i = 0; i < function->types.size(); ++i)
      if (!check_json(field, function->types[i], fmt::format("in its parameter `{}`", function->names[i]))) return;
    const Type* const arguments = map_of(basic(TypeKind::string), basic(TypeKind::any));
    const auto call = [&] {
      return function->call(in_, in_.make(Op::none, value->type, field.span),
                            {arguments, [&] { return in_.make(Op::make_map, arguments, span_); }});
    };
    const Inference::Trial trial = in_.try_inferring(call);
    if (trial.has_errors) {
      has_poison_ = true;
      call();  // This time its errors are reported.
      return;
    }
    const bool is_stream = trial.type->kind == TypeKind::stream;
    const Type* const result = is_stream ? trial.type->args[0] : trial.type;
    constexpr std::array<const char*, 5> limited_in_get{"db", "fs", "host", "http", "sh"};
    const bool may_need_post =
        std::ranges::any_of(limited_in_get, [&](const char* each) { return trial.effects.contains(each); });
    if (check_json(field, result, "in its result"))
      plan(is_stream ? "_publishStream" : "_publishFunction", field, value, in_.vars.runtime(result), *function,
           may_need_post);
  }

  void add_route(const Node& field) {
    if (field.is(Kind::spread)) {
      in_.error(field.span, "what is published must be listed explicitly", "write `{price, table}`");
      return;
    }
    const Node& written = field[0];
    if (written.is(Kind::name) && Inference::is_capability(written.text) && !in_.lookup(written.text) &&
        !in_.checker.globals.contains(written.text)) {
      if (in_.use_capability(written.text, written.span)) add_capability(field, written.text, nullptr);
      return;
    }
    Expr* const value = in_.infer(written);
    const Type* const type = in_.known(in_.vars.zonk(value->type), written.span);
    const bool is_restricted_store = type->kind == TypeKind::named && type->decl->module == "fs" &&
                                     (type->decl->name == "fs.Limited" || type->decl->name == "fs.View");
    if (type->kind == TypeKind::never) {
      has_poison_ = true;
    } else if (is_restricted_store || type->kind == TypeKind::capability) {
      add_capability(field, is_restricted_store ? "fs" : type->name, is_restricted_store ? value : nullptr);
    } else if (is_template(type) || type->kind == TypeKind::fn) {
      add_function(field, value);
    } else if (type->kind == TypeKind::sender || type->kind == TypeKind::receiver) {
      const Type* const message = in_.vars.runtime(type->args[0]);
      if (check_json(field, type->args[0], "in its messages"))
        plan(type->kind == TypeKind::sender ? "_publishSender" : "_publishEvents", field, value, message);
    } else if (check_json(field, type, "in its type")) {
      plan("_publishValue", field, value, in_.vars.runtime(type));
    }
  }

  void check_names(const Node& routes) {
    constexpr std::array<std::string_view, 7> of_session{"fibril", "chan", "sandbox", "node", "net", "metrics", "top"};
    for (const Node* const field : routes.kids) {
      const std::string_view name = field->text;
      if (field->is(Kind::spread)) continue;
      if (name.empty() || name.contains('/') || name == "." || name == "..")
        refuse(*field, "its name is not one segment of a path", "give the field another name");
      else if (name == "openapi.json" || (has_session_ && std::ranges::count(of_session, name) > 0) ||
               *std::ranges::find(routes.kids, name, &Node::text) != field)
        refuse(*field, "another route has that name", "give the field another name");
    }
  }

  Expr* read_limits(const Arg* given) {
    std::vector<Inference::LimitGiven> limits;
    const auto is_field = [](const Node* field) { return field->is(Kind::record_field); };
    if (given && (!given->node || !given->node->is(Kind::record) || !std::ranges::all_of(given->node->kids, is_field)))
      return in_.error(given->span, "the limits of a call must be listed explicitly in a record literal",
                       "write `limits: {time: 5s, memory: 64mb}`");
    for (const Node* const field : given ? given->node->kids : std::span<const Node* const>())
      limits.push_back({field->text, field->span, field->kids[0]});
    std::vector<Expr*> values;
    in_.read_limits(limits, span_, values);
    // These are the first two of limits.def.
    if (std::ranges::count(limits, "memory", &Inference::LimitGiven::name) == 0)
      values[0]->integer = std::int64_t{256} << 20;
    if (std::ranges::count(limits, "time", &Inference::LimitGiven::name) == 0) values[1]->integer = 10'000'000'000;
    return tuple(values);
  }

  // Returns the arguments of `_open`.
  std::vector<Expr*> read_options() {
    const std::vector<std::string> names{"port", "listen", "token", "public", "tls", "origins", "limits"};
    for (const Arg& arg : std::span(args_).subspan(1))
      if (std::ranges::count(names, arg.name) == 0 || &*std::ranges::find(args_, arg.name, &Arg::name) != &arg)
        in_.error(arg.span,
                  arg.name.empty() ? "the options of `net.serve` must be named"
                                   : fmt::format("`{}` is not an option of `net.serve`, or is given twice", arg.name),
                  fmt::format("its options are {}", fmt::join(names, ", ")));
    const auto given = [this](std::string_view name) {
      const auto found = std::ranges::find(args_, name, &Arg::name);
      return found == args_.end() ? nullptr : &*found;
    };
    const auto option = [&](std::string_view name, const Type* type, Expr* fallback) {
      Arg* const arg = given(name);
      Expr* const value = in_.coerce(arg ? in_.value_of(*arg, type) : fallback, type, arg ? arg->span : span_,
                                     fmt::format("`{}`", name));
      has_poison_ |= Inference::is_poison(value);
      return value;
    };
    const Type* const string = basic(TypeKind::string);
    return {option("port", basic(TypeKind::int_), in_.int_const(0, span_)),
            option("listen", string, in_.string_const("127.0.0.1", span_)),
            option("token", optional_of(string), in_.none_const(span_)),
            option("public", basic(TypeKind::boolean), in_.bool_const(false, span_)),
            option("tls", basic(TypeKind::any), in_.none_const(span_)),
            option("origins", list_of(string), in_.text_list({}, span_)),
            read_limits(given("limits"))};
  }

  Inference& in_;
  std::vector<Arg>& args_;
  const Span span_;
  std::vector<Expr*> steps_;
  std::vector<PlannedRoute> routes_;
  bool has_session_ = false, has_poison_ = false;
};

// Returns the stream of a function that has one, and any other result as an Any.
Expr* apply_published(Inference& in, std::vector<Arg>& args, Span span) {
  Expr* const callee = in.value_of(args[0]);
  const auto function = PublishedFunction::of(in, in.vars.resolve(callee->type));
  if (!function) return in.error(span, function.error().why);
  std::uint32_t local = 0;
  Expr* const arguments = in.value_of(args[1]);
  Expr* const keep = in.copy_to_temp(arguments, local);
  Expr* const result =
      function->call(in, callee, {arguments->type, [&] { return in.read_local(local, arguments->type, span); }});
  const Type* const any = basic(TypeKind::any);
  const TypeKind kind = in.vars.resolve(result->type)->kind;
  if (kind == TypeKind::none || kind == TypeKind::never)
    return in.block_of({keep, result, in.coerce(in.none_const(span), any, span)}, span);
  return in.block_of({keep, kind == TypeKind::stream ? result : in.coerce(result, any, span)}, span);
}

}  // namespace

void warn_of_abandoned_server(Inference& in, const Expr& body) {
  const Type* const type = in.vars.resolve(body.type);
  if (in.checker.environment.at_prompt || type->kind != TypeKind::named || type->decl->name != "net.Server") return;
  const Expr& last = body.op == Op::block && !body.kids.empty() ? *body.kids.back() : body;
  in.reporter.warn(last.span, "the program does not wait for this server, which stops when the session ends",
                   "add `.wait()`; in a named session, assign the server to a variable instead");
}

Expr* call_net_word(Inference& in, std::string_view name, std::vector<Arg>& args, const Node& node) {
  if (name == "serve") return ServeCall(in, args, node).check();
  return name == "_apply" && in.context.module->is_library ? apply_published(in, args, node.span) : nullptr;
}

}  // namespace m31::types
