#include "kernel/vm/object_copy.h"

#include <cstdlib>

#include "kernel/base/memory.h"
#include "kernel/vm/brought_variables.h"
#include "kernel/vm/frozen.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/work.h"
#include "kernel/vm/packed_list.h"

namespace m31::vm {

namespace {
bool is_markable(std::uint64_t header) { return !(header & flag_static); }
}  // namespace

// While the walk runs, a found object's header is its number, with bit 0 set.
ObjectCopy::ObjectCopy(Object* root, VariableLender* lender, Frozen frozen) : frozen_(frozen) {
  segments_[0] = few_;
  try {
    find(slot_of(root));
    for (std::size_t i = 0; i < count_; ++i) {
      const Found found = at(i);
      // The walk reads headers: put this one's back while its slots are visited. A map reads its entries' Raw, which is
      // found first and holds only words behind its header, and `used` is the map's own.
      if (is_markable(found.header)) found.object->header = found.header;
      if (found.object->kind() == ObjectKind::closure) {
        has_closures_ = true;
        if (lender) lender->lend_to(*static_cast<Closure*>(found.object));
      }
      visit_slots(found.object, [this](Slot& slot) { find(slot); });
      if (is_markable(found.header)) found.object->header = (std::uint64_t{i} << 1) | 1;
    }
  } catch (...) {                      // no memory for what was found
    give_up();
    throw;
  }
  note_work(4 * bytes_);
}

void ObjectCopy::give_up() {
  unmark();
  for (int i = 1; i < segment_count_; ++i) std::free(segments_[i]);
}

void ObjectCopy::unmark() {
  if (!std::exchange(marks_, false)) return;
  for (std::size_t i = 0; i < count_; ++i)
    if (is_markable(at(i).header)) at(i).object->header = at(i).header;
}

void ObjectCopy::add(const Found& found) {
  if (count_ + inline_count == inline_count << segment_count_) [[unlikely]] {
    segments_[segment_count_] = static_cast<Found*>(take_memory(sizeof(Found) * (inline_count << segment_count_)));
    ++segment_count_;
  }
  at(count_++) = found;
  bytes_ += size_bytes(found.object);
}

void ObjectCopy::find(Slot slot) {
  if (!slot) return;
  Object* o = object(slot);
  if (o->header & 1) {
    at(o->header >> 1).shared = true;
    return;
  }
  if (!is_markable(o->header)) {
    if (is_frozen(o->header)) return find_frozen(o);
    const std::size_t place = Constants::place_of(o);
    if (constants_.objects[place] == o) {
      at(constants_.numbers[place]).shared = true;
      return;
    }
    add({o, o->header, bytes_, false});
    constants_.objects[place] = o;
    constants_.numbers[place] = count_ - 1;
    return;
  }
  add({o, o->header, bytes_, false});
  o->header = (std::uint64_t{count_ - 1} << 1) | 1;
}

void ObjectCopy::find_frozen(Object* o) {
  if (frozen_ == Frozen::shared) return;
  if (!frozen_numbers_) frozen_numbers_ = std::make_unique<ObjectNumbers>();
  std::uint32_t& number = (*frozen_numbers_)[o];
  if (number != 0) {
    at(number - 1).shared = true;
    return;
  }
  if (count_ >= UINT32_MAX) fail_to_allocate();
  add({o, o->header, bytes_, false});
  number = static_cast<std::uint32_t>(count_);
}

// Of an object that the second walk meets.
std::size_t ObjectCopy::number_of(const Object* o, Constants& met) {
  if (o->header & 1) return o->header >> 1;
  if (is_frozen(o->header)) return (*frozen_numbers_)[o] - 1;
  const std::size_t place = Constants::place_of(o);
  if (met.objects[place] != o) {
    while (!is_constant(at(met.next).header)) ++met.next;
    met.objects[place] = o;
    met.numbers[place] = met.next++;
  }
  return met.numbers[place];
}

void ObjectCopy::copy_objects(char* memory) {
  for (std::size_t i = 0; i < count_; ++i) {
    const Found& found = at(i);
    auto* copy = reinterpret_cast<Object*>(memory + found.offset);
    const std::uint64_t kept = found.header;
    const bool is_marked = is_markable(kept);
    if (is_marked) found.object->header = kept;
    std::memcpy(static_cast<void*>(copy), found.object, size_bytes(found.object));
    if (is_marked) found.object->header = (std::uint64_t{i} << 1) | 1;
    copy->header = (kept & ~(flag_shared | flag_large | flag_static)) | (found.shared ? flag_shared : 0);
    if (copy->kind() == ObjectKind::str_ext) static_cast<StrExt*>(copy)->buffer->retain();
    if (copy->kind() == ObjectKind::handle) static_cast<Handle*>(copy)->object->retain();
  }
  Constants met;
  if (is_constant(at(0).header)) number_of(at(0).object, met);   // the root is met first, and by no slot
  for (std::size_t i = 0; i < count_; ++i) {
    auto* copy = reinterpret_cast<Object*>(memory + at(i).offset);
    visit_slots(copy, [&](Slot& slot) {
      if (!slot) return;
      // A map's Raw has been redirected already when its entries are visited.
      if (const std::uint64_t header = object(slot)->header; header & 1 || is_constant(header) || (frozen_numbers_ && is_frozen(header)))
        slot = slot_of(reinterpret_cast<Object*>(memory + at(number_of(object(slot), met)).offset));
    });
    if (copy->kind() == ObjectKind::list)            // one of several views of an array
      if (const Slot items = static_cast<List*>(copy)->items) copy->header |= is_packed(slot_of(copy)) ? flag_shared : object(items)->header & flag_shared;
  }
  unmark();
}

}  // namespace m31::vm
