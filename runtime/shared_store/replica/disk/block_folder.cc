#include "runtime/shared_store/replica/disk/block_folder.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "runtime/shared_store/replica/disk/durable_files.h"
#include "store/lmdb_store.h"

namespace m31::runtime::replication {
namespace {

store::DiskId disk_id_in(const std::string& directory, store::DiskId new_id) {
  for (const char* const file : {"/blocks/id", "/shards/id"})
    if (const store::DiskId id = number_in(directory + file)) return id;
  return new_id;
}

std::string name_of(const BlockFile& file) {
  const std::span upload(reinterpret_cast<const unsigned char*>(file.id.upload.data()), file.id.upload.size());
  return fmt::format("{:02x}-{}-{}", fmt::join(upload, ""), file.id.first_chunk, file.size_bytes);
}

// Whatever is misread does not give the same name again.
std::optional<BlockFile> parse_name(std::string_view name, std::uint64_t lineage) {
  BlockFile file{.lineage = lineage};
  const std::size_t digits = 2 * file.id.upload.size();
  if (name.size() <= digits) return std::nullopt;
  for (std::size_t i = 0; i < digits; i += 2) {
    unsigned byte = 0;
    std::from_chars(&name[i], &name[i + 2], byte, 16);
    file.id.upload[i / 2] = static_cast<char>(byte);
  }
  std::from_chars(name.begin() + digits + 1, name.end(), file.id.first_chunk);
  std::from_chars(name.begin() + name.rfind('-') + 1, name.end(), file.size_bytes);
  return name_of(file) == name && file.size_bytes <= store::block_bytes_max ? std::optional(file) : std::nullopt;
}

template <class Visit>
void each_name_in(const std::string& path, Visit visit) {
  std::error_code error;
  for (std::filesystem::directory_iterator at(path, error), end; !error && at != end; at.increment(error))
    visit(at->path().filename().string());
}

}  // namespace

BlockFolder::BlockFolder(const std::string& directory, store::DiskId new_id)
    : path_(directory + "/blocks"), id_(disk_id_in(directory, new_id)) {
  std::error_code ignored;
  std::filesystem::remove_all(path_ + "/incoming", ignored);
}

std::string BlockFolder::path_of(std::uint64_t lineage) const { return fmt::format("{}/{:016x}", path_, lineage); }
std::string BlockFolder::path_of(const BlockFile& file) const { return path_of(file.lineage) + "/" + name_of(file); }
std::string BlockFolder::incoming_path_of(const BlockFile& file) const { return path_ + "/incoming/" + name_of(file); }

std::vector<BlockFile> BlockFolder::list() const {
  std::vector<BlockFile> files;
  each_name_in(path_, [&](const std::string& folder) {
    std::uint64_t lineage = 0;
    std::from_chars(folder.data(), folder.data() + folder.size(), lineage, 16);
    if (path_of(lineage) != path_ + "/" + folder) return;
    const std::size_t before = files.size();
    each_name_in(path_of(lineage), [&](const std::string& name) {
      if (const auto file = parse_name(name, lineage)) files.push_back(*file);
    });
    if (files.size() > before) return;
    note_current(lineage);
    ::rmdir(path_of(lineage).c_str());
  });
  std::ranges::sort(files, {}, [](const BlockFile& file) { return std::pair(file.id, file.lineage); });
  return files;
}

store::Result<void> BlockFolder::prepare(std::uint64_t lineage) {
  const std::lock_guard lock(preparing_);
  const std::array folders{path_ + "/incoming", path_of(lineage)};
  const auto exists = [](const std::string& path) { return ::access(path.c_str(), F_OK) == 0; };
  if (std::ranges::all_of(folders, exists) && number_in(path_ + "/id") == id_) return {};
  for (const std::string& folder : folders)
    if (const int code = store::make_directory(folder)) return file_error("create", folder, code);
  return sync_path(std::filesystem::path(path_).parent_path()).and_then([&] {
    return write_number(path_ + "/id", id_);
  });
}

store::Result<void> BlockFolder::write_piece(const BlockFile& file, std::uint64_t at, std::string_view chunks) {
  if (auto prepared = at == 0 ? prepare(file.lineage) : store::Result<void>(); !prepared) return prepared;
  const std::string path = incoming_path_of(file);
  const Fd out(::open(path.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC | (at == 0 ? O_CREAT | O_TRUNC : 0), 0600));
  if (!out.is_open() || !write_all(out.get(), chunks)) return file_error("write", path);
  if (at + chunks.size() < file.size_bytes) {
    // The disk begins to write now, so that the sync at the end is short.
    ::sync_file_range(out.get(), static_cast<off_t>(at), std::ssize(chunks), SYNC_FILE_RANGE_WRITE);
    return {};
  }
  if (::fdatasync(out.get()) != 0) return file_error("sync", path);
  return rename_durably(path, path_of(file));
}

void BlockFolder::discard_incoming(const BlockFile& file) const { ::unlink(incoming_path_of(file).c_str()); }
Fd BlockFolder::open(const BlockFile& file) const { return Fd(::open(path_of(file).c_str(), O_RDONLY | O_CLOEXEC)); }
void BlockFolder::remove(const BlockFile& file) const { ::unlink(path_of(file).c_str()); }

// It needs no sync, because a block that is found in its former lineage after a crash is moved again.
store::Result<void> BlockFolder::move(const BlockFile& file, std::uint64_t lineage) {
  if (auto prepared = prepare(lineage); !prepared) return prepared;
  if (::rename(path_of(file).c_str(), path_of({file.id, lineage, file.size_bytes}).c_str()) == 0) return {};
  return file_error("move", path_of(file));
}

std::uint64_t BlockFolder::former_since_ns(std::uint64_t lineage, std::uint64_t now_ns) const {
  const std::string path = path_of(lineage) + "/former";
  if (const std::uint64_t since_ns = number_in(path)) return since_ns;
  std::ignore = write_number(path, now_ns);
  return now_ns;
}

void BlockFolder::note_current(std::uint64_t lineage) const { ::unlink((path_of(lineage) + "/former").c_str()); }
std::uint64_t BlockFolder::scrubbed_ns() const { return number_in(path_ + "/scrubbed"); }
void BlockFolder::note_scrubbed(std::uint64_t time_ns) const {
  std::ignore = write_number(path_ + "/scrubbed", time_ns);
}

}  // namespace m31::runtime::replication
