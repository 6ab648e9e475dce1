#include "kernel/code/typed/variants.h"

#include <algorithm>
#include <cstdlib>
#include <new>

#include "kernel/code/typed/typed_function.h"

namespace m31::code {
namespace {

constexpr std::size_t variants_max = 8;

bool has_room_for_codes(const RowLayout::Column& expected, const RowLayout::Column& found) {
  return expected.code_count == 0 || (found.code_count > 0 && found.code_count <= expected.code_count);
}

}  // namespace

bool are_typed_loops_on() {
  static const char* const setting = std::getenv("M31_TYPED");
  static const bool are_on = !setting || std::string_view(setting) != "off";
  return are_on;
}

struct Variants::Variant {
  Variant(const FnCode& flow, RowLayout of_rows)
      : layout(std::move(of_rows)),
        function(typed_function(*flow.instance, layout, arena)),
        all_code(flow),
        code(function ? all_code.generate(&*function) : nullptr) {}

  const RowLayout layout;
  Arena arena;
  const std::optional<core::FnInstance> function;
  Code all_code;
  const FnCode* const code;
};

// A mapper has to know this before it reads a block, since it cannot go back to reading rows.
Variants::Variants(const FnCode& flow) : flow_(flow) {
  Arena arena;
  can_be_typed_ = typed_function(*flow.instance, {types::record_of({}, {})}, arena).has_value();
}

Variants::~Variants() = default;

Variants* Variants::of(const FnCode& flow) try {
  if (!are_typed_loops_on()) return nullptr;
  Variants* known = flow.variants.load();
  if (!known)
    if (std::unique_ptr<Variants> made(new Variants(flow)); flow.variants.compare_exchange_strong(known, made.get()))
      known = made.release();
  return known->can_be_typed_ ? known : nullptr;
} catch (const std::bad_alloc&) {
  return nullptr;
}

const FnCode* Variants::code_for(const RowLayout& layout) try {
  const std::lock_guard lock(mutex_);
  const FnCode* similar = nullptr;
  for (const auto& variant : variants_) {
    if (variant->layout == layout) return variant->code;
    if (!similar && variant->layout.row == layout.row &&
        std::ranges::equal(variant->layout.columns, layout.columns, has_room_for_codes))
      similar = variant->code;
  }
  if (variants_.size() == variants_max) return similar;
  return variants_.emplace_back(std::make_unique<Variant>(flow_, layout))->code;
} catch (const std::bad_alloc&) {
  return nullptr;
}

void Variants::drop_machine_code() {
  const std::lock_guard lock(mutex_);
  for (const auto& variant : variants_) variant->all_code.drop_machine_code();
}

}  // namespace m31::code
