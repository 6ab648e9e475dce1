// FnCode and Code: generation of all that a function reaches, and what makes code comparable: its hash.
#include "kernel/code/code.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <fmt/format.h>

#include <cstdlib>
#include <cstring>
#include <unordered_map>
#include <unordered_set>

#include "kernel/code/call_site.h"
#include "kernel/code/codegen.h"
#include "kernel/code/core_check.h"
#include "kernel/code/expr_builder.h"
#include "kernel/code/flows/flow_rules.h"
#include "kernel/code/symbols.h"
#include "kernel/code/traced.h"
#include "kernel/code/typed/variants.h"
#include "kernel/vm/object_walk.h"

namespace m31::code {
namespace {

void add_number(std::string& to, std::uint64_t number) {
  char bytes[8];
  for (int i = 0; i < 8; ++i) bytes[i] = static_cast<char>(number >> 8 * i);
  to.append(bytes, sizeof bytes);
}

void add_text(std::string& to, std::string_view text) {
  add_number(to, text.size());
  to += text;
}

void add_type(std::string& to, const types::Type* type) { add_text(to, types::encode_type(type)); }

// 64 bits of the hash of everything that decides what the code does; other code by its identity.
std::uint64_t hash_of(const FnCode& code) {
  std::string all;
  add_text(all, code.identity);
  add_number(all, code.parameter_count);
  add_number(all, code.capture_count);
  add_number(all, code.register_count);
  for (const Instruction& i : code.instructions)
    add_number(all, std::uint64_t{i.op} | std::uint64_t{i.a} << 16 | std::uint64_t{i.b} << 32 | std::uint64_t{i.c} << 48);
  for (const Safepoint& point : code.safepoints) {
    add_number(all, std::uint64_t{point.key} << 32 | point.bitmap_offset);
    add_number(all, point.scalars_offset);
  }
  for (std::uint64_t word : code.bitmaps) add_number(all, word);
  for (const HandlerRange& range : code.handlers) {
    add_number(all, std::uint64_t{range.begin} << 32 | range.end);
    add_number(all, std::uint64_t{range.handler} << 32 | range.reg);
  }
  for (std::uint64_t word : code.constants) add_number(all, word);
  for (const std::string& text : code.strings) add_text(all, text);
  for (const types::Type* type : code.types) add_type(all, type);
  for (const FnCode* callee : code.callees) add_text(all, callee->identity);
  for (std::uint32_t symbol : code.symbols) add_text(all, symbol_name(symbol));
  for (const FnCode::Shape& shape : code.shapes) {
    add_number(all, shape.field_count);
    add_number(all, static_cast<std::uint64_t>(shape.tag));
    for (std::uint64_t word : shape.pointer_map) add_number(all, word);
  }
  for (const TextSwitch& choice : code.switches) {
    for (std::uint32_t text : choice.texts) add_number(all, text);
    for (std::int32_t distance : choice.distances) add_number(all, static_cast<std::uint64_t>(distance));
  }
  for (const FnCode::CallSite& site : code.call_sites) {
    add_text(all, site.name);
    for (const types::Type* type : site.types) add_type(all, type);
    add_type(all, site.result);
    add_number(all, site.result_unused | site.parent_receiver << 1);
    if (site.callee) add_text(all, site.callee->identity);
  }
  return XXH3_64bits(all.data(), all.size());
}

// Constants as objects that no collector moves. The last byte of a string constant says its kind.
void* static_string(std::string_view constant) {
  bool bytes = constant.back() == 'b';
  constant.remove_suffix(1);
  bool ascii = true;
  for (char c : constant) ascii = ascii && !(c & 0x80);
  auto* str = static_cast<vm::Str*>(std::malloc(sizeof(vm::Str) + vm::round8(constant.size())));
  str->header = static_cast<std::uint64_t>(vm::ObjectKind::str) | vm::flag_static | (bytes ? vm::flag_is_bytes : 0) |
                (ascii ? vm::flag_ascii : 0) | std::uint64_t{constant.size()} << 32;
  std::memcpy(str->bytes, constant.data(), constant.size());
  return str;
}

std::string message_for(const core::FnInstance& function, const CoreFault& fault) {
  const std::uint32_t line = fault.at->site == 0 ? line_of(function, fault.at->span.begin) : 0;
  return fmt::format("internal error: M31 has compiled {}{} wrongly: {}; please report this", function.name,
                     line == 0 ? "" : fmt::format(" ({}:{})", function.source->name(), line), fault.problem);
}

}  // namespace

FnCode::FnCode() = default;
FnCode::~FnCode() {
  delete compiled.load();
  delete variants.load();
  for (void* string : string_objects) std::free(string);
}

struct Code::Implementation {
  FlowRules flows;
  std::unordered_map<std::string, std::unique_ptr<FnCode>> by_identity;
  std::vector<FnCode*> pending;
  std::unordered_map<std::string_view, FnCode*> borrowed;
  std::unordered_map<const FnCode*, std::string> faults;  // These functions only raise an error with this message.
  bool checks_core = true;

  FnCode* entry(const core::FnInstance* instance, bool is_traced) {
    std::string identity = (is_traced ? std::string(traced_prefix) : std::string()) + instance->identity;
    if (const auto known = borrowed.find(identity); known != borrowed.end()) return known->second;
    auto& code = by_identity[identity];
    if (!code) {
      code = std::make_unique<FnCode>();
      code->instance = instance;
      code->identity = std::move(identity);
      pending.push_back(code.get());
    }
    return code.get();
  }

  // `function` is the code's own, with the body that it is to have.
  void generate(FnCode& code, const core::FnInstance& function, bool calls_traced) {
    if (const std::optional<CoreFault> fault = checks_core ? fault_in(function) : std::nullopt)
      generate_failure(code, message_for(function, *fault));
    else
      generate_unchecked(code, function, calls_traced);
  }

  void generate_failure(FnCode& code, const std::string& message) {
    Arena arena;
    core::FnInstance function = *code.instance;
    const ExprBuilder build(arena, function, *function.body);
    function.body = build.native("vm.internalError", types::basic(types::TypeKind::never), {build.string(message)});
    generate_unchecked(code, function, false);
    faults[&code] = message;
  }

  void generate_unchecked(FnCode& code, const core::FnInstance& function, bool calls_traced) {
    struct Callees {
      Implementation& all;
      bool are_traced;
    } callees{*this, calls_traced};
    auto callee_code = [](void* context, const core::FnInstance* callee) {
      auto& [all, are_traced] = *static_cast<Callees*>(context);
      return all.entry(callee, are_traced);
    };
    Codegen(function, code, callee_code, &callees).run();
    for (const std::string& text : code.strings) code.string_objects.push_back(static_string(text));
  }

  const std::string* fault_below(const FnCode& root) const {
    if (faults.empty()) return nullptr;
    std::unordered_set<const FnCode*> seen;
    for (std::vector<const FnCode*> reached{&root}; !reached.empty();) {
      const FnCode* const caller = reached.back();
      reached.pop_back();
      for (const FnCode* callee : caller->callees) {
        if (const auto fault = faults.find(callee); fault != faults.end()) return &fault->second;
        if (seen.insert(callee).second) reached.push_back(callee);
      }
    }
    return nullptr;
  }

  // A cell that reaches a faulty function fails before it has had any effect. REQUIRES: nothing has run `cell`.
  void keep_from_starting(FnCode& cell) {
    const std::string* const message = fault_below(cell);
    if (!message) return;
    const core::FnInstance* const instance = cell.instance;
    std::string identity = std::move(cell.identity);
    std::destroy_at(&cell);
    std::construct_at(&cell);
    cell.instance = instance;
    cell.identity = std::move(identity);
    generate_failure(cell, std::string(*message));
  }
};

Code::Code() : implementation_(std::make_unique<Implementation>()) {}
Code::Code(const FnCode& base) : Code() {
  implementation_->checks_core = false;  // Typed variants keep cells in plain words, which the core has no types for.
  for (std::vector<const FnCode*> reached{&base}; !reached.empty();) {
    const FnCode* const caller = reached.back();
    reached.pop_back();
    for (FnCode* callee : caller->callees)
      if (implementation_->borrowed.emplace(callee->identity, callee).second) reached.push_back(callee);
  }
}
Code::~Code() = default;

void Code::drop_machine_code() {
  for (const auto& [identity, code] : implementation_->by_identity) {
    code->entry.store(nullptr);
    delete code->compiled.exchange(nullptr);
    if (Variants* const typed = code->variants.load()) typed->drop_machine_code();
  }
}

const FnCode* Code::generate(const core::FnInstance* instance, bool is_traced) {
  Implementation& all = *implementation_;
  const FnCode* result = all.entry(instance, is_traced);
  std::vector<FnCode*> made;
  while (!all.pending.empty()) {
    FnCode* code = all.pending.back();
    all.pending.pop_back();
    if (code->identity.starts_with(traced_prefix) || traces_what_it_calls(*code->instance)) {
      Traced traced(*code->instance);
      all.generate(*code, traced.function, true);
      code->sites.clear();
    } else {
      Inlined inlined(*code->instance, all.flows);
      all.generate(*code, inlined.function, false);
      if (inlined.sites.size() > 1) code->inlined = std::move(inlined.sites);
      else code->sites.clear();
    }
    if (code->instance->dynamic) code->dynamic = all.entry(code->instance->dynamic, false);
    for (const core::Way& way : code->instance->ways) code->ways.push_back(way.entry ? all.entry(way.entry, false) : nullptr);
    for (const types::Type* link : code->instance->brought)
      code->brought.push_back({symbol_id(link->names[0]), symbol_id("<brought> " + std::string(link->names[0])), link->args[0], link});
    made.push_back(code);
  }
  if (!made.empty() && instance->name == "<cell>") all.keep_from_starting(*made.front());
  for (FnCode* code : made) code->hash = hash_of(*code);
  return result;
}

const FnCode* Code::find(std::string_view identity) const {
  auto found = implementation_->by_identity.find(std::string(identity));
  return found == implementation_->by_identity.end() ? nullptr : found->second.get();
}

std::uint32_t line_of(const core::FnInstance& function, std::uint32_t offset) {
  return function.source ? function.source->position(offset).line : 0;
}

}  // namespace m31::code
