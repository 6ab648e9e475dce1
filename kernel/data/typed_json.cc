#include "kernel/data/typed_json.h"

#include <fmt/format.h>
#include <sodium/utils.h>

#include <algorithm>
#include <cmath>

#include "kernel/base/strings.h"
#include "kernel/data/cell_text.h"
#include "kernel/data/exchange.h"
#include "kernel/data/json_events.h"
#include "kernel/data/markup.h"
#include "kernel/data/moment.h"
#include "kernel/data/query_text.h"
#include "kernel/data/read_text.h"
#include "kernel/data/set.h"

namespace m31::data {
namespace {

using types::Type;
using types::TypeKind;

class JsonTreeBuilder final : public JsonEvents {
 public:
  Datum take() { return std::move(open_.front().items.front()); }

  void none() override { add({}); }
  void boolean(bool value) override { add(Datum::of_bool(value)); }
  void integer(std::int64_t value) override { add(Datum::of_int(value)); }
  void real(double value) override { add(Datum::of_float(value)); }
  void text(std::string_view value) override { add(Datum::of_text(value)); }
  void key(std::string_view name) override { text(name); }
  void begin_object() override { open_.push_back(Datum::of_pairs({})); }
  void begin_list() override { open_.push_back(Datum::of_items({})); }
  void end_object() override { end_list(); }
  void end_list() override {
    Datum closed = std::move(open_.back());
    open_.pop_back();
    add(std::move(closed));
  }

 private:
  void add(Datum value) { open_.back().items.push_back(std::move(value)); }

  std::vector<Datum> open_{Datum::of_items({})};
};

std::string excerpt_of(const Datum& tree) {
  constexpr std::size_t shown_bytes_max = 60;
  switch (tree.kind) {
    case DatumKind::boolean:
      return tree.integer ? "true" : "false";
    case DatumKind::integer:
      return std::to_string(tree.integer);
    case DatumKind::real:
      return show(types::basic(TypeKind::float_), tree);
    case DatumKind::text:
      return show(types::basic(TypeKind::string), Datum::of_text(tree.text.view().substr(0, shown_bytes_max)));
    case DatumKind::items:
      return fmt::format("an array of {}", tree.items.size());
    case DatumKind::pairs:
      return "an object";
    default:
      return "null";
  }
}

// Returns a value of a type that JSON writes as a string.
std::optional<Datum> from_json_string(const Type* type, std::string_view text) {
  if (type->kind == TypeKind::string) return Datum::of_text(text);
  if (type->kind == TypeKind::bytes) {
    std::string bytes(text.size(), '\0');
    std::size_t size = 0;
    if (sodium_base642bin(reinterpret_cast<unsigned char*>(bytes.data()), bytes.size(), text.data(), text.size(),
                          nullptr, &size, nullptr, sodium_base64_VARIANT_ORIGINAL) != 0)
      return std::nullopt;
    return Datum::of_text(std::string_view(bytes).substr(0, size));
  }
  if (type->kind == TypeKind::duration) {
    if (text.size() > 64 || text.find_first_of("([{\"") != std::string_view::npos) return std::nullopt;
    auto read = read_text(text, {}, type);
    return read ? std::optional(std::move(read->value)) : std::nullopt;
  }
  if (!is_moment(type)) return std::nullopt;
  if (const auto day = is_time(type) ? read_iso_day(text) : std::nullopt)
    return time_of(day->number() * seconds_per_day, 0, "UTC");
  return iso_moment_of(type, text);
}

// A Float accepts what an Int does, and a String what a day does, so the narrower members come first.
std::vector<const Type*> members_by_narrowness(const Type* type) {
  std::vector<const Type*> members(type->args.begin(), type->args.end());
  std::ranges::stable_sort(members, {}, [](const Type* member) {
    return member->kind == TypeKind::string ? 2 : member->kind == TypeKind::float_ || member->kind == TypeKind::bytes;
  });
  return members;
}

Datum boxed_unless_none(const Type* type, Datum value) {
  return type->kind == TypeKind::none ? Datum() : Datum::of_box(type, std::move(value));
}

std::optional<Datum> from_bare_text(const Type* type, std::string_view text) {
  switch (type->kind) {
    case TypeKind::none:
      return text.empty() || text == "null" ? std::optional(Datum()) : std::nullopt;
    case TypeKind::boolean:
      if (!equal_in_any_case(text, "true") && !equal_in_any_case(text, "false")) return std::nullopt;
      return Datum::of_bool(equal_in_any_case(text, "true"));
    case TypeKind::int_:
      return whole_number<std::int64_t>(text).transform(Datum::of_int);
    case TypeKind::float_: {
      const auto number = whole_number<double>(text);
      return number && std::isfinite(*number) ? std::optional(Datum::of_float(*number)) : std::nullopt;
    }
    case TypeKind::union_: {
      const bool takes_any_text = types::is_subset(types::basic(TypeKind::string), type);
      for (const Type* member : members_by_narrowness(type))
        if (auto value = member->kind == TypeKind::none && takes_any_text ? std::nullopt : from_bare_text(member, text))
          return boxed_unless_none(member, std::move(*value));
      return std::nullopt;
    }
    default:
      return from_json_string(type, text);
  }
}

class JsonConverter {
 public:
  std::optional<Datum> convert(const Type* type, const Datum& tree) {
    if (++steps_ > steps_max) return refuse("it fits too many members of unions");
    if (type->kind == TypeKind::any) return untyped(tree);
    if (type->kind == TypeKind::union_) return member_of(type, tree);
    switch (tree.kind) {
      case DatumKind::text:
        if (auto value = from_json_string(type, tree.text.view())) return value;
        break;
      case DatumKind::items:
        return from_array(type, tree);
      case DatumKind::pairs:
        return from_object(type, tree);
      default:
        if (type == scalar_type(tree)) return tree;
        if (type->kind == TypeKind::float_ && tree.kind == DatumKind::integer)
          return Datum::of_float(static_cast<double>(tree.integer));
        if (type->kind == TypeKind::int_ && is_whole(tree)) return Datum::of_int(static_cast<std::int64_t>(tree.real));
    }
    return mismatch(type, tree);
  }

  std::string message(std::string_view name) const {
    const std::string place = std::string(name) + path_;
    return place.empty() ? why_ : place + ": " + why_;
  }

 private:
  // Trying the members of nested unions could otherwise take exponential time.
  static constexpr std::size_t steps_max = 4'000'000;

  static bool is_whole(const Datum& tree) {
    return tree.kind == DatumKind::real && std::abs(tree.real) < 0x1p53 && tree.real == std::trunc(tree.real);
  }

  static const Type* scalar_type(const Datum& tree) {
    return types::basic(tree.kind == DatumKind::boolean   ? TypeKind::boolean
                        : tree.kind == DatumKind::integer ? TypeKind::int_
                        : tree.kind == DatumKind::real    ? TypeKind::float_
                        : tree.kind == DatumKind::text    ? TypeKind::string
                                                          : TypeKind::none);
  }

  std::nullopt_t refuse(std::string why) {
    why_ = std::move(why);
    path_.clear();
    return std::nullopt;
  }
  std::nullopt_t mismatch(const Type* type, const Datum& tree) {
    return refuse(fmt::format("expected {}, found {}", types::show(type), excerpt_of(tree)));
  }
  std::nullopt_t failed_in(const std::string& part) {
    if (path_.size() < 200) path_.insert(0, part);
    return std::nullopt;
  }

  std::optional<Datum> untyped(const Datum& tree) {
    const Type* const any = types::basic(TypeKind::any);
    const Type* const type = tree.kind == DatumKind::items   ? types::list_of(any)
                             : tree.kind == DatumKind::pairs ? types::map_of(types::basic(TypeKind::string), any)
                                                             : scalar_type(tree);
    auto value = convert(type, tree);
    return value ? std::optional(boxed_unless_none(type, std::move(*value))) : std::nullopt;
  }

  std::optional<Datum> member_of(const Type* type, const Datum& tree) {
    if (tree.kind == DatumKind::real && types::is_subset(scalar_type(tree), type))
      return Datum::of_box(scalar_type(tree), tree);
    // Of an optional value, the error of its one member says more.
    const Type* const present = types::without_none(type);
    const bool is_one = present->kind != TypeKind::union_ && tree.kind != DatumKind::none;
    for (const Type* member : is_one ? std::vector{present} : members_by_narrowness(type))
      if (auto value = convert(member, tree)) return boxed_unless_none(member, std::move(*value));
    if (is_one || steps_ > steps_max) return std::nullopt;
    return mismatch(type, tree);
  }

  std::optional<Datum> from_array(const Type* type, const Datum& tree) {
    const std::size_t count = tree.items.size();
    const bool is_range = type->kind == TypeKind::range, is_tuple = type->kind == TypeKind::tuple;
    if (is_range ? count != 2 : is_tuple ? count != type->args.size() : type->kind != TypeKind::list && !is_set(type))
      return mismatch(type, tree);
    Datum all = Datum::of_items({});
    all.items.reserve(count);
    for (std::size_t i = 0; i < count; ++i) {
      auto item = convert(is_range ? types::basic(TypeKind::int_) : type->args[is_tuple ? i : 0], tree.items[i]);
      if (!item) return failed_in(fmt::format("[{}]", i));
      all.items.push_back(std::move(*item));
    }
    return is_set(type) ? set_of_list(std::move(all)) : std::move(all);
  }

  std::optional<Datum> from_object(const Type* type, const Datum& tree) {
    if (type->kind == TypeKind::map) return map_from(type, tree);
    if (type->kind == TypeKind::record) return fields_from({.fields = type->names, .types = type->args}, tree, false);
    if (type->kind != TypeKind::named || is_set(type) || is_moment(type)) return mismatch(type, tree);
    if (!type->decl->is_sum) return fields_from(type->constructors[0], tree, false);
    const Datum* const name = entry_of(tree, "type");
    std::vector<std::string_view> names;
    for (const types::Constructor& constructor : type->constructors) {
      if (name && name->kind == DatumKind::text && name->text.view() == constructor.name) {
        auto value = fields_from(constructor, tree, true);
        if (value) value->tag = static_cast<std::uint32_t>(names.size());
        return value;
      }
      names.push_back(constructor.name);
    }
    return refuse(fmt::format("the field \"type\" must be one of {}", fmt::join(names, ", ")));
  }

  std::optional<Datum> map_from(const Type* type, const Datum& tree) {
    Datum all = Datum::of_pairs({});
    for (std::size_t i = 0; i < tree.items.size(); i += 2) {
      const Datum& name = tree.items[i];
      auto key = type->args[0]->kind == TypeKind::any ? untyped(name) : from_bare_text(type->args[0], name.text.view());
      if (!key) return refuse(fmt::format("expected {} as a key, found {}", show(type->args[0]), excerpt_of(name)));
      auto value = convert(type->args[1], tree.items[i + 1]);
      if (!value) return failed_in(fmt::format("[{}]", excerpt_of(name)));
      all.items.push_back(std::move(*key));
      all.items.push_back(std::move(*value));
    }
    return all;
  }

  static const Datum* entry_of(const Datum& object, std::string_view name) {
    for (std::size_t i = 0; i < object.items.size(); i += 2)
      if (object.items[i].text.view() == name) return &object.items[i + 1];
    return nullptr;
  }

  std::optional<Datum> fields_from(const types::Constructor& shape, const Datum& tree, bool has_type_field) {
    for (std::size_t i = 0; i < tree.items.size(); i += 2)
      if (const std::string_view name = tree.items[i].text.view();
          !(has_type_field && name == "type") && std::ranges::count(shape.fields, name) == 0)
        return refuse(fmt::format("there is no field {}; the fields are {}", excerpt_of(tree.items[i]),
                                  fmt::join(shape.fields, ", ")));
    Datum record = Datum::of_items({});
    for (std::size_t i = 0; i < shape.fields.size(); ++i) {
      const Datum* const entry = entry_of(tree, shape.fields[i]);
      auto value = convert(shape.types[i], entry ? *entry : Datum());
      if (!value && !entry) return refuse(fmt::format("the field \"{}\" is missing", shape.fields[i]));
      if (!value) return failed_in(fmt::format(".{}", shape.fields[i]));
      record.items.push_back(std::move(*value));
    }
    return record;
  }

  std::size_t steps_ = 0;
  std::string why_, path_;
};

}  // namespace

ReadValue read_json_tree(std::string_view text) {
  std::string changed(text);
  JsonTreeBuilder builder;
  if (const auto read = read_json(changed.data(), changed.size(), builder); !read)
    return std::unexpected("invalid JSON at " + describe(read.error(), text));
  return builder.take();
}

ReadValue json_tree_as(const Type* type, const Datum& tree, std::string_view name) {
  JsonConverter converter;
  auto value = converter.convert(type, tree);
  return value ? ReadValue(std::move(*value)) : std::unexpected(converter.message(name));
}

bool is_bare_parameter(const Type* type) {
  if (type->kind == TypeKind::union_) return std::ranges::all_of(type->args, is_bare_parameter);
  constexpr std::array bare{TypeKind::none,     TypeKind::boolean, TypeKind::int_, TypeKind::float_,
                            TypeKind::duration, TypeKind::string,  TypeKind::bytes};
  return std::ranges::count(bare, type->kind) > 0 || is_moment(type);
}

ReadValue read_parameter(const Type* type, std::string_view text, std::string_view name) {
  if (!is_bare_parameter(type)) {
    if (const auto tree = read_json_tree(text)) return json_tree_as(type, *tree, name);
    if (type->kind == TypeKind::any) return json_tree_as(type, Datum::of_text(text), name);
  }
  if (auto value = from_bare_text(type, text)) return std::move(*value);
  return std::unexpected(fmt::format("{}: expected {}{}, found {}", name, types::show(type),
                                     is_bare_parameter(type) ? "" : " as JSON", excerpt_of(Datum::of_text(text))));
}

std::string parameter_text(Typed value) {
  value = unboxed(value);
  if (value.type->kind == TypeKind::string) return std::string(value.value->text.view());
  if (value.type->kind == TypeKind::bytes) return base64(value.value->text.view());
  if (value.type->kind == TypeKind::duration || is_moment(value.type)) return cell_text(value.type, *value.value);
  return to_json(value.type, *value.value).value_or(show(value.type, *value.value));
}

}  // namespace m31::data
