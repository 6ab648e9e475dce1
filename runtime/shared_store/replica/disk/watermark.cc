#include "runtime/shared_store/replica/disk/watermark.h"

#include <fstream>

#include "kernel/data/codec.h"
#include "runtime/shared_store/replica/disk/durable_files.h"
#include "store/files/file_record.h"
#include "store/lmdb/key.h"

namespace m31::runtime::replication {
namespace {

// The file has a checksum of 8 bytes, and then the watermark and zeros. It is one sector, so no crash can tear it.
constexpr std::size_t watermark_bytes = 512, watermark_sum_bytes = 8, boot_bytes_max = 64;

}  // namespace

std::string current_boot() {
  std::string id;
  std::ifstream("/proc/sys/kernel/random/boot_id") >> id;
  return id.substr(0, boot_bytes_max);
}

store::Result<WatermarkFile::Found> WatermarkFile::open() {
  if (path_.empty()) return Found{};
  file_.reset(::open(path_.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  std::string bytes(watermark_bytes, '\0');
  const ssize_t count = file_.is_open() ? ::pread(file_.get(), bytes.data(), bytes.size(), 0) : -1;
  if (count < 0) return file_error("read", path_);
  if (count == 0) return sync_path(std::filesystem::path(path_).parent_path()).transform([] { return Found{}; });
  std::string_view body = std::string_view(bytes).substr(watermark_sum_bytes);
  Watermark mark;
  if (store::read_u64(bytes) != store::chunk_sum(body) || !codec::read(body, mark)) return Found{.is_damaged = true};
  return Found{std::move(mark)};
}

store::Result<void> WatermarkFile::write(const Watermark& mark) const {
  if (path_.empty()) return {};
  std::string body = codec::encode(mark), bytes;
  body.resize(watermark_bytes - watermark_sum_bytes);
  store::append_u64(store::chunk_sum(body), bytes);
  bytes += body;
  if (::pwrite(file_.get(), bytes.data(), bytes.size(), 0) != std::ssize(bytes)) return file_error("write", path_);
  return {};
}

store::Result<void> WatermarkFile::sync() const {
  if (!path_.empty() && ::fdatasync(file_.get()) != 0) return file_error("sync", path_);
  return {};
}

}  // namespace m31::runtime::replication
