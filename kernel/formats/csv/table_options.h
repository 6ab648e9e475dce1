// TableOptions: what a program has said about a table that it reads.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "kernel/formats/csv/table_kinds.h"
#include "kernel/types/type.h"

namespace m31::formats {

struct TableOptions {
  char usual = ',';                  // This separates the cells where there is a choice. A tab makes it TSV.
  const types::Type* row = nullptr;  // It is Any, or the record type of the rows.
  FormSaid said;
  bool is_of_text = false;  // The table is a String of the program, which has no lines that a person could count.
  std::optional<std::vector<std::string>> only;  // The program looks at no other columns.
  // The same, but the rows keep all their columns. A name may also be one that `joinBy` makes, such as `id2` from `id`.
  std::optional<std::vector<std::string>> filled;
  const types::Type* types = nullptr;  // This record declares the types of some columns of rows that are Anys.
  TableKinds kinds;
  bool surveys_all = false;  // The first guess of the kinds has failed.

  // Checkpoints have the first list, and the newer ones also the second.
  auto more_fields() { return std::tie(said.rows, types, kinds, surveys_all); }
  auto fields() { return std::tie(usual, row, said, is_of_text, only, filled); }
  bool is_tsv(const TableForm& form) const { return usual == '\t' && form.separator == '\t'; }
};

}  // namespace m31::formats
