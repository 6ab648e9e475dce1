// RowKeys: the keys by which `host.save` divides rows among folders. A column that is a key is left out of the files.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "kernel/vm/held.h"

namespace m31::formats {

// Its functions throw UnsavableRow.
class RowKeys {
 public:
  // `key` is the type that the function of `by:` returns, and `names` are the fields that it reads. If that type is
  // None, there is no function, and the keys are the columns with these names.
  RowKeys(std::vector<std::string> names, const types::Type* key);
  RowKeys() = default;
  auto fields() { return std::tie(names_, is_computed_, has_parts_); }

  bool empty() const { return names_.empty(); }
  bool is_computed() const { return is_computed_; }
  bool has(std::string_view column) const;
  // Returns the folders of a row, such as "year=2026/". They are valid until the next call. `row` is not boxed.
  const std::string& folder_of(vm::Held row, vm::Held key);

 private:
  void find_values(vm::Held row, vm::Held key);

  std::vector<std::string> names_;
  bool is_computed_ = false, has_parts_ = false;
  std::vector<vm::Held> values_;
  std::string folder_;
};

}  // namespace m31::formats
