#include "kernel/vm/kept_value.h"

#include <optional>

#include "kernel/vm/frozen_region.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/look.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/saved_state.h"

namespace m31::vm {
namespace {

// The two walks in this file give up after so many objects.
constexpr std::size_t inspected_objects_max = 16'384;

// Gives access by position to the references of an object, without copying those of a large one.
class References {
 public:
  explicit References(Slot slot) {
    Object* const o = object(slot);
    if (!o) return;
    if (o->kind() == ObjectKind::array) {
      if (o->header & flag_ref_items) slots_ = {as<Array>(slot)->slots, o->high()};
      return;
    }
    if (o->kind() == ObjectKind::map) {
      few_ = {as<Map>(slot)->entries, as<Map>(slot)->index};
      entries_ = entries_of(slot);
      map_header_ = o->header;
    } else {
      visit_slots(o, [this](Slot part) { few_.push_back(part); });
    }
  }

  std::size_t size() const { return few_.size() + slots_.size() + 2 * entries_.size(); }
  std::size_t first_item() const { return few_.size(); }  // The items of an array or a map begin here.

  // Returns null beyond the end.
  Slot operator[](std::size_t i) const {
    if (i < slots_.size()) return slots_[i];
    if (i < few_.size()) return few_[i];
    if (i >= size()) return 0;
    const MapEntry& entry = entries_[(i - few_.size()) / 2];
    const bool is_key = i % 2 == 0;
    if (!entry.hash || !(map_header_ & (is_key ? flag_ref_keys : flag_ref_values))) return 0;
    return is_key ? entry.key : entry.value;
  }

 private:
  std::vector<Slot> few_;
  std::span<const Slot> slots_;
  std::span<const MapEntry> entries_;
  std::uint64_t map_header_ = 0;
};

// Looks at a sample of each large collection.
std::size_t estimate_frozen_bytes(Slot reference, std::size_t bytes_max) {
  constexpr std::size_t samples = 16;
  double bytes = 0;
  std::vector<std::pair<Slot, double>> found{{reference, 1}};
  for (std::size_t next = 0; next < found.size(); ++next) {
    if (found.size() > inspected_objects_max) return bytes_max;
    const auto [slot, weight] = found[next];
    if (is_frozen(object(slot)->header)) bytes += weight * static_cast<double>(occupied_bytes(object(slot)));
    const References parts(slot);
    for (std::size_t i = 0; i < parts.size();) {
      // An odd step finds both keys and values.
      const std::size_t step = i < parts.first_item() ? 1 : parts.size() / samples | 1;
      if (parts[i]) found.emplace_back(parts[i], weight * static_cast<double>(step));
      i += step;
    }
  }
  return static_cast<std::size_t>(std::min(bytes, static_cast<double>(bytes_max)));
}

// Returns the objects of `before` in whose place `after` has another one, unless there are many.
std::optional<std::vector<Slot>> replaced_objects(Slot before, Slot after) {
  std::vector<Slot> replaced, replacements;
  const auto compare = [&](Slot old_part, Slot new_part) {
    if (!old_part || old_part == new_part) return;
    replaced.push_back(old_part);
    replacements.push_back(new_part);
  };
  compare(before, after);
  for (std::size_t next = 0; next < replaced.size(); ++next) {
    const References old_parts(replaced[next]), new_parts(replacements[next]);
    for (std::size_t i = 0, count = old_parts.size(); i < count; ++i) {
      compare(old_parts[i], new_parts[i]);
      if (replaced.size() > inspected_objects_max) return std::nullopt;
    }
  }
  return replaced;
}

}  // namespace

std::vector<KeptValue::Ptr> KeptValue::take(const std::shared_ptr<Fibril>& ended,
                                            std::span<const std::string_view> names, std::span<const Ptr> lent,
                                            bool is_last_cell) {
  std::vector<Ptr> values;
  std::vector<FreezeResult> frozen;
  for (const std::string_view name : names) {
    KeptValue& value = *values.emplace_back(std::make_shared<KeptValue>());
    value.type_ = global_type(*ended, name);
    value.slot_ = get_global(*ended, name);
    const Slot reference = value.type_->is_ref ? value.slot_ : 0;
    frozen.push_back(is_last_cell ? FreezeResult{.borrows = reference && !lent.empty()} : freeze(reference));
    if (reference && !(object(reference)->header & flag_static)) value.holder_ = ended;
  }
  for (std::size_t i = 0; i < values.size() && !is_last_cell; ++i) values[i]->move_unfrozen_parts(names[i]);

  std::shared_ptr<FrozenRegion> region;
  if (std::ranges::any_of(frozen, &FreezeResult::bytes))
    region = std::make_shared<FrozenRegion>(ended, std::ranges::count(values, ended.get(), &KeptValue::holder) > 0);
  for (std::size_t i = 0; i < values.size(); ++i) {
    KeptValue& value = *values[i];
    value.estimated_bytes_ = frozen[i].bytes;
    if (region && (frozen[i].bytes > 0 || frozen[i].borrows)) value.shares_.push_back({region, frozen[i].bytes});
    if (!frozen[i].borrows) continue;
    for (const Ptr& source : lent)
      for (const Share& share : source->shares_)
        if (!value.share_in(share.region.get())) value.shares_.push_back({share.region});
    std::size_t bytes_max = 0;
    for (const Share& share : value.shares_) bytes_max += share.region->bytes();
    value.estimated_bytes_ = std::max(frozen[i].bytes, estimate_frozen_bytes(value.slot_, bytes_max));
  }
  return values;
}

// If there is no memory for the copy, they stay in the fibril of the cell.
void KeptValue::move_unfrozen_parts(std::string_view name) try {
  if (!holder_) return;
  std::shared_ptr<Fibril> holder(make_holder(), destroy);
  set_global(*holder, name, type_, copy_unfrozen(holder->heap, slot_));
  slot_ = get_global(*holder, name);
  holder_ = std::move(holder);
} catch (const std::bad_alloc&) {
  return;
}

KeptValue::Share* KeptValue::share_in(const FrozenRegion* region) {
  const auto found = std::ranges::find(shares_, region, [](const Share& each) { return each.region.get(); });
  return found == shares_.end() ? nullptr : &*found;
}

bool KeptValue::holds_handles() const { return holder_ && vm::holds_handles(*holder_); }

std::size_t KeptValue::owned_bytes() const {
  std::size_t bytes = holder_ ? own_bytes(*holder_) : 0;
  for (const Share& share : shares_) bytes += share.owned_bytes;
  return bytes;
}

void KeptValue::lend(Fibril& to, std::string_view name) const {
  set_global(to, name, type_, holder_ ? copy_unfrozen(to.heap, slot_) : slot_);
  note_borrowed(to, *this);
}

// Without this, dropping the old value would start a search through the new one after each change.
void KeptValue::inherit_from(KeptValue& replaced) {
  const auto is_common = [this](const Share& share) { return share.owned_bytes > 0 && share_in(share.region.get()); };
  if (std::ranges::none_of(replaced.shares_, is_common)) return;
  const auto objects = replaced_objects(replaced.slot_, slot_);
  if (!objects) return;
  for (Share& share : replaced.shares_) {
    if (!is_common(share)) continue;
    std::size_t left_bytes = 0;
    for (const Slot each : *objects)
      if (share.region->contains(each)) left_bytes += occupied_bytes(object(each));
    left_bytes = std::min(left_bytes, share.owned_bytes);
    share_in(share.region.get())->owned_bytes += share.owned_bytes - left_bytes;
    share.owned_bytes = left_bytes;
  }
}

void note_borrowed(Fibril& fibril, const KeptValue& value) {
  if (value.estimated_bytes() > 0) fibril.rare_parts().borrowed_bytes += value.estimated_bytes();
}

}  // namespace m31::vm
