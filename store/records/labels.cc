#include "store/records/labels.h"

#include <algorithm>
#include <cmath>

#include "kernel/data/moment.h"
#include "kernel/data/shape.h"
#include "kernel/data/varint.h"
#include "store/history/history.h"
#include "store/lmdb/formats.h"
#include "store/lmdb/key.h"
#include "store/records/predicate.h"

namespace m31::store {
namespace {

enum class LabelKind : char { none = 0, boolean = 'b', number = 'n', text = 's', time = 't' };

LabelKind kind_of_label(const data::Datum& value) {
  if (value.kind != data::DatumKind::boxed) return LabelKind::none;
  switch (value.type->kind) {
    case types::TypeKind::boolean:
      return LabelKind::boolean;
    case types::TypeKind::int_:
      return LabelKind::number;
    case types::TypeKind::float_:
      return std::isnan(value.items[0].real) ? LabelKind::none : LabelKind::number;
    case types::TypeKind::string:
      return LabelKind::text;
    default:
      return data::is_time(value.type) ? LabelKind::time : LabelKind::none;
  }
}

// A long double holds every Int and every Float exactly.
long double magnitude_of(const data::Datum& value) {
  const data::Datum& held = value.items[0];
  if (kind_of_label(value) == LabelKind::time) return held.items[0].integer;
  return held.kind == data::DatumKind::real ? held.real : static_cast<long double>(held.integer);
}

bool label_satisfies(const data::Datum& value, const Condition& condition) {
  const LabelKind kind = kind_of_label(value);
  if (kind != kind_of_label(condition.value)) return false;
  const std::partial_ordering order = kind == LabelKind::text
                                          ? value.items[0].text.view() <=> condition.value.items[0].text.view()
                                          : magnitude_of(value) <=> magnitude_of(condition.value);
  return satisfies(order, condition.comparison);
}

std::string label_prefix(const std::string& name, const data::Datum& value) {
  std::string bytes;
  append_text_key(name, bytes);
  return bytes + static_cast<char>(kind_of_label(value));
}

// A greater value never has a lesser key. Values that are close may have the same key.
std::string label_key(const std::string& name, const data::Datum& value) {
  std::string bytes = label_prefix(name, value);
  if (kind_of_label(value) == LabelKind::text)
    append_text_key(value.items[0].text.view(), bytes);
  else
    append_key(types::basic(types::TypeKind::float_), data::Datum::of_float(static_cast<double>(magnitude_of(value))),
               bytes);
  bytes.resize(std::min(bytes.size(), component_bytes_max));
  return bytes;
}

// The row's value is the length of the label's key, which says where the subject begins.
std::string labeled_row(const Label& label, std::string_view subject) {
  return label_key(label.name, label.value).append(subject);
}

// A row of `labels` is the subject and the name. Its value begins with the length of the subject.
std::optional<Label> label_in(std::string_view row, std::string_view value, std::string_view* subject = nullptr) {
  std::uint64_t subject_bytes = 0;
  if (!data::read_varint(value, subject_bytes) || subject_bytes < 4 || subject_bytes >= row.size()) return std::nullopt;
  auto decoded = data::decode(types::basic(types::TypeKind::any), value, decoded_bytes_max);
  if (!decoded || !value.empty() || kind_of_label(*decoded) == LabelKind::none) return std::nullopt;
  if (subject) *subject = row.substr(0, subject_bytes);
  return Label{std::string(row.substr(subject_bytes)), std::move(*decoded)};
}

std::optional<Label> find_label(Tables& tables, const std::string& subject, const std::string& name) {
  if (name.empty() || name.size() > label_name_bytes_max) return std::nullopt;
  const std::string row = subject + name;
  const auto value = tables.get(Database::labels, row);
  return value ? label_in(row, *value) : std::nullopt;
}

bool is_file_key(std::string_view key) { return read_u32(key) >= first_file_part; }

// Returns the subjects in the range of `labeled` that the conditions on one name allow, unless there are too many.
std::optional<std::vector<std::string>> label_candidates(Tables& tables, const std::vector<Condition>& conditions,
                                                         const Condition& driver, std::size_t count_max) {
  std::string from, to;
  for (const Condition& each : conditions) {
    if (each.attribute != driver.attribute) continue;
    const std::string bound = label_key(each.attribute, each.value);
    if (each.comparison != Comparison::less && each.comparison != Comparison::less_equal) from = std::max(from, bound);
    if (each.comparison != Comparison::greater && each.comparison != Comparison::greater_equal) to = bound;
  }
  std::vector<std::string> subjects;
  tables.each(Database::labeled, label_prefix(driver.attribute, driver.value), from,
              [&](std::string_view row, std::string_view value) {
                if (!to.empty() && row.substr(0, to.size()) > to) return false;
                const std::size_t key_bytes = value.size() == 1 ? static_cast<unsigned char>(value[0]) : row.size();
                if (row.size() < key_bytes + 4)
                  tables.damaged("an entry of the label index is malformed");
                else
                  subjects.emplace_back(row.substr(key_bytes));
                return subjects.size() <= count_max;
              });
  if (subjects.size() > count_max) return std::nullopt;
  return subjects;
}

// Tries all names under a limit that grows, so that choosing costs in proportion to the shortest range.
std::vector<std::string> fewest_candidates(Tables& tables, const std::vector<Condition>& conditions) {
  for (std::size_t limit = 1000;; limit *= 8)
    for (const Condition& driver : conditions)
      if (auto subjects = label_candidates(tables, conditions, driver, limit)) return std::move(*subjects);
}

Subject subject_at(Tables& tables, const Catalogue& catalogue, const std::string& key) {
  const auto stored = tables.get(is_file_key(key) ? Database::objects : Database::records, key);
  if (FileRecord file; stored && is_file_key(key) && !read_file_record(*stored, file))
    return {.path = std::string(file.path())};
  if (const KnownSpace* const space = catalogue.owner_of(read_u32(key)); stored && space)
    if (Version version = version_of(tables, *space, *stored); version.record && !tables.failure())
      return {.space = space->space.id,
              .key = data::Datum::of_box(space->space.key.type, std::move(version.record->items[0]))};
  tables.damaged("a label belongs to no record or file");
  return {};
}

}  // namespace

std::optional<Error> fault_of_labels(std::span<const Label> labels) {
  for (const Label& label : labels) {
    const auto refuse = [&](const std::string& what) {
      return Error{ErrorCode::bad_record, "the label " + label.name.substr(0, label_name_bytes_max) + " " + what};
    };
    if (label.name.empty() || label.name.size() > label_name_bytes_max || label.name.contains('\0'))
      return refuse("must have a name of 1 to " + std::to_string(label_name_bytes_max) + " bytes, without NUL");
    if (kind_of_label(label.value) == LabelKind::none)
      return refuse("must be a String, a number, a Bool or a time.Time, but it is " +
                    data::show(types::basic(types::TypeKind::any), label.value).substr(0, 100));
    if (label.value.items[0].text.view().size() > label_text_bytes_max)
      return refuse("has more than " + std::to_string(label_text_bytes_max) +
                    " bytes; put long strings into an attribute or a file");
  }
  return std::nullopt;
}

Result<std::string> key_of_subject(Tables& tables, const Catalogue& catalogue, const Subject& subject) {
  if (!subject.path.empty()) {
    std::string key = file_key(subject.path);
    if (tables.get(Database::objects, key)) return key;
    return std::unexpected(
        Error{ErrorCode::not_found, "there is no stored file " + subject.path + "; `fs.ls()` lists the stored files"});
  }
  const KnownSpace* const space = catalogue.find(subject.space);
  if (!space) return std::unexpected(no_such_space(subject.space));
  if (space->is_spread) return std::unexpected(spread_elsewhere(*space));
  if (const std::string fault = data::misfit(space->space.key.type, subject.key); !fault.empty())
    return std::unexpected(in_space(*space, ErrorCode::bad_record, "key " + space->space.key.name + ": " + fault));
  std::string key = space->key_of(subject.key);
  if (tables.get(Database::records, key)) return key;
  return std::unexpected(in_space(*space, ErrorCode::not_found,
                                  "there is no record " + data::show(space->space.key.type, subject.key) +
                                      "; only records that exist can have labels"));
}

bool labels_satisfy(std::span<const Label> labels, std::span<const Condition> conditions) {
  return std::ranges::all_of(conditions, [&](const Condition& condition) {
    const auto label = std::ranges::find(labels, condition.attribute, &Label::name);
    return label != labels.end() && kind_of_label(label->value) != LabelKind::none &&
           label_satisfies(label->value, condition);
  });
}

Result<void> set_labels(Tables& tables, std::string_view key, std::span<const Label> labels) {
  if (labels.empty()) return {};
  if (auto fault = fault_of_labels(labels)) return std::unexpected(std::move(*fault));
  const std::string subject = short_key(key);
  for (const Label& label : labels) {
    remove_label(tables, key, label.name);
    std::string value;
    data::write_varint(subject.size(), value);
    data::encode(types::basic(types::TypeKind::any), label.value, value);
    tables.put(Database::labels, subject + label.name, value);
    const std::string row = labeled_row(label, subject);
    tables.put(Database::labeled, row, std::string(1, static_cast<char>(row.size() - subject.size())));
  }
  return {};
}

bool remove_label(Tables& tables, std::string_view key, const std::string& name) {
  const std::string subject = short_key(key);
  const auto label = find_label(tables, subject, name);
  if (label) tables.remove(Database::labeled, labeled_row(*label, subject));
  return label && tables.remove(Database::labels, subject + name);
}

void remove_labels(Tables& tables, std::string_view key) {
  for (const Label& label : read_labels(tables, key)) remove_label(tables, key, label.name);
}

void remove_labels_of_partition(Tables& tables, std::uint32_t partition) {
  std::vector<std::pair<std::string, std::string>> found;
  tables.each(Database::labels, partition_prefix(partition), {}, [&](auto row, auto value) {
    std::string_view subject;
    if (auto label = label_in(row, value, &subject))
      found.emplace_back(long_key(subject), std::move(label->name));
    else
      tables.damaged("a label cannot be read");
    return true;
  });
  for (const auto& [key, name] : found) remove_label(tables, key, name);
}

std::vector<Label> read_labels(Tables& tables, std::string_view key) {
  std::vector<Label> labels;
  tables.each(Database::labels, short_key(key), {}, [&](std::string_view row, std::string_view value) {
    if (auto label = label_in(row, value))
      labels.push_back(std::move(*label));
    else
      tables.damaged("a label cannot be read");
    return true;
  });
  return labels;
}

Result<std::vector<Subject>> find_labeled(Tables& tables, const Catalogue& catalogue,
                                          const std::vector<Condition>& conditions) {
  if (conditions.empty())
    return std::unexpected(
        Error{ErrorCode::bad_record, "a search by label needs at least one label, as in {topic: \"physics\"}"});
  for (const Condition& each : conditions)
    if (auto fault = fault_of_labels(std::array{Label{each.attribute, each.value}}))
      return std::unexpected(std::move(*fault));
  std::vector<std::string> subjects = fewest_candidates(tables, conditions);
  std::erase_if(subjects, [&](const std::string& subject) {
    return !std::ranges::all_of(conditions, [&](const Condition& condition) {
      const auto label = find_label(tables, subject, condition.attribute);
      return label && label_satisfies(label->value, condition);
    });
  });
  std::ranges::sort(subjects, {}, [&](std::string_view subject) {
    const KnownSpace* const space = catalogue.owner_of(read_u32(subject));
    return std::pair(space ? space->space.id + 1 : 0, subject.substr(4));
  });
  std::vector<Subject> found;
  found.reserve(subjects.size());
  for (const std::string& subject : subjects) found.push_back(subject_at(tables, catalogue, long_key(subject)));
  return found;
}

const char* fault_of_label_row(Tables& tables, std::string_view row, std::string_view value) {
  std::string_view subject;
  const auto label = label_in(row, value, &subject);
  if (!label) return "a label is malformed";
  if (!tables.get(is_file_key(subject) ? Database::objects : Database::records, long_key(subject)))
    return "a label belongs to no record or file";
  return tables.get(Database::labeled, labeled_row(*label, subject)) ? nullptr : "the label index lacks a label";
}

}  // namespace m31::store
