// Follows the section "Action Reconciliation" of the Delta Transaction Log Protocol.
#include <algorithm>
#include <chrono>
#include <map>
#include <nlohmann/json.hpp>
#include <set>

#include "kernel/base/ensure.h"
#include "kernel/base/strings.h"
#include "kernel/data/codec.h"
#include "kernel/data/column_names.h"
#include "kernel/data/rows.h"
#include "kernel/formats/parquet/file/json_rows.h"
#include "kernel/formats/parquet/file/row_scan.h"
#include "runtime/drivers/tables/delta_log.h"

namespace m31::runtime {
namespace {

using Json = nlohmann::json;
using parquet::Unreadable;

constexpr std::chrono::seconds replay_time_max{120};
constexpr std::size_t action_bytes_max = std::size_t{16} << 20;
constexpr int reader_version_max = 3, action_levels_max = 300;

[[noreturn]] void refuse_feature(const std::string& feature) {
  throw Unreadable{"it uses " + feature +
                   ", which M31 does not read; rewrite the table without that, or export its rows"};
}

// Returns null if there is no such member.
[[gnu::no_dangling]] const Json& member(const Json& object, const std::string& name) {
  static const Json none;
  return object.contains(name) ? object[name] : none;
}

// Some functions of the library are recursive.
Json parse_action(std::string_view text) {
  if (text.size() > action_bytes_max) throw Unreadable{"an action in its log has more than 16 MiB"};
  return Json::parse(text, [](int depth, Json::parse_event_t, Json&) {
    if (depth > action_levels_max) throw Unreadable{"its log is nested too deeply"};
    return true;
  });
}

bool leaves_table(const std::string& path) {
  return path.starts_with('/') || path.contains(":/") || ("/" + path).contains("/../");
}

std::string primitive_type(const std::string& name) {
  static const std::map<std::string, std::string> types = {
      {"string", "varchar"}, {"long", "bigint"}, {"integer", "integer"},       {"short", "smallint"},
      {"byte", "tinyint"},   {"float", "float"}, {"double", "double"},         {"boolean", "boolean"},
      {"binary", "blob"},    {"date", "date"},   {"timestamp", "timestamptz"}, {"timestamp_ntz", "timestamp"},
      {"void", "varchar"}};
  constexpr std::string_view decimal = "decimal(";
  if (name.starts_with(decimal) && name.ends_with(')') &&
      name.find_first_not_of("0123456789, ", decimal.size()) == name.size() - 1)
    return name;
  if (!types.contains(name)) refuse_feature("the type `" + name + "`");
  return types.at(name);
}

// Translates the types of a schema into the syntax of kernel/formats/parquet/file/table_types.h.
class TypeWriter {
 public:
  explicit TypeWriter(const Json& mapping_mode)
      : mode_(mapping_mode.is_null() ? "none" : mapping_mode.get<std::string>()) {
    if (mode_ != "none" && mode_ != "name" && mode_ != "id") refuse_feature("the column mapping `" + mode_ + "`");
  }

  std::string stored_name(const Json& field) const {
    const Json& mapped = member(member(field, "metadata"), "delta.columnMapping.physicalName");
    return mode_ == "none" || mapped.is_null() ? field.at("name") : mapped;
  }

  std::string of_column(const Json& field) const {
    if (mode_ == "none") return of_type(field.at("type"));
    const Json& id = member(member(field, "metadata"), "delta.columnMapping.id");
    return "as " + (mode_ == "id" ? std::to_string(id.get<std::int64_t>()) + " " : "") +
           data::sql_quoted(stored_name(field), '"') + " " + of_type(field.at("type"));
  }

 private:
  std::string of_type(const Json& type) const {
    if (type.is_string()) return primitive_type(type);
    if (type.at("type") == "array") return of_type(type.at("elementType")) + "[]";
    if (type.at("type") == "map")
      return "map(" + of_type(type.at("keyType")) + ", " + of_type(type.at("valueType")) + ")";
    if (type.at("type") == "udt") return of_type(type.at("sqlType"));
    std::vector<std::string> fields;
    for (const Json& field : type.at("fields"))
      fields.push_back(data::sql_quoted(field.at("name").get<std::string>(), '"') + " " + of_column(field));
    return "struct(" + listed(fields) + ")";
  }

  const std::string mode_;
};

void keep_parts(parquet::Field& record, std::initializer_list<std::string_view> names) {
  if (record.kind != parquet::Field::Kind::record) return;
  std::erase_if(record.parts, [&](const parquet::Field& part) { return !std::ranges::contains(names, part.name); });
  record.leaf = record.parts.empty() ? std::nullopt : record.parts.front().leaf;
}

class LogReplay {
 public:
  // A commit may both remove and add a path, in any order, to change its deletion vector.
  void add_commit(std::string_view text) {
    if (text.empty()) throw Unreadable{"a commit in its log is empty"};
    for (std::string_view rest = text; !rest.empty();)
      if (const std::string_view line = take_part(rest, '\n');
          line.find_first_not_of(" \t\r") != std::string_view::npos)
        apply(parse_action(line));
    added_.clear();
  }

  // The statistics of files are left out, because they are large.
  void add_checkpoint(std::string_view contents) {
    parquet::Budget budget;
    parquet::BytesInMemory file(contents);
    parquet::ByteWindow window(file, budget);
    const auto footer = parquet::read_footer(window);
    parquet::Field actions = footer->root;
    for (parquet::Field& action : actions.parts)
      if (action.name == "add") keep_parts(action, {"path", "partitionValues", "deletionVector"});
    keep_parts(actions, {"add", "metaData", "protocol", "sidecar"});
    parquet::RowScan scan(footer, file, budget, {{{actions}}});
    for (parquet::RowScan::Step step{}; (step = scan.next()) != parquet::RowScan::Step::end;) {
      parquet::JsonRows rows(scan.cells());
      for (std::size_t row = 0; step == parquet::RowScan::Step::rows && row < scan.row_count(); ++row) {
        std::string action;
        rows.append_next(actions, action);
        apply(parse_action(action));
      }
    }
    added_.clear();
  }

  DeltaSnapshot snapshot() const {
    require_known_features();
    std::vector<std::string> stored_keys;
    DeltaSnapshot result{columns(stored_keys)};
    for (const auto& [path, file] : files_) {
      if (leaves_table(path) || (file.deletions && leaves_table(file.deletions->path)))
        refuse_feature("files with absolute paths, as a shallow clone does");
      KeyValues& keys = result.files.emplace_back(path, KeyValues(), file.deletions).keys;
      for (const std::string& name : stored_keys) {
        const Json& value = member(file.keys, name);
        const std::string text = value.is_null() ? "" : value.get<std::string>();
        keys.push_back(text.empty() ? std::nullopt : std::optional(text));
      }
    }
    return result;
  }

 private:
  struct LiveFile {
    Json keys;
    std::optional<DeletionVector> deletions;
  };

  // Some writers of checkpoints store a missing vector as one with empty fields.
  static std::optional<DeletionVector> deletions_of(const Json& vector) {
    const Json &rows = member(vector, "cardinality"), &offset = member(vector, "offset");
    if (rows.is_null() || rows == 0) return std::nullopt;
    return DeletionVector::of(vector.at("storageType").get<std::string>(),
                              vector.at("pathOrInlineDv").get<std::string>(),
                              offset.is_null() ? 1 : offset.get<std::uint64_t>(), vector.at("sizeInBytes"), rows);
  }

  void apply(Json action) {
    if (!member(action, "sidecar").is_null()) refuse_feature("V2 checkpoints");
    if (!member(action, "protocol").is_null()) protocol_ = std::move(action["protocol"]);
    if (!member(action, "metaData").is_null()) metadata_ = std::move(action["metaData"]);
    if (const Json& path = member(member(action, "add"), "path"); !path.is_null()) {
      const std::string& name = *added_.insert(percent_decoded(path.get<std::string>())).first;
      files_[name] = {std::move(action["add"]["partitionValues"]),
                      deletions_of(member(action["add"], "deletionVector"))};
    }
    if (const Json& removal = member(action, "remove"); !removal.is_null())
      if (const std::string name = percent_decoded(removal.at("path").get<std::string>()); !added_.contains(name))
        files_.erase(name);
    if (files_.size() > codec::items_max) throw Unreadable{"it has more than a million files"};
    if (std::chrono::steady_clock::now() > deadline_) throw Unreadable{"reading its log takes more than two minutes"};
  }

  // Many tables enable a feature without using it. The known ones are only refused where they are used.
  void require_known_features() const {
    if (protocol_.is_null() || metadata_.is_null()) throw Unreadable{"its log has no protocol or no schema"};
    if (const int needed = protocol_.at("minReaderVersion"); needed > reader_version_max)
      refuse_feature("version " + std::to_string(needed) + " of the protocol");
    const std::set<std::string> known = {"columnMapping",       "deletionVectors", "timestampNtz",       "v2Checkpoint",
                                         "vacuumProtocolCheck", "variantType",     "variantType-preview"};
    for (const std::string feature : member(protocol_, "readerFeatures"))
      if (!known.contains(feature)) refuse_feature("the feature `" + feature + "`");
  }

  std::vector<TableColumn> columns(std::vector<std::string>& stored_keys) const {
    const Json schema = parse_action(metadata_.at("schemaString").get<std::string>());
    const std::set<std::string> keys = metadata_.at("partitionColumns");
    const TypeWriter types(member(member(metadata_, "configuration"), "delta.columnMapping.mode"));
    std::vector<TableColumn> result;
    for (const Json& field : schema.at("fields")) {
      TableColumn column{.name = field.at("name"), .type = types.of_column(field)};
      column.is_key = keys.contains(column.name);
      if (column.is_key && field.at("type") == "binary") refuse_feature("a binary partition column");
      if (column.is_key) stored_keys.push_back(types.stored_name(field));
      result.push_back(std::move(column));
    }
    if (result.empty()) throw Unreadable{"its schema has no columns"};
    return result;
  }

  const std::chrono::steady_clock::time_point deadline_ = std::chrono::steady_clock::now() + replay_time_max;
  Json protocol_, metadata_;
  std::map<std::string, LiveFile> files_;
  std::set<std::string> added_;  // The present commit has added these.
};

}  // namespace

std::expected<DeltaSnapshot, std::string> replay_log(std::span<const std::string> names,
                                                     std::span<const std::string> contents) {
  ENSURE(names.size() == contents.size(), names.size());
  std::string place;
  const auto fail = [&](std::string_view why) {
    return std::unexpected(place + data::without_controls(why.substr(0, why.find('\n')).substr(0, 500)));
  };
  try {
    LogReplay replay;
    for (std::size_t i = 0; i < names.size(); ++i) {
      place = std::string(delta_log_folder) + names[i] + ": ";
      names[i].ends_with(".parquet") ? replay.add_checkpoint(contents[i]) : replay.add_commit(contents[i]);
    }
    place.clear();
    return replay.snapshot();
  } catch (const Json::exception& error) {
    const std::string message = error.what();
    return fail("its log is damaged:" + message.substr(message.find(']') + 1));
  } catch (const Unreadable& error) {
    return fail(error.cause);
  } catch (const std::bad_alloc&) {
    return fail("its log needs too much memory");
  }
}

}  // namespace m31::runtime
