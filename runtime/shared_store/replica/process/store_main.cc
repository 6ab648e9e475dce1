// m31-store: the process that keeps a member's replica of the shared store. Only an agent starts it.
#include <fcntl.h>
#include <malloc.h>
#include <sys/file.h>
#include <sys/prctl.h>

#include <csignal>
#include <cstdio>
#include <fstream>

#include "runtime/base/io/descriptor_limit.h"
#include "runtime/shared_store/replica/process/store_process.h"
#include "store/lmdb_store.h"

namespace {

using namespace m31;
using namespace m31::runtime::replication;

int fail(const std::string& why) {
  m31::runtime::send_packet(helper_control_fd, why);
  return 1;
}

// A machine that has joined another constellation must not bring its store along.
store::Result<void> settle_in(const HelperStart& start) {
  const std::string path = start.directory + "/constellation";
  std::string before;
  std::ifstream(path) >> before;
  if (before == start.constellation) return {};
  const auto aside = Folder(start.directory, known_level).move_aside("it belongs to another constellation");
  if (!aside) return std::unexpected(aside.error());
  if (!aside->empty())
    m31::runtime::send_packet(helper_control_fd, "the store of the former constellation was moved to " + *aside);
  const runtime::Fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (file.is_open() && runtime::write_all(file.get(), start.constellation) && ::fsync(file.get()) == 0) return {};
  return std::unexpected(
      store::Error{store::ErrorCode::io, "cannot write " + path + ": " + runtime::system_message(errno)});
}

}  // namespace

int main() {
  const auto packet = m31::runtime::receive_packet(helper_control_fd);
  const auto start = packet ? codec::decode<HelperStart>(packet->bytes) : std::nullopt;
  if (!start || start->version != protocol_version) {
    std::fputs("m31-store: this program is started by m31d of the same version; see `m31d store --help`\n", stderr);
    return 2;
  }
  // A service manager signals all processes of the agent, which then tells this one when to end.
  for (const int signal : {SIGINT, SIGTERM, SIGPIPE, SIGXFSZ}) std::signal(signal, SIG_IGN);
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  // Each large entry would otherwise get its memory from the system again, page by page.
  ::mallopt(M_MMAP_THRESHOLD, 16 << 20);
  ::mallopt(M_TRIM_THRESHOLD, 32 << 20);
  runtime::raise_descriptor_limit(4096);
  if (const int code = store::make_directory(start->directory))
    return fail("cannot create " + start->directory + ": " + runtime::system_message(code));
  const runtime::Fd lock(::open(start->directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (::flock(lock.get(), LOCK_EX | LOCK_NB) != 0) return fail(start->directory + " is in use by another agent");
  if (const auto settled = settle_in(*start); !settled) return fail(settled.error().message);
  StoreProcess process(*start);
  process.run();
  ::_exit(0);  // A job that is under way may take long, and the files are as safe as after a crash.
}
