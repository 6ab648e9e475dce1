// Follows the section "Action Reconciliation" of the Delta Transaction Log Protocol.
#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <set>

#include "kernel/base/strings.h"
#include "kernel/data/codec.h"
#include "runtime/base/processes/confine.h"
#include "runtime/sidecars/plugins/duck/delta_messages.h"
#include "runtime/sidecars/plugins/duck/frame_io.h"
#include "runtime/sidecars/plugins/duck/parquet_file.h"
#include "runtime/sidecars/plugins/duck/parquet_files.h"

namespace m31::duck {
namespace {

using Json = nlohmann::json;

constexpr unsigned replay_seconds_max = 120, type_levels_max = 100;
constexpr int reader_version_max = 3;

[[noreturn]] void refuse_feature(const std::string& feature) {
  throw Error("it uses " + feature + ", which M31 does not read; rewrite the table without that, or export its rows");
}

// Returns null if there is no such member.
[[gnu::no_dangling]] const Json& member(const Json& object, const std::string& name) {
  static const Json none;
  return object.contains(name) ? object[name] : none;
}

std::string quoted_name(const std::string& name) {
  std::string quoted = "\"";
  for (const char c : name) quoted.append(c == '"' ? 2 : 1, c);
  return quoted + '"';
}

std::string sql_of_primitive(const std::string& name) {
  static const std::map<std::string, std::string> types = {
      {"string", "varchar"}, {"long", "bigint"}, {"integer", "integer"},     {"short", "smallint"},
      {"byte", "tinyint"},   {"float", "float"}, {"double", "double"},       {"boolean", "boolean"},
      {"binary", "blob"},    {"date", "date"},   {"timestamp", "timestamp"}, {"timestamp_ntz", "timestamp"},
      {"void", "varchar"}};
  constexpr std::string_view decimal = "decimal(";
  if (name.starts_with(decimal) && name.ends_with(')') &&
      name.find_first_not_of("0123456789, ", decimal.size()) == name.size() - 1)
    return name;
  if (!types.contains(name)) refuse_feature("the type `" + name + "`");
  return types.at(name);
}

// Adds the number of its primitive types to `leaves`.
std::string sql_of_type(const Json& type, std::uint64_t& leaves, unsigned level) {
  if (level > type_levels_max) throw Error("its schema is nested too deeply");
  if (type.is_string()) {
    ++leaves;
    // A cast of a nested time to a type without a zone would depend on the zone of this machine.
    return level > 0 && type == "timestamp" ? "timestamptz" : sql_of_primitive(type);
  }
  const auto inner = [&](const Json& holder, const char* name) {
    return sql_of_type(holder.at(name), leaves, level + 1);
  };
  if (type.at("type") == "array") return inner(type, "elementType") + "[]";
  if (type.at("type") == "map") return "map(" + inner(type, "keyType") + ", " + inner(type, "valueType") + ")";
  if (type.at("type") == "udt") return inner(type, "sqlType");
  std::vector<std::string> fields;
  for (const Json& field : type.at("fields"))
    fields.push_back(quoted_name(field.at("name")) + " " + inner(field, "type"));
  return "struct(" + listed(fields) + ")";
}

class LogReplay {
 public:
  // A commit may both remove and add a path, in any order, to change its deletion vector.
  void add_commit() {
    std::string text;
    while (const std::optional<std::string> more = next_data()) text += *more;
    if (text.empty()) throw Error("a commit in its log is empty");
    for (std::string_view rest = text; !rest.empty();)
      if (const std::string_view line = take_part(rest, '\n');
          line.find_first_not_of(" \t\r") != std::string_view::npos)
        apply(Json::parse(line));
    added_.clear();
  }

  // The statistics of files are left out, because they are large and may hold NaN, which is not JSON.
  void add_checkpoint(void* connection) {
    ParquetFile file({.way = runtime::FileOrder::Way::streamed});
    file.open(connection);
    Result rows(connection,
                "select json_object('add', json_object('path', j->'$.add.path', 'partitionValues', "
                "j->'$.add.partitionValues', 'deletionVector', j->'$.add.deletionVector'), 'metaData', j->'metaData', "
                "'protocol', j->'protocol', 'sidecar', j->'sidecar')::varchar from (select to_json(t) j from "
                "(select columns('^(add|metaData|protocol|sidecar)$')" +
                    file.from_clause() + ") t)",
                Result::Rows::streamed);
    rows.each_row(
        [&](void* chunk, std::uint64_t row) { apply(Json::parse(value_in<DuckString>(chunk, 0, row)->view())); });
    added_.clear();
  }

  runtime::DeltaSnapshot snapshot() const {
    require_known_features();
    runtime::DeltaSnapshot result{columns()};
    for (const auto& [path, file] : files_) {
      if (file.has_deletions) refuse_feature("deletion vectors");
      if (path.starts_with('/') || path.contains(":/") || ("/" + path).contains("/../"))
        refuse_feature("files with absolute paths, as a shallow clone does");
      runtime::KeyValues& keys = result.files.emplace_back(path).keys;
      for (const runtime::TableColumn& column : result.columns) {
        if (!column.is_key) continue;
        const Json& value = member(file.keys, column.name);
        const std::string text = value.is_null() ? "" : value.get<std::string>();
        keys.push_back(text.empty() ? std::nullopt : std::optional(text));
      }
    }
    return result;
  }

 private:
  struct LiveFile {
    Json keys;
    bool has_deletions = false;
  };

  void apply(Json action) {
    if (!member(action, "sidecar").is_null()) refuse_feature("V2 checkpoints");
    if (!member(action, "protocol").is_null()) protocol_ = std::move(action["protocol"]);
    if (!member(action, "metaData").is_null()) metadata_ = std::move(action["metaData"]);
    if (const Json& path = member(member(action, "add"), "path"); !path.is_null()) {
      const std::string& name = *added_.insert(percent_decoded(path.get<std::string>())).first;
      // Some writers of checkpoints store a missing vector as one with empty fields.
      const Json& deleted = member(member(action["add"], "deletionVector"), "cardinality");
      files_[name] = {std::move(action["add"]["partitionValues"]), !deleted.is_null() && deleted != 0};
    }
    if (const Json& removal = member(action, "remove"); !removal.is_null())
      if (const std::string name = percent_decoded(removal.at("path").get<std::string>()); !added_.contains(name))
        files_.erase(name);
    if (files_.size() > codec::items_max) throw Error("it has more than a million files");
  }

  // Many tables enable a feature without using it. The known ones are only refused where they are used.
  void require_known_features() const {
    if (protocol_.is_null() || metadata_.is_null()) throw Error("its log has no protocol or no schema");
    if (const int needed = protocol_.at("minReaderVersion"); needed > reader_version_max)
      refuse_feature("version " + std::to_string(needed) + " of the protocol");
    const std::set<std::string> known = {"columnMapping",       "deletionVectors", "timestampNtz",       "v2Checkpoint",
                                         "vacuumProtocolCheck", "variantType",     "variantType-preview"};
    for (const std::string feature : member(protocol_, "readerFeatures"))
      if (!known.contains(feature)) refuse_feature("the feature `" + feature + "`");
    if (const Json& mode = member(member(metadata_, "configuration"), "delta.columnMapping.mode");
        !mode.is_null() && mode != "none")
      refuse_feature("column mapping");
  }

  std::vector<runtime::TableColumn> columns() const {
    const Json schema = Json::parse(metadata_.at("schemaString").get<std::string>());
    const std::set<std::string> keys = metadata_.at("partitionColumns");
    std::vector<runtime::TableColumn> result;
    for (const Json& field : schema.at("fields")) {
      runtime::TableColumn column{.name = field.at("name"), .leaves = 0};
      column.type = sql_of_type(field.at("type"), column.leaves, 0);
      column.is_key = keys.contains(column.name);
      if (column.is_key && column.type == "blob") refuse_feature("a binary partition column");
      result.push_back(std::move(column));
    }
    if (result.empty()) throw Error("its schema has no columns");
    return result;
  }

  Json protocol_, metadata_;
  std::map<std::string, LiveFile> files_;
  std::set<std::string> added_;  // The present commit has added these.
};

}  // namespace

void replay_delta_log(const std::optional<SelfConfinement>& confinement) {
  std::string place;
  const auto fail = [&](const std::string& why) {
    send(runtime::duck_frame(DuckFrame::failure, place + why.substr(0, why.find('\n')).substr(0, 500)));
  };
  try {
    void* const connection = connect(confinement);
    runtime::limit_processor_time(replay_seconds_max);
    LogReplay replay;
    for (std::optional<Frame> file = next_frame(); file && file->tag == DuckFrame::file; file = next_frame()) {
      place = "_delta_log/" + file->contents + ": ";
      place.contains(".parquet") ? replay.add_checkpoint(connection) : replay.add_commit();
    }
    place.clear();
    send(runtime::duck_frame(DuckFrame::data, codec::encode(replay.snapshot())));
  } catch (const Json::exception& error) {
    const std::string message = error.what();
    fail("its log is damaged:" + message.substr(message.find(']') + 1));
  } catch (const Error& error) {
    fail(error.what());
  }
}

}  // namespace m31::duck
