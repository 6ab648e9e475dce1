// A sample of every change, query, result and message that release 551ca8e knows. The two files of this name also
// compile against the sources of that release, which is how tests/store/golden/551ca8e/bytes.txt was written.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace m31::tests {

struct ReleasedSample {
  std::string name, bytes;
  // Decodes bytes as the type of the sample, and encodes the result again.
  std::optional<std::string> (*recode)(std::string_view bytes);
};

std::vector<ReleasedSample> released_samples();

}  // namespace m31::tests
