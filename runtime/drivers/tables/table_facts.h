// TableFacts: what the logs of tables say about the files of a flow, for `parquet`.
#pragma once

#include <string>
#include <tuple>
#include <vector>

#include "runtime/sidecars/plugins/duck/delta_messages.h"

namespace m31::runtime {

struct TableFacts {
  struct File {
    std::uint64_t text = 0, schema = 0;  // These are its numbers among the files of the flow, and among the schemas.
    KeyValues keys;
    auto fields() { return std::tie(text, schema, keys); }
  };
  std::vector<std::vector<TableColumn>> schemas;
  std::vector<File> files;  // They are in the order of the flow.
  std::string refusal;      // Unless it is empty, the files would give wrong rows.

  bool empty() const { return schemas.empty() && refusal.empty(); }
  bool is_one_table(std::size_t texts) const { return schemas.size() == 1 && files.size() == texts; }
  const File* find(std::size_t text) const;  // Returns null for a file that is in no log.
  void append(TableFacts later, std::size_t earlier_texts);
  auto fields() { return std::tie(schemas, files, refusal); }
};

}  // namespace m31::runtime
