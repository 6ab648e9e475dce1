// The driver `host`: files and environment of the machine of the session.
#include <errno.h>
#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>

#include "kernel/data/codec.h"
#include "runtime/drivers/call_queue.h"
#include "runtime/drivers/drivers.h"
#include "runtime/drivers/environment_variables.h"
#include "runtime/drivers/sources/file_search.h"
#include "runtime/drivers/host_files.h"
#include "runtime/drivers/host_tables.h"
#include "runtime/drivers/lineage/reads.h"
#include "runtime/drivers/deferred_outputs.h"
#include "runtime/isolation/sandbox/attenuation.h"
#include "runtime/isolation/sandbox/charged_time.h"
#include "runtime/isolation/sandbox/file_guard.h"

namespace m31::runtime {
namespace {

using data::Datum;
using data::DatumKind;

// Calls that wait for a pipe must not hold up the others. The pool bounds those that use the disk.
constexpr unsigned host_at_once_max = 256;

// Only a task can have a deleted intermediate file made again.
std::optional<Failure> deleted_file_failure(const std::string& pattern) {
  std::vector<std::string> deleted = DeferredOutputs::of_process().deleted_matches(pattern);
  if (deleted.empty() && !pattern.empty() && !pattern.contains('*'))
    deleted = DeferredOutputs::of_process().deleted_matches(pattern + "/**");
  if (deleted.empty()) return std::nullopt;
  return Failure{ErrorKind::not_found, "cannot read " + deleted[0] + ", because this intermediate file was deleted: "
                                       "remove `intermediate: True` from its task to make it again, or read it in another task", ENOENT};
}

// The result includes deleted intermediate files, so that a task which reads them gets the same inputs in each run.
Reply listing_of(const std::string& pattern, const Sandbox* sandbox) {
  std::vector<std::string> paths = DeferredOutputs::of_process().deleted_matches(pattern);
  std::erase_if(paths, [&](const std::string& path) { return is_guarded(sandbox) && !may_use_resolved(sandbox, resolved_path(path, false)); });
  auto present = list_files(pattern);
  if (present && erase_not_granted(sandbox, *present) && present->empty() && pattern.find_first_of("*?[{~") == std::string::npos)
    present = std::unexpected(file_failure("find", pattern, ENOENT));
  if (!present && (paths.empty() || present.error().kind != ErrorKind::not_found)) return std::unexpected(present.error());
  if (present) {
    const auto middle = paths.insert(paths.end(), present->begin(), present->end());
    std::ranges::inplace_merge(paths, middle);
  }
  paths.erase(std::ranges::unique(paths).begin(), paths.end());
  Datum items = Datum::of_items({});
  for (const std::string& path : paths) {
    // A program would take such a name for an option.
    const std::string name = path.starts_with('-') ? "./" + path : path;
    items.items.push_back(Datum::of_text(std::string_view(name)));
  }
  return items;
}

// A script that ends by removing its intermediate files finds them deleted in its next run.
Reply removal_of(const std::string& path, const Sandbox* sandbox) {
  const PinnedPath target(sandbox, path, false);
  if (target.error()) return std::unexpected(file_failure("remove", path, target.error()));
  const bool was_deleted = DeferredOutputs::of_process().forget_deleted(path);
  if (std::remove(target.path().c_str()) == 0 || (was_deleted && errno == ENOENT)) return Datum();
  return std::unexpected(file_failure("remove", path, errno));
}

// Returns 0 or the error number.
int rename_path(const std::string& from, const std::string& to, bool replaces) {
  if (renameat2(AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(), replaces ? 0 : RENAME_NOREPLACE) == 0) return 0;
  if (errno != EINVAL || replaces) return errno;
  // NFS does not support the flag.
  if (struct stat status{}; lstat(to.c_str(), &status) == 0) return EEXIST;
  return std::rename(from.c_str(), to.c_str()) == 0 ? 0 : errno;
}

// args: a list of the two paths, and whether to replace the target. `host.rename` returns False for a folder or a link. Moving those changes what other
// paths lead to, so it takes `host.renameAny`, which a sandbox with `host.only` refuses.
Reply renaming_of(const Call& call) {
  if (call.args.size() != 2 || call.args[0].items.size() != 2) return std::unexpected(Failure{ErrorKind::unknown, "host.rename requires two paths"});
  const std::string from = with_home(std::string(call.args[0].items[0].text.view())), to = with_home(std::string(call.args[0].items[1].text.view()));
  if ((from + to).contains('\0')) return std::unexpected(Failure{ErrorKind::not_found, "a path or name cannot contain a NUL byte"});
  const PinnedPath source(call.sandbox.get(), from, false), target(call.sandbox.get(), to, false);
  if (const int error = std::max(source.error(), target.error())) return std::unexpected(file_failure("rename", from + " to " + to, error));
  struct stat status{};
  if (lstat(source.path().c_str(), &status) != 0) return std::unexpected(file_failure("rename", from, errno));
  if (call.operation == "host.rename" && !S_ISREG(status.st_mode)) return Datum::of_bool(false);
  const int error = rename_path(source.path(), target.path(), call.args[1].integer != 0);
  if (error == 0) return Datum::of_bool(true);
  Failure failure = file_failure("rename", from + " to " + to, error);
  if (error == EXDEV) failure.message += "; use `host.copy` and `host.remove` between file systems";
  else if (stat(to.c_str(), &status) == 0 && S_ISDIR(status.st_mode)) failure.message += "; to move it into that folder, add its name to the target";
  else if (error == EEXIST) failure.message += "; `replace: True` replaces it";
  return std::unexpected(std::move(failure));
}

// The argument is a pattern or a list of names. The result is an encoded FoundFiles.
Reply files_of(const Datum& wanted, const Sandbox* sandbox) {
  const auto may_enter = [&](const std::string& folder) { return may_read_below(sandbox, false, folder); };
  std::vector<std::string> names;
  for (const Datum& name : wanted.items) names.emplace_back(name.text.view());
  if (wanted.kind == DatumKind::text) names.emplace_back(wanted.text.view());
  for (const std::string& name : names)
    if (auto failure = deleted_file_failure(name)) return std::unexpected(std::move(*failure));
  auto found = wanted.kind == DatumKind::text ? find_files(std::string(wanted.text.view()), may_enter, sandbox) : find_each_file(names, may_enter, sandbox);
  if (!found) return std::unexpected(found.error());
  return Datum::of_text(std::string_view(codec::encode(*found)));
}

// Its size, or when it was written as a time.Time.
Reply status_of(const std::string& path, bool wants_size, const Sandbox* sandbox) {
  struct stat status{};
  if (const int error = granted_status(sandbox, path, true, status)) return std::unexpected(file_failure("find", path, error));
  if (wants_size) return Datum::of_int(status.st_size);
  std::int64_t at_ns = 0;
  if (__builtin_mul_overflow(status.st_mtim.tv_sec, 1'000'000'000, &at_ns) || __builtin_add_overflow(at_ns, status.st_mtim.tv_nsec, &at_ns))
    return std::unexpected(file_failure("get the modification time of", path, EOVERFLOW));
  return Datum::of_items({Datum::of_int(at_ns), Datum::of_text(std::string_view("UTC"))});
}

class HostDriver {
 public:
  explicit HostDriver(IoThread& io) : io_(io) {}
  Reply operator()(NativeFibril& self, const Call& call) {
    if (call.operation == "host.processes") return on_pool(self, call, process_table);
    if (call.operation.starts_with("host.rename")) return on_pool(self, call, [&] { return renaming_of(call); });
    return perform(self, call);
  }

 private:
  bool run_charged(NativeFibril& self, const Call& call, const std::function<void()>& work) {
    return self.run_blocking(io_.pool(), [&] {
      const ChargedTime charged(call.sandbox.get());
      work();
    });
  }

  Reply on_pool(NativeFibril& self, const Call& call, const std::function<Reply()>& work) {
    Reply reply;
    if (!run_charged(self, call, [&] { reply = work(); })) return std::unexpected(node_is_stopping());
    return reply;
  }

  Reply perform(NativeFibril& self, const Call& call) {
    std::string_view operation = std::string_view(call.operation).substr(call.operation.find('.') + 1);
    const bool takes_two = operation == "write" || operation == "append" || operation == "env";
    const std::size_t wanted = takes_two ? 2 : operation == "folder" || operation == "zone" ? 0 : 1;
    bool fits = call.args.size() == wanted;
    for (const Datum& arg : call.args) fits = fits && (arg.kind == DatumKind::text || operation == "sized");
    if (!fits) return std::unexpected(Failure{ErrorKind::unknown, call.operation + " is not an operation of host with these arguments"});
    if (wanted == 0) return about_here(self, operation == "zone");
    std::string path(call.args[0].text.view());
    if (path.find('\0') != std::string::npos)
      return std::unexpected(Failure{ErrorKind::not_found, "a path or name cannot contain a NUL byte"});
    if (operation == "env") {
      const auto value = is_hidden_variable(path) ? std::nullopt : environment_variable(path);
      return value ? Datum::of_text(std::string_view(*value)) : call.args[1];
    }
    if (operation == "ls") return on_pool(self, call, [&] { return file_table(path, call.sandbox.get()); });
    if (operation != "list" && operation != "sized") path = with_home(path);
    if (operation == "read" || operation == "readBytes") return read(self, path, call);
    Reply reply = std::unexpected(Failure{ErrorKind::unknown, call.operation + " is not an operation of host"});
    bool ran = run_charged(self, call, [&] {
      if (operation == "write" || operation == "append") {
        auto written = (operation == "write" ? write_whole : append_to)(path, call.args[1].text.view(), call.sandbox.get());
        reply = written ? Reply(Datum()) : std::unexpected(written.error());
      } else if (operation == "mkdir") {
        const int error = make_granted_folders(call.sandbox.get(), path);
        reply = error ? std::unexpected(file_failure("make the folder", path, error)) : Reply(Datum());
      } else if (operation == "remove") {
        reply = removal_of(path, call.sandbox.get());
      } else if (operation == "size" || operation == "mtime") {
        reply = status_of(path, operation == "size", call.sandbox.get());
      } else if (operation == "exists") {
        struct stat status{};
        reply = Datum::of_bool(granted_status(call.sandbox.get(), path, true, status) == 0);
      } else if (operation == "list") {
        reply = listing_of(path, call.sandbox.get());
      } else if (operation == "sized") {
        reply = files_of(call.args[0], call.sandbox.get());
      }
    });
    return ran ? reply : std::unexpected(node_is_stopping());
  }

  Reply about_here(NativeFibril& self, bool zone) {
    Reply reply;
    const bool ran = self.run_blocking(io_.pool(), [&] {
      if (zone) return void(reply = Datum::of_text(std::string_view(time_zone())));
      auto folder = working_folder();
      reply = folder ? Reply(Datum::of_text(std::string_view(*folder))) : std::unexpected(folder.error());
    });
    return ran ? reply : std::unexpected(node_is_stopping());
  }

  Reply read(NativeFibril& self, const std::string& path, const Call& call) {
    std::expected<OpenFile, Failure> file;
    std::expected<data::Text, Failure> text;
    bool ran = run_charged(self, call, [&] {
      file = open_to_read(path, call.sandbox.get());
      if (!file) file = std::unexpected(deleted_file_failure(path).value_or(file.error()));
      if (file && call.note_read) call.note_read(lineage::read_of_local_file(call.args[0].text.view()));
      if (file && !file->may_wait) text = read_whole(*file, path);
    });
    if (!ran) return std::unexpected(node_is_stopping());
    if (!file) return std::unexpected(file.error());
    if (file->may_wait) text = read_as_it_comes(self, *file, path);
    close(file->fd);
    if (!text) return std::unexpected(text.error());
    return Datum::of_text(std::move(*text));
  }

  // A pipe or terminal, until its end.
  std::expected<data::Text, Failure> read_as_it_comes(NativeFibril& self, const OpenFile& file, const std::string& path) {
    std::string all;
    for (;;) {
      if (self.await_fd(file.fd, EPOLLIN) == Wake::cancelled) return std::unexpected(call_was_cancelled());
      constexpr std::size_t step_bytes = std::size_t{64} << 10;
      std::size_t before = all.size();
      all.resize(before + step_bytes);
      ssize_t got = ::read(file.fd, all.data() + before, step_bytes);
      all.resize(before + static_cast<std::size_t>(std::max<ssize_t>(got, 0)));
      if (got == 0) return data::Text(all);
      if (got < 0 && errno != EINTR && errno != EAGAIN) return std::unexpected(file_failure("read", path, errno));
      if (all.size() > unending_bytes_max)
        return std::unexpected(Failure{ErrorKind::io_error, "cannot read " + path + " whole: it produced more than " +
                                                      std::to_string(unending_bytes_max >> 20) + " MiB and had not ended", EFBIG});
    }
  }

  static constexpr std::size_t unending_bytes_max = std::size_t{256} << 20;

  IoThread& io_;
};

}  // namespace

std::unique_ptr<Driver> make_host_driver(IoThread& io) { return std::make_unique<QueueDriver>("host", io, host_at_once_max, HostDriver(io)); }

}  // namespace m31::runtime
