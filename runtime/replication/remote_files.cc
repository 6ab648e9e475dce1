// Stored files on the shared store. Their chunks go through the log like every other change.
#include "runtime/replication/connection.h"
#include "runtime/replication/remote_store.h"
#include "store/files.h"
#include "store/result.h"

namespace m31::runtime::replication {
namespace {

class RemoteFiles final : public store::FileStore {
 public:
  RemoteFiles(Routes& routes, bool reads_stale)
      : consistency_(reads_stale ? Consistency::local : Consistency::linearizable), connection_(routes) {}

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
    return store::map_value(ask(queries::Labeled{conditions}), store::paths_of);
  }

  store::Result<std::size_t> read(const store::FileRecord& file, std::uint64_t at, std::span<char> to) override {
    std::size_t done = 0;
    while (done < to.size() && at + done < file.size_bytes) {
      const auto bytes = ask(queries::ReadFile{file, at + done, to.size() - done});
      if (!bytes) return std::unexpected(bytes.error());
      if (bytes->empty()) return std::unexpected(store::Error{store::ErrorCode::io, "the shared store sent no bytes"});
      done += bytes->copy(to.data() + done, to.size() - done);
    }
    return done;
  }

  store::Result<store::Outcome> commit(std::vector<store::Change> changes) override {
    const std::lock_guard lock(mutex_);
    return connection_.write(codec::encode(changes));
  }

 private:
  template <class Query>
  ResultOf<Query> ask(Query query) {
    const std::lock_guard lock(mutex_);
    return connection_.read(std::move(query), consistency_);
  }

  const Consistency consistency_;
  std::mutex mutex_;  // guards the connection
  Connection connection_;
};

}  // namespace

std::unique_ptr<store::FileStore> open_remote_files(Routes& routes, bool reads_stale) {
  return std::make_unique<RemoteFiles>(routes, reads_stale);
}

}  // namespace m31::runtime::replication
