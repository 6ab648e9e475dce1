#include "kernel/formats/parquet/file/schema.h"

#include <algorithm>
#include <array>
#include <utility>

#include "kernel/data/column_names.h"

namespace m31::parquet {
namespace {

using Kind = Field::Kind;

constexpr std::size_t schema_elements_max = 100'000, record_parts_max = 10'000;
constexpr std::uint32_t decimal_precision_max = 1000;

// A node of the schema as the file lists it, in preorder. The kind of its field is what its annotation claims.
struct Element {
  enum class Repetition : std::uint8_t { required, optional, repeated };
  Field field{.kind = Kind::record};
  Repetition repetition = Repetition::required;
  std::size_t children = 0;
  bool has_type = false, has_logical_type = false;
};

void apply_converted_type(std::int64_t converted, Field& field) {
  constexpr std::int64_t time_millis = 7, timestamp_millis = 9, first_unsigned = 11, last_unsigned = 14;
  constexpr std::array kinds{Kind::text,    Kind::map,     Kind::map,         Kind::list,        Kind::text,
                             Kind::decimal, Kind::date,    Kind::time_of_day, Kind::time_of_day, Kind::time,
                             Kind::time,    Kind::integer, Kind::integer,     Kind::integer,     Kind::integer,
                             Kind::integer, Kind::integer, Kind::integer,     Kind::integer,     Kind::json,
                             Kind::bytes,   Kind::interval};
  if (converted < 0 || converted >= std::ssize(kinds)) return;
  field.kind = kinds[converted];
  field.is_unsigned = converted >= first_unsigned && converted <= last_unsigned;
  field.units_per_second = converted == time_millis || converted == timestamp_millis ? 1'000 : 1'000'000;
  field.has_zone = field.kind == Kind::time;
}

void read_time_type(Thrift& in, Field& field) {
  in.fields([&](std::int64_t id) {
    if (id == 1) field.has_zone = in.boolean();
    if (id != 2) return;
    in.fields([&](std::int64_t unit) {
      if (unit < 1 || unit > 3) throw Unreadable{"the column `" + field.name + "` has an unknown unit of time"};
      field.units_per_second = unit == 1 ? 1'000 : unit == 2 ? 1'000'000 : ns_per_second;
    });
  });
}

// A type that is not known here leaves the converted type in force.
void read_logical_type(Thrift& in, Element& element) {
  constexpr std::array kinds{Kind::record,  Kind::text,    Kind::map,         Kind::list,    Kind::text,
                             Kind::decimal, Kind::date,    Kind::time_of_day, Kind::time,    Kind::interval,
                             Kind::integer, Kind::null,    Kind::json,        Kind::bytes,   Kind::uuid,
                             Kind::real,    Kind::variant, Kind::geometry,    Kind::geometry};
  Field& field = element.field;
  in.fields([&](std::int64_t type) {
    if (type < 1 || type >= std::ssize(kinds)) return;
    element.has_logical_type = true;
    field.kind = kinds[type];
    if (field.kind == Kind::time || field.kind == Kind::time_of_day) return read_time_type(in, field);
    in.fields([&](std::int64_t id) {
      if (field.kind == Kind::decimal && id <= 2) (id == 1 ? field.scale : field.precision) = in.natural(INT32_MAX);
      if (field.kind == Kind::integer && id == 2) field.is_unsigned = !in.boolean();
    });
  });
}

Element read_element(Thrift& in) {
  Element element;
  Field& field = element.field;
  std::int64_t converted = -1;
  const auto size = [&] { return static_cast<std::uint32_t>(std::clamp<std::int64_t>(in.integer(), 0, INT32_MAX)); };
  in.fields([&](std::int64_t id) {
    element.has_type |= id == 1;
    if (id == 1) field.physical = static_cast<Physical>(in.natural(std::to_underlying(Physical::fixed_bytes)));
    if (id == 2) field.width = size();
    if (id == 3) element.repetition = static_cast<Element::Repetition>(in.natural(2));
    if (id == 4) field.name = in.binary();
    if (id == 5) element.children = size();
    if (id == 6) converted = in.integer();
    if (id == 7) field.scale = size();
    if (id == 8) field.precision = size();
    if (id == 9) field.id = in.integer();
    if (id == 10) read_logical_type(in, element);
  });
  if (!element.has_logical_type) apply_converted_type(converted, field);
  return element;
}

bool can_be_stored_so(const Field& field) {
  const bool is_integer = field.physical == Physical::int32 || field.physical == Physical::int64;
  const auto has_width = [&](std::uint32_t width) {
    return field.physical == Physical::fixed_bytes && field.width == width;
  };
  switch (field.kind) {
    case Kind::null:
      return true;
    case Kind::integer:
    case Kind::time_of_day:
      return is_integer;
    case Kind::date:
      return field.physical == Physical::int32;
    case Kind::time:
      return field.physical == Physical::int64 || has_width(12);
    case Kind::decimal:
      return is_integer || field.physical >= Physical::bytes;
    case Kind::real:
      return has_width(2);
    case Kind::interval:
      return has_width(12);
    case Kind::uuid:
      return has_width(16);
    default:
      return field.is_primitive() && field.physical >= Physical::bytes;
  }
}

// An annotation that does not fit the stored type is ignored.
void settle_primitive(Field& field) {
  constexpr std::array<std::uint32_t, 7> widths{0, 4, 8, 12, 4, 8, 0};
  constexpr std::array plain_kinds{Kind::boolean, Kind::integer, Kind::integer, Kind::time,
                                   Kind::real,    Kind::real,    Kind::bytes,   Kind::bytes};
  const auto physical = std::to_underlying(field.physical);
  if (field.physical != Physical::fixed_bytes) field.width = widths[physical];
  if (field.physical == Physical::fixed_bytes && field.width == 0)
    fail_damaged("the values of the column `" + field.name + "` have no size");
  if (!can_be_stored_so(field)) {
    field.kind = plain_kinds[physical];
    field.has_zone = false;
    field.units_per_second = ns_per_second;
  }
  field.is_unsigned &= field.kind == Kind::integer;
  if (field.kind != Kind::decimal) field.precision = field.scale = 0;
  if (field.precision > decimal_precision_max || field.scale > field.precision ||
      (!field.is_stored_as_bytes() && field.scale > 38))
    fail_damaged("the column `" + field.name + "` has an impossible number of digits");
}

class SchemaBuilder {
 public:
  explicit SchemaBuilder(std::vector<Element> elements) : elements_(std::move(elements)) {}

  Field take_root() {
    Field root{.kind = Kind::record};
    take_parts(take_element().children, root, 0);
    return root;
  }

 private:
  const Element& next_element(std::size_t ahead = 0) const {
    if (next_ + ahead >= elements_.size()) fail_damaged("its schema ends too early");
    return elements_[next_ + ahead];
  }
  const Element& take_element() {
    const Element& element = next_element();
    ++next_;
    return element;
  }
  static bool is_repeated(const Element& element) { return element.repetition == Element::Repetition::repeated; }

  static Field with_levels_of(const Field& outer, Field field) {
    field.repetition = outer.repetition;
    field.item_definition = outer.item_definition;
    field.definition = outer.definition;
    return field;
  }
  // Returns a record with the levels of a required item of this list.
  static Field item_of(const Field& list) {
    Field item{.kind = Kind::record};
    item.repetition = list.repetition + 1;
    item.item_definition = item.definition = list.definition + 1;
    return item;
  }
  static void add_part(Field part, Field& to) {
    if (!to.leaf) to.leaf = part.leaf;
    to.parts.push_back(std::move(part));
  }

  void take_parts(std::size_t count, Field& record, unsigned depth) {
    if (count > record_parts_max)
      throw Unreadable{"it has more than 10,000 columns or fields in one record", Unreadable::Reason::over_limit};
    std::vector<std::string> names;
    for (std::size_t i = 0; i < count; ++i) {
      add_part(take_field(record, depth + 1), record);
      names.push_back(record.parts.back().name);
    }
    data::make_names_distinct(names);
    for (std::size_t i = 0; i < count; ++i) record.parts[i].name = std::move(names[i]);
  }

  // A repeated field that is not inside of an annotated list is itself a list of required items.
  Field take_field(const Field& outer, unsigned depth) {
    const Element& element = next_element();
    if (!is_repeated(element)) return take_single(outer, depth);
    Field list = with_levels_of(outer, {.name = element.field.name, .kind = Kind::list, .id = element.field.id});
    add_part(take_single(item_of(list), depth + 1), list);
    return list;
  }

  // The caller has accounted for a repetition.
  Field take_single(const Field& outer, unsigned depth) {
    if (depth > field_depth_max) throw Unreadable{"its columns are nested too deeply", Unreadable::Reason::over_limit};
    const Element& element = take_element();
    Field field = with_levels_of(outer, element.field);
    if (element.repetition == Element::Repetition::optional) ++field.definition;
    if (element.children == 0 && element.has_type) {
      settle_primitive(field);
      field.leaf = leaves_++;
      return field;
    }
    const bool is_collection = field.kind == Kind::list || field.kind == Kind::map;
    if (is_collection && element.children == 1 && is_repeated(next_element())) {
      add_part(take_item(field, depth + 1), field);
    } else {
      if (field.kind != Kind::variant) field.kind = element.children > 0 ? Kind::record : Kind::null;
      take_parts(element.children, field, depth);
    }
    return field;
  }

  // A map without values is a list of its keys.
  Field take_item(Field& collection, unsigned depth) {
    const Element& repeated = next_element();
    Field item = item_of(collection);
    if (collection.kind == Kind::map && repeated.children == 2) {
      take_parts(take_element().children, item, depth);
      return item;
    }
    const std::string& name = repeated.field.name;
    const bool is_item_itself =
        repeated.children != 1 || is_repeated(next_element(1)) ||
        (collection.kind == Kind::list && (name == "array" || name == collection.name + "_tuple"));
    collection.kind = Kind::list;
    if (!is_item_itself) take_element();
    return take_single(item, depth);
  }

  const std::vector<Element> elements_;
  std::size_t next_ = 0, leaves_ = 0;
};

}  // namespace

Field read_schema(Thrift& in) {
  std::vector<Element> elements;
  in.items([&] {
    if (elements.size() == schema_elements_max)
      throw Unreadable{"its schema has more than 100,000 fields", Unreadable::Reason::over_limit};
    elements.push_back(read_element(in));
  });
  return SchemaBuilder(std::move(elements)).take_root();
}

}  // namespace m31::parquet
