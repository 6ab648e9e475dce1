#include "runtime/sessions/session/database_names.h"

#include <poll.h>
#include <sys/wait.h>

#include <csignal>

#include "kernel/data/codec.h"
#include "kernel/formats/parquet/batch_column.h"
#include "runtime/base/io/frame_stream.h"
#include "runtime/base/processes/beside.h"
#include "runtime/base/processes/spawn_process.h"
#include "runtime/drivers/sh/program_environment.h"
#include "runtime/sidecars/plugins/db/request.h"

namespace m31::runtime {
namespace {

// The columns are those of `db.columns`.
void add_named_tables(std::string_view batch, DatabaseNames::Tables& tables) {
  std::string_view file;
  std::uint64_t earlier = 0, count = 0;
  formats::BatchColumn rows;
  batch.remove_prefix(1);
  if (!data::read_sized(batch, file) || !data::read_varint(batch, earlier) || !data::read_varint(batch, count) ||
      !rows.read(batch, count))
    return;
  words::Cell table, column;
  for (std::size_t row = 0; row < count; ++row)
    if (rows.field(1).read_cell(row, table) && rows.field(2).read_cell(row, column))
      tables[std::string(table.text)].emplace_back(column.text);
}

DatabaseNames::Tables ask_for_tables(const DatabaseAddress& address) {
  constexpr std::chrono::milliseconds patience{1000};
  SocketPair pair = make_socket_pair();
  const std::string helper = beside_executable("m31-db");
  const auto pid = spawn_process(
      {helper, {helper}, {{0, pair.theirs.get()}, {1, pair.theirs.get()}}, environment_for({}, false, false)});
  pair.theirs.reset();
  DatabaseNames::Tables tables;
  if (!pid) return tables;
  write_frame(pair.ours.get(), codec::encode(db::Request{.address = address, .job = "columns"}));
  ::shutdown(pair.ours.get(), SHUT_WR);
  for (FrameReader reader(data::batch_bytes_max);
       await_descriptor(pair.ours.get(), POLLIN, patience) && reader.read_some(pair.ours.get());)
    while (const auto batch = reader.next()) add_named_tables(*batch, tables);
  ::kill(*pid, SIGKILL);
  ::waitpid(*pid, nullptr, 0);
  return tables;
}

}  // namespace

void DatabaseNames::note_variable(const std::string& name, std::string_view text) {
  constexpr std::size_t address_bytes_max = 4096;
  auto address = DatabaseAddress::parse(text.size() > address_bytes_max ? "" : text);
  const std::lock_guard lock(mutex_);
  if (address)
    variables_[name] = std::move(*address);
  else
    variables_.erase(name);
  last_asked_.clear();  // A cell may have changed the tables.
}

auto DatabaseNames::tables_at(std::string_view address) -> Tables {
  constexpr std::chrono::seconds lifetime{5};
  std::unique_lock lock(mutex_);
  if (address == last_asked_ && std::chrono::steady_clock::now() - asked_at_ < lifetime) return last_tables_;
  const auto variable = variables_.find(address);
  const auto parsed =
      variable != variables_.end()
          ? variable->second
          : DatabaseAddress::parse(address.starts_with('"') ? address.substr(1, address.size() - 2) : "");
  if (!parsed) return {};
  lock.unlock();
  Tables tables = ask_for_tables(*parsed);
  lock.lock();
  last_asked_ = address;
  asked_at_ = std::chrono::steady_clock::now();
  return last_tables_ = std::move(tables);
}

}  // namespace m31::runtime
