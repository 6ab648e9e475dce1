// Describes what a program has read, at the time that it reads it.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/drivers/lineage/record.h"

namespace m31::store {
struct FileRecord;
}

namespace m31::runtime {
struct FileStamp;
struct Flow;
}  // namespace m31::runtime

namespace m31::runtime::lineage {

// One call of the program that reads something.
struct Read {
  std::string asked;  // This is the path or pattern as it was given, unless that may hold a credential.
  std::vector<Input> inputs;
  std::vector<std::string> records{};  // These are the encoded records of the stored inputs.
  std::vector<std::string> paths{};    // If a pattern stands for local files, these are some of them.
  bool lacks_records = false;  // The write has to look them up, since an agent or a long listing has left them out.

  bool operator==(const Read&) const = default;
};

// All that a write knows of its origin before it looks into the store.
struct Origin {
  Step step;  // It has no inputs yet.
  std::vector<std::shared_ptr<const Read>> reads;
  std::size_t possible_count = 0;  // This many reads at the end may only have gone into other files.
};

// More files than these are recorded as their pattern.
inline constexpr std::size_t listed_files_max = 100;

// `can_repeat` says whether the pattern alone finds the same files again.
Read read_of_stored(std::string_view asked, std::span<const store::FileRecord> files, bool can_repeat = true);
Read read_of_hash(std::string_view asked, std::string hash);
// `stamps` is empty if the versions are not known.
Read read_of_local(std::string_view asked, std::span<const std::string> paths, std::span<const FileStamp> stamps);
Read read_of_local_file(std::string_view asked);  // It blocks.
Read read_of_url(std::string_view asked);
Read read_of_flow(const Flow& flow);
Input input_of_object(const Flow& flow, std::size_t number);
Read read_of(Input::Kind kind, std::string_view name);

// Returns nothing if this machine cannot tell. It blocks.
std::optional<bool> has_local_input_changed(const Input& input);

// Returns the URL without its user, password, query and fragment.
std::string without_credentials(std::string_view url);
const std::string& this_machine();
// Returns "user@node".
std::string author_on(std::string_view node);

}  // namespace m31::runtime::lineage
