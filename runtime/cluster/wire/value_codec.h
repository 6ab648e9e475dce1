// Datums and their types between processes, exactly as they are: the compact form (kernel/data/datum.h) leaves out how
// a cell of a table was written. A type is spelt out where it first stands, and by its number after that.
//
// Reading only checks the form. Whether a value has the expected type is checked by kernel/data/conformance.h.
#pragma once

#include <string>
#include <unordered_map>
#include <vector>

#include "kernel/data/datum.h"

namespace m31::runtime {

class ValueWriter {
 public:
  void write(const types::Type* type);  // may be null
  void write(const data::Datum& value);
  std::size_t size() const { return bytes_.size(); }
  std::string take();  // and begins anew

 private:
  std::string bytes_;
  std::unordered_map<const types::Type*, std::size_t> numbers_;
};

class ValueReader {
 public:
  explicit ValueReader(std::string_view bytes) : rest_(bytes) {}
  bool read(const types::Type*& type);
  bool read(data::Datum& value, unsigned depth = 0);
  bool empty() const { return rest_.empty(); }

 private:
  std::string_view rest_;
  std::vector<const types::Type*> types_{nullptr};
};

std::string encode_value(const data::Datum& value);

}  // namespace m31::runtime
