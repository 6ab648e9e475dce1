#include "runtime/drivers/saving/save_target.h"

#include <fmt/format.h>

#include <algorithm>

#include "runtime/drivers/host_files.h"
#include "runtime/drivers/tables/save_marks.h"
#include "runtime/drivers/tables/table_folder.h"

namespace m31::runtime {
namespace {

bool is_saved_part(std::string_view file) {
  return table_folder_of(file).empty() &&
         (name_in(file) == SaveMarks::success || file.starts_with(SaveMarks::prefix) || version_of_part(file));
}

}  // namespace

std::string SaveTarget::path_of(const std::string& keys, std::size_t part) const {
  std::string name = path_.substr(folder().size());
  if (has_parts_) name.replace(name.find('*'), 1, fmt::format("{:0{}}", part, part_number_digits));
  return folder() + keys + name;
}

Fd SaveTarget::open_draft() { return or_throw(open_scratch_file()); }

void SaveTarget::publish_all(const SaveContext& context, std::span<const std::unique_ptr<DraftFile>> drafts) {
  for (const auto& draft : drafts) publish(context, *draft);
}

void SaveTarget::adopt(const SaveContext& context, std::size_t part, const WrittenFile& file) {
  const std::string path = path_of(file.keys, part);
  if (!is_saved_part(path.substr(folder().size())) || path.contains('\0')) refuse_report();
  adopt_file(context, path, file.proof);
}

void SaveTarget::refuse_report() const {
  throw Failure{ErrorKind::io_error,
                "cannot write " + folder() + ": an agent has sent a malformed report about its part"};
}

void SaveTarget::require_part(std::string_view file) const {
  if (!is_saved_part(file))
    throw Failure{ErrorKind::value_error, fmt::format("cannot replace the folder {}, because {} in it is not a part "
                                                      "that M31 has saved; remove that, or choose another folder",
                                                      folder(), file)};
}

std::vector<std::string> SaveTarget::files_to_remove(std::vector<std::string> files) const {
  const std::vector<std::string> own = keys_.folders();
  std::erase_if(files, [&](const std::string& file) {
    return name_in(file) != name_in(path_) || folder_in(file).empty() || !table_folder_of(file).empty() ||
           std::ranges::binary_search(own, folder_in(file));
  });
  if (files.empty() || other_keys_ == OtherKeys::remove) return files;
  throw Failure{ErrorKind::value_error,
                fmt::format("cannot write {}: the table already has keys that these rows lack, as in {}{}; pass "
                            "`replace: True` to remove them, or `replace: False` to keep them",
                            path_, folder(), std::ranges::min(files))};
}

void SaveTarget::refuse_file_as_folder() const {
  throw Failure{
      ErrorKind::value_error,
      fmt::format(
          "cannot make the folder {} for the parts, because a file has that name; remove it, or choose another name",
          folder())};
}

}  // namespace m31::runtime
