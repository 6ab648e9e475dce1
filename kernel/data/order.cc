#include "kernel/data/order.h"

#include <algorithm>

namespace m31::data {
namespace {

int compare_items(const std::vector<Datum>& a, const std::vector<Datum>& b) {
  for (std::size_t i = 0; i < a.size() && i < b.size(); ++i)
    if (int order = compare(a[i], b[i])) return order;
  return three_way(a.size(), b.size());
}

std::vector<std::size_t> entries_by_key(const Datum& map) {
  std::vector<std::size_t> entries;
  for (std::size_t i = 0; i + 1 < map.items.size(); i += 2) entries.push_back(i);
  std::sort(entries.begin(), entries.end(),
            [&](std::size_t a, std::size_t b) { return compare(map.items[a], map.items[b]) < 0; });
  return entries;
}

int compare_maps(const Datum& a, const Datum& b) {
  std::vector<std::size_t> in_a = entries_by_key(a);
  std::vector<std::size_t> in_b = entries_by_key(b);
  for (std::size_t i = 0; i < in_a.size() && i < in_b.size(); ++i)
    for (std::size_t part = 0; part < 2; ++part)
      if (int order = compare(a.items[in_a[i] + part], b.items[in_b[i] + part])) return order;
  return three_way(in_a.size(), in_b.size());
}

}  // namespace

int compare(const Datum& a, const Datum& b) {
  if (a.kind != b.kind) return three_way(a.kind, b.kind);
  switch (a.kind) {
    case DatumKind::none: return 0;
    case DatumKind::boolean:
    case DatumKind::integer: return three_way(a.integer, b.integer);
    case DatumKind::real: return compare_floats(a.real, b.real);
    case DatumKind::text:
    case DatumKind::compact_list:
    case DatumKind::handle: return a.text.view().compare(b.text.view());
    case DatumKind::items: return a.tag != b.tag ? three_way(a.tag, b.tag) : compare_items(a.items, b.items);
    case DatumKind::pairs: return compare_maps(a, b);
    case DatumKind::boxed:
      if (a.type != b.type) {
        int order = types::show(a.type).compare(types::show(b.type));
        return order ? order : three_way(a.type->id, b.type->id);
      }
      return compare_items(a.items, b.items);
  }
  return 0;
}

}  // namespace m31::data
