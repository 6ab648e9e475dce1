#include "runtime/sidecars/plugins/duck/file_writer.h"

#include <fcntl.h>

#include <cstdio>
#include <cstdlib>
#include <mutex>

#include "runtime/base/io/fd.h"
#include "runtime/sidecars/plugins/duck/arrow_table.h"
#include "runtime/sidecars/plugins/duck/virtual_path.h"

namespace m31::duck {

void send_answer(Answer answer, std::string_view contents) {
  static std::mutex mutex;
  std::string frame;
  data::append_with_size(static_cast<char>(answer) + std::string(contents), frame);
  const std::lock_guard lock(mutex);
  if (!runtime::write_all(STDOUT_FILENO, frame)) ::_exit(1);
}

void write_parquet_files(const std::optional<SelfConfinement>& confinement) {
  ::setenv("TZ", "UTC", 1);                      // A date among times means its midnight in UTC.
  ::fcntl(STDIN_FILENO, F_SETPIPE_SZ, 1 << 20);  // Each time that it runs full, both processes have to be woken.
  try {
    void* const connection = connect(confinement);
    send_answer(Answer::ready);
    while (std::ungetc(std::getchar(), stdin) != EOF) {
      ArrowTable table;
      table.create_view(connection);
      const Result copied(connection, "copy (" + table.query_of(ArrowTable::view_name) + ") to '" +
                                          virtual_output_path + "' (format parquet, use_tmp_file false)");
      send_answer(Answer::end_of_file);
    }
  } catch (const Error& error) {
    send_answer(Answer::failure, error.what());
  }
}

}  // namespace m31::duck
