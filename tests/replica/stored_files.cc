#include "tests/replica/stored_files.h"

#include <fmt/format.h>

#include <fstream>

#include "store/result.h"

namespace m31::tests {
namespace {

std::vector<std::filesystem::path> block_files_of(const Machine& machine) {
  std::vector<std::filesystem::path> paths;
  std::error_code missing;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(machine.directory + "/blocks", missing))
    if (entry.path().filename().string().contains('-') && entry.path().parent_path().filename() != "incoming")
      paths.push_back(entry.path());
  return paths;
}

}  // namespace

SimulatedFile::SimulatedFile(World& world, std::string path, std::size_t size_bytes, std::uint32_t chunks_of_block)
    : record{.size_bytes = size_bytes, .labels = {{"path", path}}} {
  for (char& byte : record.upload) byte = static_cast<char>(world.random());
  std::string chunks;
  for (std::size_t at = 0; at < size_bytes; at += store::chunk_bytes_max) {
    const std::string bytes(std::min(store::chunk_bytes_max, size_bytes - at), static_cast<char>(world.random()));
    const std::uint64_t sum = store::chunk_sum(bytes);
    chunks.append(reinterpret_cast<const char*>(&sum), sizeof sum).append(bytes);
  }
  for (std::uint32_t first = 0; first < record.chunk_count(); first += chunks_of_block) {
    const std::uint32_t count = std::min(chunks_of_block, record.chunk_count() - first);
    blocks.push_back({path,
                      {},
                      {record.upload, first},
                      count,
                      chunks.substr(first * store::stored_chunk_bytes, (count + 1) * store::stored_chunk_bytes)});
  }
}

void Uploader::write(const store::Change& change, const Done& done) {
  user_.ask(write_of({change}), [done](const store::Result<std::string>& answer) {
    done(store::without_value(decode_result<store::Result<store::Outcome>>(answer)));
  });
}

void Uploader::store(const SimulatedFile& file, std::function<bool()> may_finish, Done done) {
  file_ = &file;
  next_ = 0;
  may_finish_ = std::move(may_finish);
  done_ = std::move(done);
  write(store::BeginUpload{file.record.upload, store::file_part(file.record.path())},
        [this](const store::Result<void>& opened) { opened ? next_block() : Done(done_)(opened); });
}

void Uploader::next_block() {
  if (next_ < file_->blocks.size()) {
    placing_ = std::make_unique<BlockPlacing>(file_->blocks[next_++], world_.random());
    return step();
  }
  if (may_finish_()) return write(store::PutFile{file_->record}, done_);
  const Done done = done_;
  done(std::unexpected(store::Error{store::ErrorCode::unavailable, "the writer was killed"}));
}

void Uploader::step() {
  if (const auto outcome = placing_->outcome()) return *outcome ? next_block() : Done(done_)(*outcome);
  auto [question, pause_ns] = placing_->next();
  if (pause_ns_max > 0 && world_.one_in(4)) pause_ns += world_.below(pause_ns_max);
  world_.at(world_.now_ns() + pause_ns, [this, question = std::move(question)] {
    user_.ask(question, [this](const store::Result<std::string>& answer) {
      placing_->came(answer, user_.generation(), world_.now_ns());
      step();
    });
  });
}

store::Result<void> Uploader::await(const SimulatedFile& file) {
  std::optional<store::Result<void>> result;
  store(
      file, [] { return true; }, [&](const store::Result<void>& done) { result = done; });
  world_.run_until([&] { return result.has_value(); }, 600 * second_ns);
  return result.value_or(std::unexpected(store::Error{store::ErrorCode::io, "no answer: " + world_.violation}));
}

std::vector<CopyOnDisk> copies_on_disks(World& world, const NewBlock& block) {
  const std::span upload(reinterpret_cast<const unsigned char*>(block.id.upload.data()), block.id.upload.size());
  const std::string name = fmt::format("{:02x}-{}-{}", fmt::join(upload, ""), block.id.first_chunk, block.bytes.size());
  std::vector<CopyOnDisk> copies;
  for (Machine& machine : world.machines) {
    std::error_code missing;
    for (const auto& lineage : std::filesystem::directory_iterator(machine.directory + "/blocks", missing)) {
      if (machine.is_gone || !lineage.is_directory() || lineage.path().filename() == "incoming") continue;
      std::ifstream in(lineage.path() / name);
      std::string bytes(in ? block.bytes.size() : 0, '\0');
      if (in)
        copies.push_back(
            {&machine, lineage.path() / name, in.read(bytes.data(), std::ssize(bytes)) && bytes == block.bytes});
    }
  }
  return copies;
}

std::size_t sound_copies(World& world, const NewBlock& block) {
  return static_cast<std::size_t>(std::ranges::count_if(copies_on_disks(world, block), &CopyOnDisk::is_sound));
}

std::size_t count_block_files(World& world) {
  std::size_t count = 0;
  for (const Machine& machine : world.machines) count += machine.is_gone ? 0 : block_files_of(machine).size();
  return count;
}

void flip_byte(const std::filesystem::path& path) {
  std::fstream file(path);
  const int last = file.seekg(-1, std::ios::end).get();
  file.seekp(-1, std::ios::end).put(static_cast<char>(~last));
}

store::Result<std::string> read_back(User& user, const NewBlock& block) {
  const auto facts =
      result_in<queries::FactsOf>(user.await(Read{.queries = {encode_query(queries::FactsOf{{block.id}})}}));
  if (!facts) return std::unexpected(facts.error());
  store::Result<std::string> bytes = std::unexpected(store::Error{store::ErrorCode::unavailable, "it has no holder"});
  for (const Holder& holder : facts->front().sources) {
    bytes = user.await(ReadBlock{holder, block.id, block.id.first_chunk, read_chunks_max});
    if (bytes == block.bytes) break;
  }
  return bytes;
}

}  // namespace m31::tests
