// ParquetWriter: has m31-duck turn batches (kernel/data/batch_table.h) into Parquet files, one after another.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "kernel/data/batch_table.h"
#include "runtime/drivers/saving/draft_file.h"
#include "runtime/drivers/sh/sh_driver.h"

namespace m31::runtime {

class ParquetWriter {
 public:
  // Starts the program, which loads DuckDB while the rows are being made. Messages name `path`.
  ParquetWriter(const SaveContext& context, ShDriver& programs, std::string path);
  void check_start();  // Fails if the program has already reported that DuckDB is missing. It does not wait.

  void begin(const data::BatchTable& table, DraftFile& to);  // `to` has to live until `end`.
  void add(std::string_view batches);                        // They may be cut anywhere.
  void end();

 private:
  struct Program;
  void send(std::string bytes);
  // Takes the program's answers until the condition holds.
  void receive_until(const std::function<bool()>& is_done);
  bool take_frame();
  [[noreturn]] void fail_with_verdict();

  const SaveContext& context_;
  const std::string path_;
  const std::shared_ptr<Program> program_;
  DraftFile* draft_ = nullptr;  // It is null between files.
  bool is_ready_ = false;
};

}  // namespace m31::runtime
