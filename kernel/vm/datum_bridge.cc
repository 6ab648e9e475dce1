// Values in a heap <-> Datum.
#include "kernel/base/cancel.h"
#include "kernel/data/attachment.h"
#include "kernel/data/cell_text.h"
#include "kernel/data/datum.h"
#include "kernel/data/secret_text.h"
#include "kernel/data/varint.h"
#include "kernel/vm/attachment.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/convert.h"
#include "kernel/vm/direct_cast.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/object_walk.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/raise.h"
#include "kernel/vm/value_ops.h"
#include "kernel/vm/packed_list.h"

namespace m31::vm {

using data::Datum;
using data::DatumKind;
using types::Type;
using types::TypeKind;

namespace {

constexpr unsigned levels_max = 5'000;     // deeper values are cut, visibly

data::Text text_of_slot(Slot slot) {
  const Object* o = object(slot);
  if (o->kind() == ObjectKind::str_ext) {
    const auto* ext = static_cast<const StrExt*>(o);
    ext->buffer->retain();
    return data::Text(ext->buffer, text_of(slot));
  }
  return data::Text(text_of(slot));
}

Datum handle_datum(std::string_view text) {
  Datum datum = Datum::of_text(text);
  datum.kind = DatumKind::handle;
  return datum;
}

// A value on its way out of the heap.
struct Reading {
  std::vector<Slot>* handles;          // what cannot leave the heap, when the value is to come back; else null
  std::size_t made_bytes = 0;

  // The parts of a value get their memory at once.
  void takes(std::size_t parts) {
    made_bytes += parts * sizeof(Datum);
    if (parts * sizeof(Datum) >= cancellable_bytes) [[unlikely]] cancellation_point(made_bytes);
  }
  Datum copied(data::Text text) {
    made_bytes += text.view().size();
    return Datum::of_text(std::move(text));
  }
  // Its number among those of a value that comes back.
  Datum noted(Datum datum, Slot value) const {
    if (!handles) return datum;
    datum.integer = static_cast<std::int64_t>(handles->size());
    handles->push_back(value);
    return datum;
  }
};

std::string_view handle_prefix(TypeKind kind) {
  switch (kind) {
    case TypeKind::sender: return "<chan /chan/";
    case TypeKind::receiver: return "<chan /chan/";
    case TypeKind::fibril: return "<fibril /fibril/";
    case TypeKind::opaque: return "<handle ";
    case TypeKind::sandbox: return "<sandbox /sandbox/";
    default: return "<stream /stream/";
  }
}

std::string shown_secret(const HostObject& secret) {
  std::string labels;
  for (const auto& [label, origin] : secret.about().labels) labels += (labels.empty() ? "" : ", ") + label;
  return std::string(data::secret_prefix) + labels + ">";
}

Datum read_value(const Type* type, Slot value, unsigned level, Reading& reading);

Datum read_fields(const Type* type, Slot value, unsigned level, Reading& reading) {
  Datum datum = Datum::of_items({});
  std::uint32_t first = 0;
  if (is_sum(type)) {
    datum.tag = static_cast<std::uint32_t>(field_slot(value, 0));
    first = 1;
  }
  auto fields = field_types(type, datum.tag);
  reading.takes(fields.size());
  datum.items.reserve(fields.size());
  for (std::uint32_t i = 0; i < fields.size(); ++i)
    datum.items.push_back(read_value(fields[i], field_slot(value, first + i), level + 1, reading));
  if (object(value)->count() > first + fields.size()) [[unlikely]]
    if (const Slot attachment = attachment_of(type, value)) datum.text = text_of_slot(attachment);
  return datum;
}

Datum read_value(const Type* type, Slot value, unsigned level, Reading& reading) {
  if (level > levels_max) return handle_datum("<deeper>");
  cancellable_work(sizeof(Datum), reading.made_bytes);
  switch (type->kind) {
    case TypeKind::never:
    case TypeKind::none:
    case TypeKind::variable: return Datum();
    case TypeKind::type_value: return Datum();
    case TypeKind::space: return handle_datum("<space>");
    case TypeKind::capability:
    case TypeKind::module: return handle_datum("<" + std::string(type->name) + ">");
    case TypeKind::boolean: return Datum::of_bool(value != 0);
    case TypeKind::int_:
    case TypeKind::duration: return Datum::of_int(static_cast<std::int64_t>(value));
    case TypeKind::float_: return Datum::of_float(float_of(value));
    case TypeKind::string:
    case TypeKind::bytes: return reading.copied(text_of_slot(value));
    case TypeKind::any:
    case TypeKind::union_: {
      if (!value) return Datum();
      const Box* box = as<Box>(value);
      const Type* held = types::by_id(static_cast<std::uint32_t>(box->type_id));
      Datum inner = read_value(held, box->value, level + 1, reading);
      const data::CellFormat format = cell_format(value);
      if (format) data::set_cell_format(held, inner, format);
      if (data::keeps_text(format)) inner.text = text_of_slot(kept_text_slot(as<Box>(value)));
      return Datum::of_box(held, std::move(inner));
    }
    case TypeKind::range:
    case TypeKind::tuple:
    case TypeKind::record:
    case TypeKind::named: return read_fields(type, value, level, reading);
    case TypeKind::list: {
      Datum datum = Datum::of_items({});
      reading.takes(list_count(value));
      datum.items.reserve(list_count(value));
      ListItems items(value);
      for (std::size_t i = 0; i < list_count(value); ++i)
        datum.items.push_back(read_value(type->args[0], items.at(i), level + 1, reading));
      return datum;
    }
    case TypeKind::map: {
      Datum datum = Datum::of_pairs({});
      reading.takes(2 * as<Map>(value)->live);
      datum.items.reserve(2 * as<Map>(value)->live);
      for (const MapEntry& entry : entries_of(value)) {
        if (!entry.hash) continue;
        datum.items.push_back(read_value(type->args[0], entry.key, level + 1, reading));
        datum.items.push_back(read_value(type->args[1], entry.value, level + 1, reading));
      }
      return datum;
    }
    case TypeKind::fn: {
      const auto* code = static_cast<const code::FnCode*>(as<Closure>(value)->code);
      std::string_view name = code->instance->name;     // "f.<closure>", or ".<closure>" for a lambda
      name = name.substr(0, name.rfind(".<closure>"));
      return reading.noted(handle_datum(name.empty() ? "<fn>" : "<fn " + std::string(name) + ">"), value);
    }
    case TypeKind::secret: return reading.noted(handle_datum(shown_secret(*as<Handle>(value)->object)), value);
    case TypeKind::sender:
    case TypeKind::receiver:
    case TypeKind::fibril:
    case TypeKind::opaque:
    case TypeKind::stream:
    case TypeKind::sandbox:
      return reading.noted(handle_datum(std::string(handle_prefix(type->kind)) +
                                        std::to_string(as<Handle>(value)->object->identity()) + ">"),
                           value);
  }
  return Datum();
}

Slot build_value(Heap& heap, const Type* type, const Datum& value, unsigned level, const Root* handles) {
  ENSURE(level <= 2 * levels_max, level);
  switch (type->kind) {
    case TypeKind::never:
    case TypeKind::none:
    case TypeKind::variable:
    case TypeKind::type_value:
    case TypeKind::space:
    case TypeKind::capability:
    case TypeKind::module: return 0;
    case TypeKind::boolean:
    case TypeKind::int_:
    case TypeKind::duration: return static_cast<Slot>(value.integer);
    case TypeKind::float_: return slot_of_float(value.kind == DatumKind::integer ? static_cast<double>(value.integer) : value.real);
    case TypeKind::string:
    case TypeKind::bytes: return make_string(heap, value.text, type->kind == TypeKind::bytes);
    case TypeKind::any:
    case TypeKind::union_: {
      if (value.kind == DatumKind::none) return 0;
      ENSURE(value.kind == DatumKind::boxed && value.items.size() == 1, static_cast<std::uint64_t>(value.kind));
      if (value.type->kind == TypeKind::none) return 0;
      Slot held = build_value(heap, value.type, value.items[0], level + 1, handles);
      const Datum& inner = value.items[0];
      return make_cell(heap, value.type, held, data::format_of_cell(value.type, inner), inner.text.view());
    }
    case TypeKind::range:
    case TypeKind::tuple:
    case TypeKind::record:
    case TypeKind::named: {
      auto fields = field_types(type, is_sum(type) ? value.tag : 0);
      ENSURE(fields.size() == value.items.size(), fields.size(), value.items.size());
      Root record(heap, make_record(heap, type, value.tag));
      std::uint32_t first = is_sum(type) ? 1 : 0;
      for (std::uint32_t i = 0; i < fields.size(); ++i) {
        Slot field = build_value(heap, fields[i], value.items[i], level + 1, handles);
        field_slot(record.get(), first + i) = field;
      }
      if (!value.text.view().empty() && data::has_attachment(type)) [[unlikely]] return with_attachment(heap, record.get(), value.text);
      return record.get();
    }
    case TypeKind::list: {
      const bool is_compact = value.kind == DatumKind::compact_list;
      const std::size_t count = is_compact ? static_cast<std::size_t>(value.integer) : value.items.size();
      std::string_view bytes = value.text.view();
      Root list(heap, make_list(heap, type->args[0]->is_ref, count));
      for (std::size_t i = 0; i < count; ++i) {
        Slot item = is_compact ? build_compact(heap, type->args[0], bytes) : build_value(heap, type->args[0], value.items[i], level + 1, handles);
        as<Array>(list.as<List>()->items)->slots[i] = item;
        list.as<List>()->count = i + 1;
      }
      return list.get();
    }
    case TypeKind::map: {
      const Type* key_type = type->args[0];
      Root map(heap, make_map(heap, key_type->is_ref, type->args[1]->is_ref, value.items.size() / 2));
      for (std::size_t i = 0; i + 1 < value.items.size(); i += 2) {
        Slot made = build_value(heap, key_type, value.items[i], level + 1, handles);
        Root key(heap, key_type->is_ref ? made : 0);
        Slot item = build_value(heap, type->args[1], value.items[i + 1], level + 1, handles);
        map_set(heap, map, key_type, key_type->is_ref ? key.get() : made, item);
      }
      return map.get();
    }
    case TypeKind::fn:
    case TypeKind::sender:
    case TypeKind::receiver:
    case TypeKind::fibril:
    case TypeKind::opaque:
    case TypeKind::stream:
    case TypeKind::secret:
    case TypeKind::sandbox: {
      ENSURE(handles && handles->get(), static_cast<std::uint64_t>(type->kind));
      const Slot handle = list_at(handles->get(), static_cast<std::size_t>(value.integer));
      share(handle);
      return handle;
    }
  }
  return 0;
}

}  // namespace

Datum read(const Type* type, Slot value) {
  Reading reading{nullptr};
  return read_value(type, value, 0, reading);
}
Slot build(Heap& to, const Type* type, const Datum& value) { return build_value(to, type, value, 0, nullptr); }

Slot build_compact(Heap& to, const Type* type, std::string_view& bytes) {
  if (std::uint64_t number = 0; type->kind == TypeKind::int_ && data::read_varint(bytes, number)) return static_cast<Slot>(data::unzigzag(number));
  if (std::string_view text; type->kind == TypeKind::string && data::read_sized(bytes, text)) return make_string(to, text);
  if (type->kind == TypeKind::record) {
    Root record(to, make_record(to, type, 0));
    for (std::uint32_t i = 0; i < type->args.size(); ++i) {
      const Slot field = build_compact(to, type->args[i], bytes);
      field_slot(record.get(), i) = field;
    }
    return record.get();
  }
  const auto value = data::decode(type, bytes, SIZE_MAX);
  ENSURE(value.has_value(), type->id);
  return build(to, type, *value);
}

bool convert_boxed(Heap& heap, Slot boxed, const Type* to, Slot* result, std::string* misfit) {
  const Root kept_box(heap, boxed);
  if (Slot made = 0; cast_directly(heap, {types::basic(TypeKind::any), boxed}, to, made)) return *result = made, true;
  if (CellText room; to->kind == TypeKind::string && data::keeps_text(cell_format(kept_box.get())))
    return *result = make_string(heap, std::string(text_of_cell(kept_box.get(), room))), true;
  const auto whole = [&](std::vector<Slot>& handles) {
    Reading reading{&handles};
    return read_value(types::basic(TypeKind::any), kept_box.get(), 0, reading);
  };
  std::vector<Slot> handles;
  const Datum value = whole(handles);
  Datum converted;
  if (!convert(types::basic(TypeKind::any), value, to, converted, misfit, Casting::lenient)) return false;
  // A second look finds them where they are when there is room for their list.
  Root kept(heap, handles.empty() ? 0 : make_list(heap, true, handles.size()));
  if (const std::size_t count = handles.size()) {
    handles.clear();
    whole(handles);
    for (std::size_t i = 0; i < count; ++i) {
      share(handles[i]);
      as<Array>(kept.as<List>()->items)->slots[i] = handles[i];
    }
    kept.as<List>()->count = count;
  }
  *result = build_value(heap, to, converted, 0, &kept);
  return true;
}

}  // namespace m31::vm
