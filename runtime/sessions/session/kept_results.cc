#include "runtime/sessions/session/kept_results.h"

#include <algorithm>

#include "kernel/base/utf8.h"
#include "kernel/checker/numbered_results.h"
#include "kernel/data/width.h"
#include "kernel/vm/look.h"
#include "kernel/vm/message.h"
#include "kernel/vm/object_walk.h"
#include "kernel/vm/saved_state.h"

namespace m31::runtime {

namespace {

constexpr std::size_t listed_columns = 32;

// Stops at the limit, so that a huge value is not walked to its end. A shared part counts each time that it is met.
bool exceeds_result_limit(vm::Slot value) {
  std::size_t bytes = 0;
  for (std::vector<vm::Slot> waiting{value}; !waiting.empty();) {
    vm::Object* const object = vm::object(waiting.back());
    waiting.pop_back();
    bytes += vm::size_bytes(object);
    if (bytes > types::result_bytes_max) return true;
    vm::visit_slots(object, [&](vm::Slot& slot) {
      if (slot) waiting.push_back(slot);
    });
  }
  return false;
}

std::string listed(std::string_view text) {
  std::string line(words::trim(text).substr(0, 8 * listed_columns));
  std::ranges::replace(line, '\n', ' ');
  return data::cut_to_width(std::move(line), listed_columns);
}

}  // namespace

void KeptResults::Discard::operator()(vm::Message* message) const { vm::discard(message); }

void KeptResults::add(std::string_view name, vm::Fibril& root, std::string_view code) {
  std::erase_if(results_, [&](const Result& each) {
    return each.name == name || types::result_number(each.name) + types::result_cells_max <= types::result_number(name);
  });
  const types::Type* const type = vm::global_type(root, "_");
  if (!type || vm::status_of(root) != vm::RunStatus::done) return;
  const vm::Slot value = vm::get_global(root, "_");
  Result result{std::string(name), listed(code), listed(vm::glimpse(type, value, 2 * listed_columns)), type};
  if (type->is_ref && value) {
    try {
      if (vm::used_bytes(root) > types::result_bytes_max && exceeds_result_limit(value)) return;
      result.message.reset(vm::detach(vm::heap_of(root), value, true));
    } catch (const std::bad_alloc&) {
      return;
    }
    result.bytes = vm::held_bytes(result.message.get());
  } else {
    result.scalar = value;
  }
  std::size_t bytes = result.bytes;
  if (bytes > types::result_bytes_max) return;
  for (const Result& each : results_) bytes += each.bytes;
  // The largest go first: one big table should not cost all the small results before it.
  while (bytes > types::result_bytes_max) {
    const auto largest = std::ranges::max_element(results_, {}, &Result::bytes);
    bytes -= largest->bytes;
    results_.erase(largest);
  }
  result.version = ++added_;
  results_.push_back(std::move(result));
  if (results_.size() > types::result_cells_max) results_.pop_front();
}

void KeptResults::forget(std::string_view name) {
  std::erase_if(results_, [&](const Result& each) { return each.name == name; });
}

void KeptResults::copy_into(vm::Fibril& root, std::string_view name) {
  const auto found = std::ranges::find(results_, name, &Result::name);
  if (found == results_.end()) return;
  if (!found->message) return vm::set_global(root, name, found->type, found->scalar);
  // To attach a message uses it up, so a new one is made from the copy.
  try {
    vm::set_global(root, name, found->type, vm::attach(vm::heap_of(root), found->message.release()));
    found->message.reset(vm::detach(vm::heap_of(root), vm::get_global(root, name), true));
  } catch (...) {
    results_.erase(found);
    throw;
  }
}

void KeptResults::each(const std::function<void(const NamedValue&)>& visit) const {
  for (const Result& result : results_)
    visit({result.name, result.type, result.message ? vm::value_in(*result.message) : result.scalar, result.version,
           result.version, result.code});
}

Event KeptResults::listing() const {
  if (results_.empty()) return {.kind = Event::Kind::output, .text = "no results are kept\n"};
  std::vector<data::Datum> rows;
  rows.reserve(results_.size());
  for (const Result& each : results_)
    rows.push_back(data::Datum::of_items(
        {data::Datum::of_text(each.name), data::Datum::of_text(each.code), data::Datum::of_text(each.glimpse)}));
  const types::Type* const string = types::basic(types::TypeKind::string);
  const std::string_view names[] = {"name", "cell", "value"};
  const types::Type* const columns[] = {string, string, string};
  return {.kind = Event::Kind::value,
          .type = types::list_of(types::record_of(names, columns)),
          .value = data::Datum::of_items(std::move(rows))};
}

}  // namespace m31::runtime
