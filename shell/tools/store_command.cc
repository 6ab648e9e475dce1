// `m31sh store check | stats | backup | restore | export`.
#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <filesystem>

#include "kernel/data/rows.h"
#include "runtime/drivers/store/store_source.h"
#include "runtime/session.h"
#include "runtime/sessions/remote/ticket_sharing.h"
#include "runtime/shared_store/client/administration.h"
#include "runtime/shared_store/client/block_administration.h"
#include "runtime/shared_store/client/restore.h"
#include "shell/tools/tools.h"
#include "store/backup/backup.h"
#include "store/backup/export.h"
#include "store/backup/store_dump.h"
#include "store/files/block_rows.h"
#include "store/lmdb/formats.h"
#include "store/lmdb_store.h"
#include "store/records/index.h"

namespace m31::shell {
namespace {

constexpr std::string_view store_usage = R"(usage:
  m31sh store check           read the whole store, and report any damage
  m31sh store stats           show the spaces, their record counts, and disk usage
  m31sh store backup FILE     write a consistent snapshot to FILE, or to standard output for -
  m31sh store restore FILE    restore the store from the backup FILE
  m31sh store export [SPACE]  print the whole store, or the records of one space, as JSON Lines

  --store STORE  local (the default, $XDG_DATA_HOME/m31/store), shared, a directory, or a backup file
  --replace      let backup overwrite a file, and restore overwrite a store
  --no-files     let a backup of the shared store leave out the bytes of the files that lie in blocks
  --anywhere     let a restore to the shared store put files on members that the `on:` of their rule excludes
  --spread SPACE let a restore to the shared store spread that space over the members
  --whole SPACE  let it keep that space whole, although it was spread when the backup was made)";

struct StoreRequest {
  std::string store;
  std::string operand;
  bool may_replace = false, is_shared = false, omits_blocks = false, may_misplace = false;
  runtime::replication::SpreadChoice spread_choice;
  store::CompleteCopy complete_copy;
  std::vector<std::string> lost_files;  // complete_copy finds these.
  std::string title() const { return is_shared ? "the shared store" : store; }
};

int status_of(const store::Result<void>& done) { return done ? 0 : complain(done.error().message); }

[[noreturn]] void end_for_output() {
  _exit(complain(fmt::format("cannot write to standard output: {}", std::strerror(errno))));
}

void put_line(std::string_view line) {
  if (std::fwrite(line.data(), 1, line.size(), stdout) != line.size() || std::fputc('\n', stdout) == EOF)
    end_for_output();
}

// LMDB trusts the headers of its pages: a damaged one makes it read outside its map, or fail an assertion.
extern "C" void on_damaged_page(int /*signal*/) {
  constexpr std::string_view said = "m31sh: the store or backup is damaged: one of its pages cannot be read\n";
  std::ignore = ::write(STDERR_FILENO, said.data(), said.size());
  _exit(1);
}

using runtime::replication::listed_paths;

// The root of a shared store lacks the records of its spread spaces, so it must not pass for a whole store.
store::Result<void> refuse_root(const std::string& path) {
  const auto now = store::Snapshot::open(path);
  return now ? now->catalogue.refuse_if_spread() : store::Result<void>();
}

// `absent` gets the files whose bytes are not in it. For the shared store, the members have been asked about those.
int check_contents(const StoreRequest& request, std::vector<std::string>& absent) {
  const auto found = store::verify(request.store);
  if (!found) return complain(found.error().message);
  for (const std::string& fault : found->faults) put_line(data::without_controls(fault));
  if (!found->faults.empty()) {
    std::fflush(stdout);
    return complain(request.title() + " is damaged\ntry: m31sh store restore --replace EARLIER_BACKUP");
  }
  if (!request.is_shared) absent = found->in_blocks;
  const std::string verdict =
      absent.empty() ? "is sound"
                     : fmt::format("lacks the bytes of {} of its files, and the rest is undamaged", absent.size());
  put_line(fmt::format("{} {}: {} records, {} index entries, {} files", request.title(), verdict, found->records,
                       found->index_entries, found->files));
  std::fflush(stdout);
  return 0;
}

bool is_replica_with_blocks(const std::string& directory) {
  auto now = store::Snapshot::open(directory);
  if (!now) return false;
  store::Tables tables(now->txn);
  return store::is_replica(now->txn) && store::has_any_block(tables);
}

// A replica, and a backup that was made with --no-files, are not meant to have those bytes.
int check_store(const StoreRequest& request) {
  std::vector<std::string> absent;
  const int status = check_contents(request, absent);
  std::error_code ignored;
  if (absent.empty() || !std::filesystem::is_directory(request.store, ignored) || is_replica_with_blocks(request.store))
    return status;
  return complain("these files cannot be read:" + listed_paths(absent) +
                  "\ntry: import them again, or restore a backup that has their bytes");
}

int show_stats(const StoreRequest& request) {
  auto now = store::Snapshot::open(request.store);
  if (!now) return complain(now.error().message);
  const auto row = [](std::string_view name, const auto& first, const auto& second) {
    put_line(fmt::format("{:<20} {:>12} {:>14}", name, first, second));
  };
  std::uint64_t rest = now->environment->used_bytes();
  put_line(fmt::format("{}: format {}, {} bytes\n", request.title(), now->catalogue.format(), rest));
  row("space", "records", "unindexed");
  for (const auto& known : now->catalogue.spaces()) {
    const auto records = store::read_number(now->txn, store::count_key(known->space.id), request.store);
    if (!records) return complain(records.error().message);
    if (known->is_spread)
      row(data::without_controls(known->space.name), "spread", "-");
    else
      row(data::without_controls(known->space.name), *records, store::count_behind(now->txn, *known, SIZE_MAX));
  }
  put_line("");
  row("part", "entries", "bytes");
  for (unsigned i = 0; i < store::lmdb::database_count; ++i) {
    const auto database = static_cast<store::lmdb::Database>(i);
    row(store::lmdb::database_titles[i], now->txn.entry_count(database), now->txn.used_bytes(database));
    rest -= std::min(rest, now->txn.used_bytes(database));
  }
  row("free", "", rest);
  return 0;
}

// The store's directory, or a file that belongs to it.
bool is_part_of_store(const StoreRequest& request) {
  std::error_code ignored;
  return std::ranges::any_of(
      std::array{"", "/data.mdb", "/lock.mdb", "/uploads.lock", "/readers.lock"},
      [&](const char* part) { return std::filesystem::equivalent(request.operand, request.store + part, ignored); });
}

// The earlier backup may have the only copy of a file that has been lost since.
int replace_backup_if_complete(const StoreRequest& request) {
  const std::string beside = request.operand + ".incomplete";
  if (const int status = status_of(store::back_up(request.store, beside, request.complete_copy))) return status;
  if (!request.lost_files.empty())
    return complain(fmt::format("{} was kept, and the new backup is {}", request.operand, beside));
  return status_of(store::rename_backup(beside, request.operand));
}

int back_up_store(const StoreRequest& request) {
  if (request.operand == "-")
    return isatty(STDOUT_FILENO) ? complain("cannot write a backup to a terminal: name a file, or redirect the output")
                                 : status_of(store::back_up(request.store, STDOUT_FILENO, request.complete_copy));
  std::error_code ignored;
  if (const auto there = std::filesystem::status(request.operand, ignored); exists(there)) {
    if (!is_regular_file(there) || is_part_of_store(request))
      return complain(request.operand + " cannot be replaced by a backup: name a new file");
    if (!request.may_replace)
      return complain(request.operand + " already exists\ntry: choose another name, or add --replace");
    if (request.complete_copy) return replace_backup_if_complete(request);
  }
  return status_of(store::back_up(request.store, request.operand, request.complete_copy));
}

// The present store may have the only copies of those files.
int prepare_for_absent_files(const StoreRequest& request, const std::vector<std::string>& absent) {
  fmt::print(stderr, "m31sh: warning: the backup lacks the bytes of these files, so they will be unreadable:{}\n",
             listed_paths(absent));
  if (const auto now = store::Snapshot::open(request.store); !now || now->txn.entry_count(store::Database::chunks) == 0)
    return 0;
  std::string kept;
  for (unsigned number = 1; kept.empty() || ::access(kept.c_str(), F_OK) == 0; ++number)
    kept = fmt::format("{}/replaced-{}.mdb", request.store, number);
  if (const int status = status_of(store::back_up(request.store, kept))) return status;
  fmt::print(stderr, "m31sh: note: the present store is kept as the backup {}\n", kept);
  return 0;
}

int restore_store(const StoreRequest& request) {
  std::error_code ignored;
  if (is_part_of_store(request)) return complain(request.operand + " is the store itself: name a backup");
  if (!request.may_replace && std::filesystem::exists(request.store + "/data.mdb", ignored))
    return complain("there is already a store in " + request.store +
                    "\ntry: add --replace to overwrite its contents, or choose another directory with --store");
  std::vector<std::string> absent;
  if (const int status = check_contents({.store = request.operand}, absent)) return status;
  if (const int status = absent.empty() ? 0 : prepare_for_absent_files(request, absent)) return status;
  if (const int status = status_of(store::restore(request.operand, request.store))) return status;
  put_line("restored to " + request.store);
  return 0;
}

int restore_shared_store(const StoreRequest& request) {
  std::vector<std::string> absent;
  if (const int status = check_contents({.store = request.operand}, absent)) return status;
  runtime::replication::Routes routes;
  runtime::warn_of_ending_sessions(routes.agents(), "m31sh", "a restore");
  if (const int status = status_of(
          restore_shared(routes, request.operand, request.may_replace, request.spread_choice, request.may_misplace)))
    return status;
  put_line("restored to the shared store");
  return 0;
}

int export_store(const StoreRequest& request) {
  auto now = store::Snapshot::open(request.store);
  if (!now) return complain(now.error().message);
  if (request.operand.empty()) return status_of(store::export_all(*now, put_line));
  const store::KnownSpace* const space = now->catalogue.find(request.operand);
  return space ? status_of(store::export_space(*now, *space, put_line))
               : complain("the store has no space named " + request.operand + "\ntry: m31sh store stats");
}

struct StoreVerb {
  std::string_view name;
  std::size_t operands_min, operands_max;
  int (*run)(const StoreRequest&);
};
constexpr StoreVerb store_verbs[] = {{"check", 0, 0, check_store},
                                     {"stats", 0, 0, show_stats},
                                     {"backup", 1, 1, back_up_store},
                                     {"restore", 1, 1, restore_store},
                                     {"export", 0, 1, export_store}};

int check_shared_blocks(runtime::replication::Routes& routes) {
  const auto check = check_blocks(routes);
  if (!check) return complain(check.error().message);
  for (const std::string& name : check->unchecked)
    put_line(data::without_controls(name) + " does not answer, so its blocks were not read");
  for (const auto& [name, count] : check->damaged)
    put_line(fmt::format("{} has {} damaged {}", data::without_controls(name), count, count == 1 ? "block" : "blocks"));
  for (const std::string& path : check->unreadable_files)
    put_line(data::without_controls(path) + " has a block without a sound copy");
  std::fflush(stdout);
  if (!check->unreadable_files.empty())
    return complain(
        "the shared store has files that cannot be read whole\ntry: start the agents that do not answer, or "
        "import these files again");
  if (check->copies > 0)
    put_line(fmt::format("{} {} read{}", check->copies,
                         check->copies == 1 ? "copy of a block was" : "copies of blocks were",
                         check->damaged.empty() ? "" : ", and the damaged ones are being replaced"));
  return 0;
}

// A replica's state lacks the bytes of the files in blocks, so a whole export is made from a backup that has them.
int export_with_blocks(const StoreRequest& request) {
  const char* const given = std::getenv("TMPDIR");
  const std::string folder = given ? given : "/var/tmp";
  const runtime::Fd whole(::open(folder.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600));
  if (!whole.is_open())
    return complain(fmt::format("cannot create a temporary file in {}: {}\ntry: set TMPDIR to another directory",
                                folder, std::strerror(errno)));
  if (const int status = status_of(store::back_up(request.store, whole.get(), request.complete_copy))) return status;
  return export_store({.store = "/proc/self/fd/" + std::to_string(whole.get())});
}

// No member has all blocks, so they come from the running store. Without that, the export ends at the first such file.
int export_replica(StoreRequest request) {
  runtime::replication::Routes routes;
  request.complete_copy = [&](store::lmdb::Environment& state) {
    std::vector<std::string> lost;
    if (const auto gathered = gather_blocks(routes, state, lost); !gathered)
      fmt::print(stderr, "m31sh: warning: the files that lie in blocks cannot be fetched: {}\n",
                 gathered.error().message);
    return store::Result<void>();
  };
  return export_with_blocks(request);
}

// All verbs that only read work on a copy.
int run_on_shared_store(const StoreVerb& verb, StoreRequest request) {
  if (verb.run == restore_store) return restore_shared_store(request);
  runtime::replication::Routes routes;
  const auto copy = fetch_copy(routes);
  if (!copy) return complain(copy.error().message);
  request.store = "/proc/self/fd/" + std::to_string(copy->get());
  if (!refuse_root(request.store)) return complain("a spread space was added while the store was copied; try again");
  if (const int status = verb.run == check_store ? check_shared_blocks(routes) : 0) return status;
  if (!request.omits_blocks)
    request.complete_copy = [&](store::lmdb::Environment& state) {
      return gather_blocks(routes, state, request.lost_files);
    };
  const int status =
      verb.run == export_store && request.operand.empty() ? export_with_blocks(request) : verb.run(request);
  if (request.lost_files.empty()) return status;
  return complain(
      fmt::format("the {} is incomplete, because no member that answers has a sound copy of these files:{}\ntry: start "
                  "the other agents, or import the files again",
                  verb.name, listed_paths(request.lost_files)));
}

int wrong_store_usage(const std::string& what) { return complain(what + "\n" + std::string(store_usage), 2); }

int run_store_verb(const Arguments& words, StoreRequest request) {
  if (words.empty()) return wrong_store_usage("store needs a command");
  const auto* const verb = std::ranges::find(store_verbs, words[0], &StoreVerb::name);
  if (verb == std::end(store_verbs)) return wrong_store_usage("store has no command " + words[0]);
  if (words.size() - 1 < verb->operands_min) return wrong_store_usage("store " + words[0] + " needs a file");
  if (words.size() - 1 > verb->operands_max)
    return wrong_store_usage("store " + words[0] + " does not take " + words.back());
  runtime::NodeOptions chosen;
  runtime::choose_store(request.store, chosen);
  request.is_shared = chosen.uses_shared_store;
  request.store = chosen.store_directory.empty() ? runtime::default_store_directory() : chosen.store_directory;
  if (request.omits_blocks && !(request.is_shared && verb->run == back_up_store))
    return wrong_store_usage("--no-files is only for a backup of the shared store");
  if (request.may_misplace && !(request.is_shared && verb->run == restore_store))
    return wrong_store_usage("--anywhere is only for a restore to the shared store");
  if (request.store.empty())
    return wrong_store_usage("neither XDG_DATA_HOME nor HOME is set: name the store with --store");
  const auto& [spread, whole] = request.spread_choice;
  if (spread.size() + whole.size() > 0 && !(request.is_shared && verb->run == restore_store))
    return wrong_store_usage("--spread and --whole are only for a restore to the shared store");
  if (const auto both = std::ranges::find_first_of(spread, whole); both != spread.end())
    return wrong_store_usage(*both + " cannot be both spread and whole");
  if (words.size() > 1) request.operand = words[1];
  for (const int signal : {SIGSEGV, SIGBUS, SIGABRT, SIGFPE}) std::signal(signal, on_damaged_page);
  std::signal(SIGPIPE, SIG_DFL);
  std::signal(SIGXFSZ, SIG_IGN);
  if (verb->run == restore_store || (!request.is_shared && (verb->run == back_up_store || verb->run == check_store)))
    if (const int refused = status_of(refuse_root(verb->run == restore_store ? request.operand : request.store)))
      return refused;
  const bool exports_all = verb->run == export_store && request.operand.empty();
  const int status = request.is_shared                                      ? run_on_shared_store(*verb, request)
                     : exports_all && is_replica_with_blocks(request.store) ? export_replica(request)
                                                                            : verb->run(request);
  if (std::fflush(stdout) != 0) end_for_output();
  return status;
}

}  // namespace

int run_store(const Arguments& arguments) {
  StoreRequest request;
  Arguments words;
  for (auto at = arguments.begin(); at != arguments.end(); ++at) {
    if (*at == "-h" || *at == "--help") {
      put_line(store_usage);
      return 0;
    }
    if (*at == "--replace")
      request.may_replace = true;
    else if (*at == "--no-files")
      request.omits_blocks = true;
    else if ((*at == "--spread" || *at == "--whole") && at + 1 == arguments.end())
      return wrong_store_usage(*at + " needs the name of a space");
    else if (*at == "--spread")
      request.spread_choice.spread.push_back(*++at);
    else if (*at == "--anywhere")
      request.may_misplace = true;
    else if (*at == "--whole")
      request.spread_choice.whole.push_back(*++at);
    else if (*at == "--store=" || (*at == "--store" && at + 1 != arguments.end() && at[1].empty()))
      return wrong_store_usage("--store needs a path");
    else if (at->starts_with("--store="))
      request.store = at->substr(at->find('=') + 1);
    else if (*at == "--store" && at + 1 != arguments.end())
      request.store = *++at;
    else if (at->size() > 1 && at->starts_with('-'))
      return wrong_store_usage(*at == "--store" ? "--store needs a path" : "store has no option " + *at);
    else
      words.push_back(*at);
  }
  return run_store_verb(words, std::move(request));
}

}  // namespace m31::shell
