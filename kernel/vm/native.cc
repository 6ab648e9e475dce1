// The words of all tables, by name. They are looked up when code is generated.
#include "kernel/vm/native.h"

#include <array>

#include "kernel/base/ensure.h"

namespace m31::vm {

#define NATIVE_TABLE(name) extern const NativeTable name;
#include "kernel/vm/native_tables.def"
#undef NATIVE_TABLE

std::span<const NativeTable* const> native_tables() {
  static const NativeTable* const tables[] = {
#define NATIVE_TABLE(table) &table,
#include "kernel/vm/native_tables.def"
#undef NATIVE_TABLE
  };
  return tables;
}

namespace {

// A one-liner looks up dozens of names, so this index has to be cheap to build: it allocates nothing.
class NativeIndex {
 public:
  NativeIndex() {
    std::size_t count = 0;
    for (const NativeTable* const table : native_tables()) {
      count += table->size();
      ENSURE(count < places_.size() / 2, count);
      for (const NativeEntry& entry : *table) {
        std::size_t at = place_of(entry.name);
        while (places_[at]) at = (at + 1) % places_.size();
        places_[at] = &entry;
      }
    }
  }

  const NativeEntry* find(std::string_view name) const {
    std::size_t at = name.empty() ? 0 : place_of(name);
    while (places_[at] && places_[at]->name != name) at = (at + 1) % places_.size();
    return places_[at];
  }

 private:
  std::size_t place_of(std::string_view name) const {
    const auto byte = [&](std::size_t i) { return std::size_t{static_cast<unsigned char>(name[i])}; };
    return (byte(0) * 521 + byte(name.size() / 2) * 131 + byte(name.size() - 1) * 29 + name.size() * 7) % places_.size();
  }

  std::array<const NativeEntry*, 2048> places_{};
};

}  // namespace

const NativeEntry* find_native_entry(std::string_view name) {
  static const NativeIndex index;
  return index.find(name);
}

NativeFunction find_native(std::string_view name) {
  const NativeEntry* entry = find_native_entry(name);
  return entry ? entry->function : nullptr;
}

}  // namespace m31::vm
