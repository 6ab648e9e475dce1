// KeyBytes: turns a key into bytes that compare as vm::compare_keys compares the keys. No key's bytes are the beginning
// of another one's, so more can be appended to them.
#pragma once

#include <string_view>
#include <vector>

#include "kernel/dataflow/sorting/record_bytes.h"
#include "kernel/vm/key_rules.h"

namespace m31::dataflow {

class KeyBytes {
 public:
  void append(vm::Held key, RecordBytes& to, vm::KeyOrder order = vm::KeyOrder::plain);

 private:
  struct Pending {
    vm::Held value;  // If its type is null, its value is a byte to append.
    bool is_in_any;  // Then it may be compared with a value of any other type.
  };
  void append_outermost(vm::Held declared, bool is_in_any, RecordBytes& to);
  bool append_ranked(vm::Unboxed x, RecordBytes& to) const;
  void append_kind(const types::Type* type, RecordBytes& to);
  void push_parts(vm::Held x, bool is_in_any, RecordBytes& to);

  vm::KeyOrder order_ = vm::KeyOrder::plain;
  std::vector<Pending> pending_;  // A key may be deeper than the C++ stack.
  const types::Type* last_type_ = nullptr;
  RecordBytes last_kind_;
};

void append_key_text(std::string_view text, RecordBytes& to);

}  // namespace m31::dataflow
