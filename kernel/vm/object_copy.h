// Copying everything reachable from one value, once: sharing inside it is kept, what was referenced once comes out
// unshared, and the source is left as it was. Two steps, so that the target can make room in between:
//
//   ObjectCopy copy(root);               // walks: finds the objects and how many bytes they take
//   copy.write_to(memory);               // copies them, references pointing into `memory` already; restores the source
//
// In between the source's headers are in use as marks: nothing may look at it. Without the second step the source is left as it was, too.
// Constants (flag_static) are copied as well, but never marked: other threads read them. One that is met often may come out several times.
// Frozen objects (frozen.h) are not marked either, but a table has their numbers, so each comes out once.
#pragma once

#include <bit>
#include <cstdint>
#include <memory>

#include "kernel/vm/object_numbers.h"
#include "kernel/vm/object_walk.h"

namespace m31::vm {

class VariableLender;

class ObjectCopy {
 public:
  enum class Frozen : std::uint8_t { copied, shared };
  explicit ObjectCopy(Object* root, VariableLender* lender = nullptr, Frozen frozen = Frozen::copied);   // The lender must outlive the copy.
  ~ObjectCopy() { give_up(); }
  ObjectCopy(const ObjectCopy&) = delete;
  std::size_t bytes() const { return bytes_; }
  bool has_closures() const { return has_closures_; }
  // `memory` holds bytes(). Externals in the copy have gained a count each; calls external(External*) for each.
  template <class OnExternal>
  void write_to(char* memory, OnExternal external);

 private:
  struct Found {
    Object* object;
    std::uint64_t header;        // as it was
    std::size_t offset;
    bool shared;
  };
  // The constants that were met last, by their addresses. Both walks meet the same ones in the same order.
  struct Constants {
    static constexpr std::size_t count = 8;
    const Object* objects[count] = {};
    std::size_t numbers[count];
    std::size_t next = 0;        // for the second walk: objects before this one are no constants that it has yet to meet
    static std::size_t place_of(const Object* o) { return (reinterpret_cast<std::uintptr_t>(o) >> 4) % count; }
  };
  void find(Slot slot);
  void find_frozen(Object* o);
  void add(const Found& found);
  std::size_t number_of(const Object* o, Constants& met);
  void copy_objects(char* memory);
  void unmark();                     // the source is as it was
  void give_up();
  // They lie in segments, each as long as all before it, so that none is ever moved.
  Found& at(std::size_t i) {
    const std::size_t place = i + inline_count;
    const int segment = std::bit_width(place / inline_count) - 1;
    return segments_[segment][place - (inline_count << segment)];
  }

  static constexpr std::size_t inline_count = 16;
  Found few_[inline_count];
  Found* segments_[48];              // the first is few_
  int segment_count_ = 1;
  std::size_t count_ = 0;
  std::size_t bytes_ = 0;
  Constants constants_;
  std::unique_ptr<ObjectNumbers> frozen_numbers_;   // Each is one more than the object's index.
  const Frozen frozen_;
  bool marks_ = true, has_closures_ = false;
};

template <class OnExternal>
void ObjectCopy::write_to(char* memory, OnExternal external) {
  copy_objects(memory);
  for (std::size_t i = 0; i < count_; ++i) {
    auto* copy = reinterpret_cast<Object*>(memory + at(i).offset);
    if (is_external(copy)) external(static_cast<External*>(copy));
  }
}

}  // namespace m31::vm
