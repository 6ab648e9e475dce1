#include "runtime/execution/depots/agent/member_store.h"

#include "kernel/data/codec.h"
#include "runtime/drivers/parquet/wanted_bytes.h"
#include "runtime/shared_store/client/remote_store.h"

namespace m31::runtime::depot {

store::FileStore& member_store() {
  static replication::Routes routes;
  static const std::unique_ptr<store::FileStore> files = replication::open_remote_files(routes, false);
  return *files;
}

std::string read_stored_range(std::string_view range) {
  const std::optional<StoredRange> wanted = codec::decode<StoredRange>(range);
  if (!wanted || wanted->size > WantedBytes::size_max) return "";
  store::FileRecord file;
  file.upload = wanted->file.upload;
  file.size_bytes = wanted->file.size_bytes;
  file.labels.emplace_back(store::path_label, "a stored file");
  std::string bytes(wanted->size, '\0');
  bytes.resize(member_store().read(file, wanted->offset, bytes).value_or(0));
  return bytes;
}

}  // namespace m31::runtime::depot
