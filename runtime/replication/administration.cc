#include "runtime/replication/administration.h"

#include <fcntl.h>

#include <algorithm>
#include <filesystem>
#include <thread>

#include "runtime/concurrency/event_count.h"
#include "runtime/concurrency/random.h"
#include "runtime/drivers/store/store_source.h"
#include "store/backup.h"
#include "store/lmdb_store.h"
#include "store/result.h"

namespace m31::runtime::replication {
namespace {

constexpr std::uint64_t describing_patience_ns = 3 * second_ns, founding_patience_ns = 600 * second_ns;
constexpr std::uint64_t copies_patience_ns = 5 * second_ns;
constexpr std::size_t replaced_kept_max = 100;

std::unexpected<store::Error> temporary_file_error() {
  return std::unexpected(store::Error{store::ErrorCode::io, "cannot write a temporary copy of the store in " +
                                                                data_directory() + ": " + system_message(errno)});
}

// It is beside the stores, because /tmp may be in memory.
store::Result<Fd> temporary_file() {
  std::string path = data_directory() + "/copy-XXXXXX";
  store::make_directory(data_directory());
  Fd file(::mkostemp(path.data(), O_CLOEXEC));
  if (!file.is_open()) return temporary_file_error();
  ::unlink(path.c_str());
  return file;
}

store::Result<void> refuse_unless_empty(Routes& routes) {
  Connection connection(routes);
  const auto spaces = connection.read(queries::Spaces{}, Consistency::linearizable);
  if (!spaces) return std::unexpected(spaces.error());
  const auto files = connection.read(queries::ListFiles{"/"}, Consistency::linearizable);
  if (files && files->empty() && spaces->empty()) return {};
  return std::unexpected(store::Error{store::ErrorCode::conflict,
                                      "the shared store is not empty\ntry: add --replace to overwrite its contents"});
}

// Large files only become blocks once the backup is the state of a replica.
store::Result<void> refuse_unless_it_fits(const std::string& backup, const Report& founder) {
  std::error_code error;
  const std::uint64_t size_bytes = std::filesystem::file_size(backup, error);
  if (error || !founder.keeps_copies || size_bytes <= founder.free_bytes + founder.used_bytes) return {};
  return std::unexpected(store::Error{store::ErrorCode::full,
                                      "the backup has " + std::to_string(size_bytes) + " bytes, which do not fit on " +
                                          printable(founder.name) +
                                          "\ntry: make room there for a while, for instance with a larger --disk"});
}

store::Result<void> upload(Connection& connection, const Fd& file) {
  std::string bytes(piece_bytes, '\0');
  for (std::uint64_t at = 0;;) {
    const ssize_t count = ::pread(file.get(), bytes.data(), bytes.size(), static_cast<off_t>(at));
    if (count < 0) return temporary_file_error();
    if (count == 0) return {};
    const auto size = static_cast<std::size_t>(count);
    if (const auto sent = connection.ask(UploadBackup{at, bytes.substr(0, size)}); !sent)
      return std::unexpected(sent.error());
    at += size;
  }
}

store::Result<Description> describe_replica(Routes& routes, const std::string& agent) {
  Connection connection(routes, agent, if_running);
  auto brief = decode_answer<Description>(connection.ask(Describe{}, describing_patience_ns));
  if (!brief || brief->own.level < blocks_level) return brief;
  return store::map_value(decode_answer<FullDescription>(connection.ask(DescribeFully{}, describing_patience_ns)),
                          [](FullDescription full) { return std::move(full.description); });
}

bool has_all_copies(const Survey& seen, std::size_t agents) {
  const Survey::Answer* const principal = seen.principal();
  if (!principal || !principal->description.own.leads) return false;
  const Report& own = principal->description.own;
  const std::size_t wanted = 2 * std::clamp(own.failures_wanted, 1U, 3U) + 1;
  const std::size_t copies = agents >= wanted ? wanted : agents == 2 ? 2 : agents - (agents % 2 == 0);
  return principal->description.redundancy.copies >= copies &&
         (agents == 2 || std::ranges::count_if(own.seats, &Seat::votes) % 2 == 1);
}

}  // namespace

std::vector<GenerationId> Survey::live_generations() const {
  std::vector<GenerationId> live;
  for (const Answer& answer : answers) {
    const GenerationId id = answer.description.own.generation.id;
    const bool is_replaced = std::ranges::any_of(answers, [&](const Answer& other) {
      return std::ranges::count(other.description.own.generation.replaces, id) > 0;
    });
    if (id != 0 && !is_replaced && std::ranges::count(live, id) == 0) live.push_back(id);
  }
  return live;
}

const Survey::Answer* Survey::principal() const {
  const std::vector<GenerationId> live = live_generations();
  if (live.empty()) return nullptr;
  return &*std::ranges::max_element(answers, {}, [&](const Answer& answer) {
    const Report& own = answer.description.own;
    return std::tuple(own.generation.id == live.front(), own.leads ? own.term : 0, own.last_term, own.last_index);
  });
}

Generation Survey::successor() const {
  Generation next{random_word() | 1};
  const auto add = [&](GenerationId id) {
    if (id != 0 && next.replaces.size() < replaced_kept_max && std::ranges::count(next.replaces, id) == 0)
      next.replaces.push_back(id);
  };
  for (const Answer& answer : answers) add(answer.description.own.generation.id);
  for (const Answer& answer : answers) std::ranges::for_each(answer.description.own.generation.replaces, add);
  return next;
}

store::Result<Survey> survey(Routes& routes) {
  routes.await_agents();
  const auto names = routes.names();
  if (!names) return std::unexpected(store::Error{store::ErrorCode::unavailable, names.error().why});
  Survey seen;
  for (const std::string& name : *names) {
    auto said = describe_replica(routes, name);
    if (!said && said.error().code == store::ErrorCode::denied) return std::unexpected(said.error());
    if (said) seen.answers.push_back({name, std::move(*said)});
  }
  return seen;
}

store::Result<void> begin_generation(Routes& routes, const std::string& agent, const BeginGeneration& order) {
  return store::without_value(Connection(routes, agent).ask(order, founding_patience_ns));
}

store::Result<Fd> fetch_copy(Routes& routes) {
  Connection connection(routes);
  const auto info = decode_answer<CopyInfo>(connection.ask(BeginCopy{}));
  if (!info) return std::unexpected(info.error());
  auto file = temporary_file();
  for (std::uint64_t at = 0; file && at < info->size_bytes;) {
    const auto bytes = connection.ask(FetchCopy{info->id, at});
    if (!bytes) return std::unexpected(bytes.error());
    if (bytes->empty()) return std::unexpected(store::Error{store::ErrorCode::io, "the copy of the store is cut off"});
    if (!write_all(file->get(), *bytes)) return temporary_file_error();
    at += bytes->size();
  }
  return file;
}

store::Result<void> restore_shared(Routes& routes, const std::string& backup, bool may_replace) {
  const auto seen = survey(routes);
  if (!seen) return std::unexpected(seen.error());
  const Survey::Answer* const principal = seen->principal();
  if (auto empty = principal && !may_replace ? refuse_unless_empty(routes) : store::Result<void>(); !empty)
    return empty;
  const std::string agent = principal ? principal->agent : routes.names().value_or(std::vector<std::string>(1)).front();
  if (auto fits = principal ? refuse_unless_it_fits(backup, principal->description.own) : store::Result<void>(); !fits)
    return fits;
  Connection connection(routes, agent);
  const auto uploaded = store::and_then(temporary_file(), [&](const Fd& file) {
    return store::and_then(store::back_up(backup, file.get()), [&] { return upload(connection, file); });
  });
  return store::and_then(uploaded, [&] {
    return begin_generation(routes, agent, {BeginGeneration::From::upload, seen->successor()});
  });
}

store::Result<Survey> await_copies(Routes& routes) {
  for (const std::uint64_t deadline_ns = monotonic_ns() + copies_patience_ns;;) {
    auto seen = survey(routes);
    if (!seen || monotonic_ns() >= deadline_ns ||
        has_all_copies(*seen, routes.names().value_or(std::vector<std::string>()).size()))
      return seen;
    std::this_thread::sleep_for(std::chrono::nanoseconds(tick_ns));
  }
}

}  // namespace m31::runtime::replication
