#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <thread>

#include "runtime/sidecars/plugins/duck/duck_library.h"
#include "runtime/sidecars/plugins/duck/frame_io.h"
#include "runtime/sidecars/plugins/duck/parquet_files.h"

namespace m31::duck {
namespace {

constexpr std::size_t part_bytes = std::size_t{1} << 20;
constexpr int input_fd = 100, output_fd = 101;
static_assert(runtime::duck_input_path.ends_with("/100"));

// Puts one end of a new pipe at `number`, where DuckDB opens it by its name, and returns the other end.
Fd pipe_at(int number, bool does_duckdb_read) {
  int ends[2];
  if (::pipe(ends) != 0) throw Error(runtime::system_message(errno));
  const Fd theirs(ends[does_duckdb_read ? 0 : 1]);
  ::dup2(theirs.get(), number);
  return Fd(ends[does_duckdb_read ? 1 : 0]);
}

void send_data_from(const Fd& pipe) {
  std::string part(part_bytes, '\0');
  for (ssize_t got = 0; (got = ::read(pipe.get(), part.data(), part.size())) > 0;)
    send(runtime::duck_frame(DuckFrame::data, {part.data(), static_cast<std::size_t>(got)}));
}

// The data pass through pipes, because $TMPDIR is small. Returns the error, or an empty string.
std::string write_file(void* connection, const std::string& query) {
  std::thread input([pipe = pipe_at(input_fd, true)]() mutable {
    copy_data_to(pipe);
    pipe.reset();
  });
  std::thread output([pipe = pipe_at(output_fd, false)] { send_data_from(pipe); });
  std::string error;
  try {
    const Result copied(connection, "copy (" + query + ") to '/dev/fd/" + std::to_string(output_fd) +
                                        "' (format parquet, use_tmp_file false)");
  } catch (const Error& failure) {
    error = failure.what();
  }
  ::close(input_fd);
  ::close(output_fd);
  output.join();
  error.empty() ? input.join() : input.detach();
  return error;
}

}  // namespace

void write_parquet_files() {
  std::signal(SIGPIPE, SIG_IGN);
  ::setenv("TZ", "UTC", 1);  // A date among times means its midnight in UTC.
  try {
    void* const connection = connect();
    send(runtime::duck_frame(DuckFrame::ready));
    while (const std::optional<Frame> query = next_frame()) {
      if (const std::string error = write_file(connection, query->contents); !error.empty()) throw Error(error);
      send(runtime::duck_frame(DuckFrame::end_of_data));
    }
  } catch (const Error& error) {
    send(runtime::duck_frame(DuckFrame::failure, with_version_advice(error.what())));
  }
}

}  // namespace m31::duck
