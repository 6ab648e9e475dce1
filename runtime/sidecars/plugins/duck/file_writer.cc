#include "runtime/sidecars/plugins/duck/file_writer.h"

#include <fcntl.h>

#include <cstdlib>

#include "runtime/sidecars/plugins/duck/arrow_table.h"
#include "runtime/sidecars/plugins/duck/frame_io.h"
#include "runtime/sidecars/plugins/duck/virtual_path.h"

namespace m31::duck {

void write_parquet_files(const std::optional<SelfConfinement>& confinement) {
  ::setenv("TZ", "UTC", 1);                      // A date among times means its midnight in UTC.
  ::fcntl(STDIN_FILENO, F_SETPIPE_SZ, 1 << 20);  // Each time that it runs full, both processes have to be woken.
  try {
    void* const connection = connect(confinement);
    send(runtime::duck_frame(DuckFrame::ready));
    while (next_frame()) {
      ArrowTable table(next_data);
      table.create_view(connection);
      const Result copied(connection, "copy (" + table.query_of(ArrowTable::view_name) + ") to '" +
                                          virtual_output_path + "' (format parquet, use_tmp_file false)");
      send(runtime::duck_frame(DuckFrame::end_of_data));
    }
  } catch (const Error& error) {
    send(runtime::duck_frame(DuckFrame::failure, error.what()));
  }
}

}  // namespace m31::duck
