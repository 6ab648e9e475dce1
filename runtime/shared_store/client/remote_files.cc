// Stored files on the shared store. Their records, and files smaller than a chunk, go through the log.
#include "runtime/shared_store/client/block_reader.h"
#include "runtime/shared_store/client/block_uploader.h"
#include "runtime/shared_store/client/remote_store.h"
#include "store/files/files.h"
#include "store/files/shared_files.h"

namespace m31::runtime::replication {
namespace {

class RemoteFiles final : public store::SharedFiles {
 public:
  RemoteFiles(Routes& routes, bool reads_stale)
      : consistency_(reads_stale ? Consistency::local : Consistency::linearizable),
        connections_(routes),
        reader_(connections_, consistency_) {}

  store::Result<std::optional<store::FileRecord>> find(std::string_view path) override {
    return ask(queries::FindFile{std::string(path)});
  }

  store::Result<std::vector<store::FileRecord>> list(std::string_view path_prefix,
                                                     const std::function<bool(std::string_view)>& wants) override {
    auto found = ask(queries::ListFiles{std::string(path_prefix)});
    if (found) std::erase_if(*found, [&](const store::FileRecord& file) { return !wants(file.path()); });
    return found;
  }

  store::Result<std::vector<std::string>> labeled(const std::vector<store::Condition>& conditions) override {
    return ask(queries::Labeled{conditions}).transform(store::paths_of);
  }

  store::Result<std::size_t> read(const store::FileRecord& file, std::uint64_t at, std::span<char> to) override {
    return reader_.read(file, at, to);
  }

  // Fetching the file would cost as much as storing it, so only the start of each block is read. The rows know of any
  // other damage that a read or a check has met.
  bool is_intact(const store::FileRecord& file, std::uint64_t at, std::span<char> room) override {
    constexpr std::uint64_t block_bytes = store::block_chunks * store::chunk_bytes_max;
    if (at == 0 && !reader_.has_holders(file).value_or(false)) return false;
    const std::uint64_t next_block = (at + block_bytes - 1) / block_bytes * block_bytes;
    return next_block >= at + room.size() || read(file, next_block, room.first(1));
  }

  store::Result<std::vector<std::vector<store::Extent>>> extents(std::span<const store::FileRecord> files) override {
    return reader_.extents(files);
  }

  std::unique_ptr<store::BlockSink> make_block_sink(std::span<const store::Label> labels) override {
    return make_block_uploader(connections_, labels);
  }

  store::Result<std::vector<store::Placement>> placements() override { return ask(queries::Placements{}); }

  store::Result<store::Outcome> commit(std::vector<store::Change> changes) override {
    return connections_.to_leader()->write(write_of(changes));
  }

  store::Result<std::uint64_t> generation() override {
    const ConnectionPool::Lent leader = connections_.to_leader();
    if (const auto found = leader->read(queries::FindFile{"/"}, Consistency::linearizable); !found)
      return std::unexpected(found.error());
    return leader->client().generation();
  }

 private:
  template <class Query>
  ResultOf<Query> ask(Query query) {
    return connections_.to_leader()->read(std::move(query), consistency_);
  }

  const Consistency consistency_;
  ConnectionPool connections_;
  BlockReader reader_;
};

}  // namespace

std::unique_ptr<store::FileStore> open_remote_files(Routes& routes, bool reads_stale) {
  return std::make_unique<RemoteFiles>(routes, reads_stale);
}

}  // namespace m31::runtime::replication
