// Completion in the middle of a word or file name. Pure.
#pragma once

#include "kernel/assist/assist.h"

namespace m31::assist {

// `found` are the suggestions for the text before the cursor. If some of them contain the part of the word that follows
// the cursor, only those stay, and they replace that part too: `sal|.csv` becomes `sales.csv`. Otherwise that part is
// taken for another word, and nothing changes.
void cover_rest_of_word(Suggestions& found, std::string_view text);

}  // namespace m31::assist
