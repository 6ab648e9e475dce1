#include "runtime/sessions/session/kept_results.h"

#include <algorithm>

#include "kernel/base/utf8.h"
#include "kernel/checker/numbered_results.h"
#include "kernel/data/width.h"
#include "kernel/vm/look.h"
#include "kernel/vm/packed_list.h"

namespace m31::runtime {

namespace {

constexpr std::size_t listed_columns = 32;

std::string listed(std::string_view text) {
  std::string line(words::trim(text).substr(0, 8 * listed_columns));
  std::ranges::replace(line, '\n', ' ');
  return data::cut_to_width(std::move(line), listed_columns);
}

}  // namespace

void KeptResults::add(std::string_view name, vm::KeptValue::Ptr value, std::string_view code) {
  std::erase_if(results_, [&](const Result& each) {
    // A table on agents should be freed with its variable.
    if (each.value->type()->is_ref && vm::distant_rows_of(each.value->slot())) return true;
    return each.name == name || types::result_number(each.name) + types::result_cells_max <= types::result_number(name);
  });
  if (!value) return;
  std::string glimpse = listed(vm::glimpse(value->type(), value->slot(), 2 * listed_columns));
  results_.push_back({std::string(name), listed(code), std::move(glimpse), std::move(value), ++added_});
  limit();
  if (results_.size() > types::result_cells_max) results_.pop_front();
}

bool KeptResults::limit() {
  const auto bytes_of = [](const Result& each) { return each.value->owned_bytes(); };
  const std::size_t count = results_.size();
  std::erase_if(results_, [&](const Result& each) { return bytes_of(each) > types::result_bytes_max; });
  std::size_t bytes = 0;
  for (const Result& each : results_) bytes += bytes_of(each);
  // The latest stays, and the largest go first: one big table should not cost all the small results before it.
  while (bytes > types::result_bytes_max) {
    const auto largest = std::ranges::max_element(results_.begin(), results_.end() - 1, {}, bytes_of);
    bytes -= bytes_of(*largest);
    results_.erase(largest);
  }
  return results_.size() < count;
}

void KeptResults::forget(std::string_view name) {
  std::erase_if(results_, [&](const Result& each) { return each.name == name; });
}

vm::KeptValue::Ptr KeptResults::find(std::string_view name) const {
  const auto found = std::ranges::find(results_, name, &Result::name);
  return found == results_.end() ? nullptr : found->value;
}

void KeptResults::append_values(std::vector<vm::KeptValue*>& to) const {
  for (const Result& result : results_) to.push_back(result.value.get());
}

void KeptResults::each(const std::function<void(const NamedValue&)>& visit) const {
  for (const Result& result : results_)
    visit({result.name, result.value->type(), result.value->slot(), result.version, result.version, result.code});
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
