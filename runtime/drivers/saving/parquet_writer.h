// ParquetWriter: has m31-duck turn lines of JSON into Parquet files, one after another.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "runtime/drivers/saving/draft_file.h"
#include "runtime/drivers/sh/sh_driver.h"

namespace m31::runtime {

class ParquetWriter {
 public:
  // Starts the program, and fails if DuckDB is missing. Messages name `path`.
  ParquetWriter(const SaveContext& context, ShDriver& programs, std::string path);

  // The query selects the table from duck_input_path. Its result goes to `to`, which has to live until `end`.
  void begin(const std::string& query, DraftFile& to);
  void add(std::string_view lines);
  void end();

 private:
  struct Program;
  void send(const std::string& frame);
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
