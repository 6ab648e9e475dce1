// DataCompletion: what only a look at the data can complete: columns, tables, paths, spaces, nodes and URIs. Any
// thread; it reads files, and holds no lock meanwhile.
#pragma once

#include <mutex>

#include "kernel/assist/table_columns.h"
#include "kernel/vm/value.h"
#include "runtime/sessions/session/database_names.h"

namespace m31::runtime {

class Node;
class SessionGate;

class DataCompletion {
 public:
  using TypeOfLocal = decltype(assist::TableSources::type_of_local);
  DataCompletion(Node& node, SessionGate& gate, TypeOfLocal type_of_local)
      : node_(node), gate_(gate), type_of_local_(std::move(type_of_local)) {}

  void set_environment(const types::Environment& environment);  // a sandbox sees neither files nor the store
  void note_value(const std::string& name, const types::Type* type, vm::Slot value);
  void forget(const std::string& name);

  std::optional<assist::Suggestions> complete(std::string_view before);  // nothing: no data is meant there
  struct Column {
    std::string name;
    const types::Type* type = nullptr;  // It is null unless the rows are loaded.
  };
  std::optional<Column> column_ending_at(std::string_view text, std::size_t end);  // as in `.day`
  std::vector<syntax::Diagnostic> misspelt_columns(const syntax::SourcePtr& source);

 private:
  assist::TableSources sources();
  bool may_use(std::string_view capability);
  std::vector<std::string> stored_names(std::string_view word, const std::string& typed);
  std::vector<std::string> uris(const std::string& typed);
  std::optional<assist::Suggestions> complete_in_database(std::string_view before, std::size_t string_begin);

  Node& node_;
  SessionGate& gate_;
  const TypeOfLocal type_of_local_;
  DatabaseNames databases_;
  std::mutex mutex_;  // guards:
  std::vector<std::string> capabilities_;
  std::map<std::string, assist::KnownColumns, std::less<>> columns_;
};

}  // namespace m31::runtime
