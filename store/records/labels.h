// Labels: named values on a record or a stored file (store/format.md). The database `labels` has them by what carries
// them, and `labeled` by name and value. Both are written together.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "store/entry.h"
#include "store/records/catalogue.h"

namespace m31::store {

inline constexpr std::size_t label_name_bytes_max = 128;
inline constexpr std::size_t label_text_bytes_max = 65'536;

// Returns why these cannot be labels, or nothing.
std::optional<Error> fault_of_labels(std::span<const Label> labels);
// Returns whether all conditions hold. Of labels with the same name, the first one counts.
bool labels_satisfy(std::span<const Label> labels, std::span<const Condition> conditions);
// Returns the key in `d` or `o` of a record or file that exists.
Result<std::string> key_of_subject(Tables& tables, const Catalogue& catalogue, const Subject& subject);

// These take such a key.
Result<void> set_labels(Tables& tables, std::string_view key, std::span<const Label> labels);
bool remove_label(Tables& tables, std::string_view key, const std::string& name);
void remove_labels(Tables& tables, std::string_view key);
std::vector<Label> read_labels(Tables& tables, std::string_view key);

void remove_labels_of_partition(Tables& tables, std::uint32_t partition);

Result<std::vector<Subject>> find_labeled(Tables& tables, const Catalogue& catalogue,
                                          const std::vector<Condition>& conditions);

// Returns what is wrong with a row of `labels`, or null.
const char* fault_of_label_row(Tables& tables, std::string_view row, std::string_view value);

}  // namespace m31::store
