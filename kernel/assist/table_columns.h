// The columns of rows whose type does not say them: those of a name's value, or of a file. They are followed through
// the words that keep them, to the functions that are given a row. Pure.
#pragma once

#include <functional>
#include <map>

#include "kernel/assist/assist.h"

namespace m31::assist {

struct KnownColumns {
  std::vector<std::string> names;
  bool are_all = false;  // no row has another
  std::map<std::string, const types::Type*, std::less<>>
      types{};  // of the first cell that has a value, if that is known
};

struct TableSources {
  std::function<KnownColumns(std::string_view name)> of_name;
  std::function<KnownColumns(std::string_view pattern, std::string_view reader)> of_files;  // read by csv, tsv or json
  // The address is a string literal with its quotes, or the name of a variable.
  std::function<KnownColumns(std::string_view address, std::string_view table)> of_database;
  // Returns the type of a local variable of a function around this offset of a cell, or null.
  std::function<const types::Type*(std::string_view cell, std::uint32_t offset, std::string_view name)> type_of_local;
};

KnownColumns columns_in_text(std::string_view first_block, std::string_view reader);

// At the end of `before`: behind a dot, or in a string that `quote` would close.
KnownColumns columns_at(std::string_view before, char quote, const TableSources& sources);
std::vector<syntax::Diagnostic> misspelt_columns(const syntax::SourcePtr& source, const TableSources& sources);

}  // namespace m31::assist
