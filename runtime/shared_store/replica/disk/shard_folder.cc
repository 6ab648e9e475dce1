#include "runtime/shared_store/replica/disk/shard_folder.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <mutex>
#include <string_view>

#include "runtime/shared_store/replica/disk/durable_files.h"
#include "store/lmdb_store.h"

namespace m31::runtime::replication {
namespace {

// Reads a number and the dash after it, if there is one.
template <class Number>
bool take_name_part(std::string_view& name, Number& number, int base = 10) {
  const auto [end, error] = std::from_chars(name.begin(), name.end(), number, base);
  name = {end + (end != name.end() && *end == '-'), name.end()};
  return error == std::errc();
}

}  // namespace

std::string ShardFolder::folder_of(GenerationId generation) const {
  return fmt::format("{}/{:016x}", path_, generation);
}

std::string ShardFolder::path_of(const Place& place) const {
  return fmt::format("{}/{}-{}-{}", folder_of(place.generation), place.shard.space, place.shard.number, place.name);
}

std::string ShardFolder::temporary_path(std::uint64_t random) const {
  return fmt::format("{}/{:016x}.tmp", path_, random);
}

std::vector<ShardFolder::Place> ShardFolder::list() const {
  std::vector<Place> places;
  std::error_code error;
  for (const auto& folder : std::filesystem::directory_iterator(path_, error)) {
    if (folder.path().extension() == ".tmp") remove_all(folder.path());
    for (const auto& copy : std::filesystem::directory_iterator(folder, error)) {
      const std::string name = folder.path().filename().string() + '-' + copy.path().filename().string();
      std::string_view rest = name;
      if (Place place; take_name_part(rest, place.generation, 16) && take_name_part(rest, place.shard.space) &&
                       take_name_part(rest, place.shard.number) && take_name_part(rest, place.name) && rest.empty())
        places.push_back(place);
    }
  }
  std::ranges::sort(places, {}, &Place::name);
  return places;
}

store::Result<void> ShardFolder::install(const std::string& from, const Place& place) const {
  const std::string folder = folder_of(place.generation);
  if (const int code = store::make_directory(folder)) return file_error("create", folder, code);
  static std::mutex writing_id;
  if (const std::lock_guard lock(writing_id); number_in(path_ + "/id") != disk_)
    if (auto written = write_number(path_ + "/id", disk_); !written) return written;
  for (const std::string& each : {from, path_, std::filesystem::path(path_).parent_path().string()})
    if (auto synced = sync_path(each); !synced) return synced;
  return rename_durably(from, path_of(place));
}

std::string ShardFolder::set_aside(const Place& place, std::uint64_t random) const {
  std::string aside = temporary_path(random);
  return ::rename(path_of(place).c_str(), aside.c_str()) == 0 ? aside : path_of(place);
}

void ShardFolder::remove_all(const std::string& path) {
  std::error_code ignored;
  std::filesystem::remove_all(path, ignored);
}

std::uint64_t ShardFolder::former_since_ns(GenerationId generation, std::uint64_t wall_ns) const {
  const std::string path = folder_of(generation) + "/former";
  if (const std::uint64_t since_ns = number_in(path)) return since_ns;
  std::ignore = write_number(path, wall_ns);
  return wall_ns;
}

void ShardFolder::note_present(GenerationId generation) const { ::unlink((folder_of(generation) + "/former").c_str()); }

void ShardFolder::remove_if_empty(GenerationId generation) const {
  note_present(generation);
  ::rmdir(folder_of(generation).c_str());
}

}  // namespace m31::runtime::replication
