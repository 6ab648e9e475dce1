#include "runtime/drivers/sh/mapped_program.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "kernel/data/codec.h"
#include "runtime/drivers/host_files.h"

namespace m31::runtime {
namespace {

constexpr std::size_t sent_files_bytes_max = std::size_t{64} << 20;

struct SentProgram {
  struct File {
    std::string path, bytes;
    bool is_executable = false;
    auto fields() { return std::tie(path, bytes, is_executable); }
  };
  struct Variable {
    std::string name;
    std::optional<std::string> value;
    auto fields() { return std::tie(name, value); }
  };
  std::string command, folder;
  bool needs_folder = false;  // Otherwise it is the shell's working folder, which an agent only uses if it has it.
  bool in_jail = true;
  std::optional<std::vector<std::int64_t>> ok_statuses;
  Strictness strictness = Strictness::usual;
  std::vector<Variable> variables;
  std::vector<File> files;
  auto fields() { return std::tie(command, folder, needs_folder, in_jail, ok_statuses, strictness, variables, files); }
};

std::expected<std::unique_ptr<PrivateFolder>, Failure> write_sent_files(const std::vector<SentProgram::File>& files) {
  const auto parent = folder_for_sent_files();
  if (!parent) return std::unexpected(parent.error());
  auto folder = PrivateFolder::make_in(*parent);
  if (!folder) return folder;
  for (const SentProgram::File& file : files) {
    const std::filesystem::path path = (*folder)->path() / file.path;
    std::error_code ignored;
    std::filesystem::create_directories(path.parent_path(), ignored);
    const Fd written(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, file.is_executable ? 0700 : 0600));
    if (!written.is_open() || !write_all(written.get(), file.bytes))
      return std::unexpected(file_failure("write", path.native(), errno));
  }
  return folder;
}

// Only the quote that opens a cell of a CSV file follows a separator, which the one in `12" disk` does not. Prose has
// quotes at the start of a line too, but a space after its commas.
bool ends_in_quoted_cell(std::string_view block) {
  const std::string_view first_line = block.substr(0, block.find('\n'));
  if (first_line.contains('\t') || first_line.starts_with('{') || !block.contains('"')) return false;
  std::size_t at = block.rfind('"');
  while (at != block.npos && at > 1 && block[at - 1] == '"') at = block.rfind('"', at - 2);
  if (at == block.npos || std::ranges::count(block, '"') % 2 == 0) return false;
  if (at > 0 && block[at - 1] != '\n') return (block[at - 1] == ',' || block[at - 1] == ';') && block[at + 1] != ' ';
  const std::size_t separator = first_line.find_first_of(",;");
  return separator != block.npos && !std::string_view(" \n").contains(block[separator + 1]) &&
         !first_line.contains(",\" ");
}

}  // namespace

std::expected<void, Failure> MappedProgram::pack(const std::vector<std::string>& reads) {
  const ProgramOptions& options = command_.options;
  const std::filesystem::path folder = std::filesystem::path(working_folder().value_or("")) / options.folder;
  SentProgram sent{command_.text,      folder, !options.folder.empty(), command_.in_jail, options.ok_statuses,
                   command_.strictness};
  for (const auto& [name, value] : options.variables) sent.variables.push_back({name, value});
  std::size_t total_bytes = 0;
  for (const std::string& path : reads) {
    const auto refuse = [&](const char* why) {
      return std::unexpected(Failure{ErrorKind::value_error, "sh.map: cannot send " + path + ", because " + why});
    };
    if (!stays_inside(path)) return refuse("`reads` only takes relative paths inside the working folder");
    const Fd file(::open((folder / path).c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    struct stat status {};
    if (!file.is_open() || ::fstat(file.get(), &status) != 0) return std::unexpected(file_failure("read", path, errno));
    if (!S_ISREG(status.st_mode)) return refuse("it is not a regular file: list a folder with `host.list`");
    total_bytes += status.st_size;
    if (total_bytes > sent_files_bytes_max) return refuse("`reads` may have 64 MiB in all: use `host.copy` first");
    if (!settings.may_leave) continue;
    const auto bytes = read_whole({file.get(), static_cast<std::size_t>(status.st_size)}, path);
    if (!bytes) return std::unexpected(bytes.error());
    sent.files.push_back({path, std::string(bytes->view()), (status.st_mode & S_IXUSR) != 0});
  }
  if (settings.may_leave) encoded_ = codec::encode(sent);
  return {};
}

std::shared_ptr<MappedProgram> MappedProgram::unpack(std::string_view bytes, Driver& driver, std::string node,
                                                     std::unique_ptr<PrivateFolder>& folder) {
  const auto sent = codec::decode<SentProgram>(bytes);
  if (!sent || !std::ranges::all_of(sent->files, stays_inside, &SentProgram::File::path)) return nullptr;
  ShCommand command{.text = sent->command,
                    .in_jail = sent->in_jail,
                    .options = {.ok_statuses = sent->ok_statuses},
                    .strictness = sent->strictness};
  for (const auto& [name, value] : sent->variables) command.options.variables[name] = value;
  if (sent->needs_folder || ::access(sent->folder.c_str(), X_OK) == 0) command.options.folder = sent->folder;
  auto written = sent->files.empty() ? nullptr : write_sent_files(sent->files);
  if (written) folder = std::move(*written);
  if (folder) command.options.folder = folder->path();
  auto program =
      std::make_shared<MappedProgram>(driver, std::move(command), Settings{.node = std::move(node)}, Reader());
  if (!written) program->unusable_ = Fault{written.error().message, ErrorKind::io_error, 0, program->settings.node};
  return program;
}

// The driver cancels calls by the number of their fibril, and no fibril has one of these.
std::uint64_t MappedProgram::new_group() {
  static std::atomic<std::uint64_t> next{UINT64_MAX};
  return next--;
}

void MappedProgram::start(std::uint64_t group, data::Text input, std::function<void(Result)> done) {
  using data::Datum;
  if (unusable_) return done({.failure = unusable_});
  // With a header, the cutter keeps such rows whole. Without one, blocks begin at offsets that any node can find.
  if (command_.strictness != Strictness::never && ends_in_quoted_cell(input.view()))
    return done({.failure = Fault{"the block ends inside a quoted CSV cell: pass `header: True`, which keeps rows "
                                  "whole, or `strict: False` if this is not CSV",
                                  ErrorKind::value_error, 0, settings.node}});
  Call call{.operation = "sh.map",
            .args = {Datum::of_text(std::move(input)), Datum::of_text(std::string_view(command_.text)),
                     Datum::of_bool(command_.in_jail), Datum::of_int(std::to_underlying(command_.strictness))},
            .sandbox = reader_.sandbox,
            .fibril = group,
            .program = command_.options};
  driver_.call(std::move(call), [node = settings.node, done = std::move(done)](Reply reply) {
    if (!reply) return done({.failure = Fault{reply.error().message, reply.error().kind, reply.error().code, node}});
    std::string errors(reply->items.at(1).text.view());
    if (const std::string_view warning = reply->items.at(2).text.view(); !warning.empty())
      errors.append(warning_prefix).append(warning).append("\n");
    done({std::move(reply->items[0].text), std::move(errors)});
  });
}

}  // namespace m31::runtime
