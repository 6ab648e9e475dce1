// The driver `stored`: files in the store, served beside the driver `fs` and over the same environment, on the I/O thread's pool, so
// that an import of gigabytes holds up no record. Its operations are those of share/m31/fs.m31 that name it:
//
//   stored.import(under String) -> List[{path, size, change}]
//   stored.list(pattern) -> List[String]          stored.entries(start) -> List[(path, size, version, ns since 1970, origin)]
//   stored.read(path) -> String                   stored.readBytes(path) -> Bytes
//   stored.write(path, String | Bytes) -> None    stored.remove(pattern) -> Int         stored.exists(path) -> Bool
//   stored.place(files, options) -> None          stored.unplace(files) -> Bool
//   stored.placements() -> List[{files, failures, on}]         stored.where(path) -> List[{begin, end, nodes}]
//   stored.lineage(path) -> the rows of runtime/drivers/lineage/graph.h
//
// stored.import and stored.write may have labels as a further argument (fs_labels.h).
//
// Thread: as other drivers (drivers.h). Opens no store to look into one that is not there.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "runtime/base/addresses/path_pattern.h"
#include "runtime/drivers/call_queue.h"
#include "runtime/drivers/store/store_source.h"
#include "runtime/drivers/store/stored_source.h"
#include "runtime/drivers/tables/table_search.h"

namespace m31::store {
class FileWriter;
}

namespace m31::runtime {

struct ImportRequest;

class StoredDriver final : public Driver {
 public:
  StoredDriver(IoThread& io, std::shared_ptr<StoreSource> source);
  ~StoredDriver() override { io_.stop(); }

  std::string_view name() const override { return "stored"; }
  void call(Call call, Answer answer) override { queue_.call(std::move(call), std::move(answer)); }
  void cancel(std::uint64_t fibril) override { queue_.cancel(fibril); }
  bool has_failed() const override { return queue_.has_failed(); }

  // Like `call` for stored.import.
  void start_import(Call call, std::shared_ptr<ImportRequest> request, Answer answer);

  // The stored files that match a pattern, and conditions on labels (None: any), as a flow. Called back on the pool.
  using FlowAnswer = std::function<void(std::expected<OpenedFlow, Failure>)>;
  void open_flow(std::string pattern, MayEnter may_enter, data::Datum labels, FlowAnswer answer);
  // The same for these files, of which a missing one is empty. Blocks.
  std::expected<OpenedFlow, Failure> reopen_flow(std::span<const std::string> paths);

  std::expected<std::unique_ptr<store::FileWriter>, Failure> make_writer();   // Blocks.
  // Begins the file at this path, for the author of the call.
  static std::expected<void, Failure> begin_file(store::FileWriter& writer, const Call& call, std::string_view written);

  // The text of a stored module, for who checks programs. Blocks.
  std::expected<std::optional<std::string>, Failure> text_of(const std::string& path, std::size_t bytes_max);
  // The paths that begin so, each up to its next slash. Blocks.
  std::vector<std::string> next_parts(std::string_view start);

 private:
  Reply perform(NativeFibril& self, const Call& call);
  Reply import(NativeFibril& self, const Call& call);
  std::shared_ptr<ImportRequest> request_of(const Call& call);
  Reply answer(const Call& call);               // blocks
  Reply read(const Call& call, const std::string& path);
  Reply lineage_of(const Call& call, const std::string& path);
  Reply write(const Call& call, const std::string& path, std::string_view bytes);
  Reply remove(std::string_view pattern);
  Reply entries(std::string_view start);
  Reply where(const std::string& path);
  Reply change_rule(const Call& call);
  Reply placements();
  // Null when there is no store and none may be made.
  std::expected<store::FileStore*, Failure> files(bool may_make);
  std::expected<std::vector<store::FileRecord>, Failure> matching(const PathPattern& pattern);

  IoThread& io_;
  const std::shared_ptr<StoreSource> source_;
  CallQueue queue_;
  std::mutex mutex_;                            // guards the making of:
  std::unique_ptr<store::FileStore> files_;
  // These are the imports that have not been answered, by a number that start_import appends to the arguments. They have
  // a mutex of their own, because opening the store may take long.
  std::mutex imports_mutex_;
  std::map<std::int64_t, std::shared_ptr<ImportRequest>> imports_;
  std::int64_t last_import_ = 0;
};

}  // namespace m31::runtime
