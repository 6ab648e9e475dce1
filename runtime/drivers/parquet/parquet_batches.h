// ParquetBatches: answers a RowRequest with batches (kernel/data/column_batch.h). It decodes on the thread that polls
// it.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>

#include "kernel/formats/parquet/file/row_scan.h"
#include "kernel/words/streams/counted_source.h"
#include "runtime/drivers/parquet/fetched_file.h"
#include "runtime/drivers/parquet/row_request.h"

namespace m31::runtime {

// What the ranges of one flow share, which is the footers that they have read last, and spare memory. Thread: any.
class RangeCache {
 public:
  std::shared_ptr<const parquet::Footer> find_footer(const std::string& name, std::uint64_t file_bytes) const;
  void add_footer(std::string name, std::uint64_t file_bytes, std::shared_ptr<const parquet::Footer> footer,
                  bool is_kept);
  std::uint64_t largest_group_bytes() const;

  const std::shared_ptr<parquet::SpareBlocks> spares = std::make_shared<parquet::SpareBlocks>();

 private:
  struct Entry {
    std::string name;
    std::uint64_t file_bytes;
    std::shared_ptr<const parquet::Footer> footer;
  };
  mutable std::mutex mutex_;
  std::deque<Entry> entries_;
  std::uint64_t largest_group_bytes_ = 0;
};

class ParquetBatches final : public words::CountedSource<> {
 public:
  enum class Way : std::uint8_t {
    fetched,         // Only the needed parts of the inputs are read.
    streamed,        // Each input is read whole.
    streamed_itself  // The source itself has the bytes of the only file.
  };
  struct Setting {
    words::Counted<vm::ChunkSource> files;
    std::shared_ptr<RangeCache> cache;
    std::function<void()> wake;  // See vm::InputSet::open.
    Way way = Way::fetched;
    Refusal refusal = nullptr;  // Unless it is null, it is asked for `host` before each batch.
  };

  ParquetBatches(RowRequest request, Setting setting) : request_(std::move(request)), setting_(std::move(setting)) {}

  State poll(vm::Fibril& fibril) override { return find_batch(fibril, true); }
  State look(vm::Fibril& fibril) override { return find_batch(fibril, false); }
  data::Text take() override;
  vm::SourceFailure failure() const override;

 private:
  struct OpenFile {
    explicit OpenFile(parquet::Budget& budget) : received(budget) {}
    words::Counted<vm::ChunkSource> stream;  // It is null unless a streamed file is still arriving.
    parquet::Array<char> received;
    std::unique_ptr<parquet::FileBytes> bytes;
    FetchedFile* fetched = nullptr;  // Unless the file is streamed, these are its bytes.
    std::optional<parquet::ByteWindow> footer_window;
    std::optional<parquet::RowScan> scan;
    bool has_batch = false;
  };

  const FileOrder& order() const { return request_.files[next_file_]; }
  State find_batch(vm::Fibril& fibril, bool may_wait);
  State step(vm::Fibril& fibril, bool may_wait);
  OpenFile& open_file(vm::Fibril& fibril);
  State receive_file(OpenFile& file, vm::Fibril& fibril, bool may_wait);
  std::shared_ptr<const parquet::Footer> find_footer(OpenFile& file);
  bool has_folder_keys() const;
  void begin_scan(OpenFile& file, std::shared_ptr<const parquet::Footer> footer);
  std::vector<parquet::OutputColumn> select(std::vector<parquet::OutputColumn> columns);
  std::optional<std::vector<std::string>> find_missing(const std::set<std::string_view>& present);
  void warn_once(const std::string& message);
  void describe_table();

  RowRequest request_;
  const Setting setting_;
  parquet::Budget budget_{setting_.cache->spares};
  std::size_t next_file_ = 0;
  std::deque<std::unique_ptr<FetchedFile>> later_files_;  // Their footers are being fetched.
  std::optional<OpenFile> file_;
  std::set<std::string> warnings_;
  std::deque<std::string> batches_;
  std::optional<Failure> failure_;
};

}  // namespace m31::runtime
