#include "runtime/execution/top/fibril_rows.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <map>

#include "runtime/execution/fibrils/host_steering.h"
#include "runtime/execution/inspect/fibril_walk.h"
#include "runtime/execution/top/source.h"

namespace m31::runtime::top {
namespace {

constexpr std::size_t listed_fibrils_max = 10'000;

// As in `top`, the fibrils with the lowest ids are kept.
struct LowestRows {
  std::map<std::uint64_t, std::vector<std::string>> rows;
  std::uint64_t count = 0;
};

data::Datum list_of_texts(const std::vector<std::string>& texts) {
  std::vector<data::Datum> items;
  items.reserve(texts.size());
  for (const std::string& text : texts) items.push_back(data::Datum::of_text(std::string_view(text)));
  return data::Datum::of_items(std::move(items));
}

data::Datum answer_value(const std::string& pid, const Page& page) {
  std::vector<data::Datum> rows;
  for (const Table& table : page.tables)
    for (const std::vector<std::string>& row : table.rows) rows.push_back(list_of_texts(row));
  return data::Datum::of_items({data::Datum::of_text(std::string_view(pid)),
                                data::Datum::of_text(std::string_view(page.headline)), list_of_texts(page.notes),
                                data::Datum::of_items(std::move(rows))});
}

}  // namespace

// It leaves out the rows that would not fit into a page.
Page page_of_rows(const SessionState& session, std::vector<std::vector<std::string>> rows) {
  constexpr std::size_t other_bytes_max = 1 << 16, length_bytes_max = 4;
  std::size_t kept = 0;
  for (std::size_t bytes = other_bytes_max; kept < rows.size(); ++kept) {
    for (const std::string& text : rows[kept]) bytes += text.size() + length_bytes_max;
    if (bytes > page_bytes_max) break;
  }
  rows.resize(kept);
  return {session.title, {}, {Table{{}, std::move(rows), {std::to_string(::getpid())}}}};
}

Page page_of_frames(const FibrilRecord& fibril) {
  std::vector<std::vector<std::string>> rows = frame_texts(fibril);
  rows.insert(rows.begin(), fibril_texts(fibril, monotonic_ns()));
  return page_of_rows(*fibril.part->session, std::move(rows));
}

void list_rows(Processor& home, SessionState& session, std::function<void(Page)> reply) {
  const auto visit = [](LowestRows& list, Processor&, FibrilRecord& fibril) {
    if (fibril.is_hidden) return;
    ++list.count;
    if (list.rows.size() == listed_fibrils_max && fibril.id > list.rows.rbegin()->first) return;
    list.rows[fibril.id] = fibril_texts(fibril, monotonic_ns());
    if (list.rows.size() > listed_fibrils_max) list.rows.erase(std::prev(list.rows.end()));
  };
  walk_fibrils<LowestRows>(
      home, {&session}, visit, [&session, reply = std::move(reply)](std::vector<LowestRows> lists) {
        LowestRows all;
        for (LowestRows& list : lists) {
          all.count += list.count;
          all.rows.merge(list.rows);
        }
        std::vector<std::vector<std::string>> rows;
        for (auto& [id, row] : all.rows)
          if (rows.size() < listed_fibrils_max) rows.push_back(std::move(row));
        Page page = page_of_rows(session, std::move(rows));
        if (const std::size_t listed = page.tables[0].rows.size(); listed < all.count)
          page.notes.push_back(
              fmt::format("{} has {} fibrils, of which {} are listed", session.title, all.count, listed));
        reply(std::move(page));
      });
}

void steer_fibril(Processor& home, SessionState& session, const std::string& key,
                  const std::function<void(Page)>& reply) {
  const Page no_rows = page_of_rows(session, {});
  const auto answer = [no_rows, reply](const runtime::Reply& result) {
    Page page = no_rows;
    page.tables[0].rows = {result ? std::vector<std::string>{"", std::string(result->text.view())}
                                  : std::vector{std::string(name_of(result.error().kind)), result.error().message}};
    reply(std::move(page));
  };
  struct Search {
    bool has_found = false;
  };
  const std::size_t blank = key.find(' ');
  const auto visit = [answer, id = fibril_named(key.substr(0, blank)), action = key.substr(blank + 1)](
                         Search& search, Processor& processor, FibrilRecord& fibril) {
    if (fibril.id != id) return;
    search.has_found = true;
    if (action.starts_with("migrate ")) return migrate(processor, fibril, action.substr(action.find(' ') + 1), answer);
    if (action == "pause") fibril.extra().pause_token = fibril.part->session->pause_token;
    if (action != "kill")
      processor.set_paused(fibril, action == "pause");
    else
      processor.end(fibril, ErrorKind::killed,
                    (fibril.is_root ? "the program" : name_of(fibril)) + " was killed by another session");
    answer(data::Datum());
  };
  walk_fibrils<Search>(home, {&session}, visit, [no_rows, reply](const std::vector<Search>& searches) {
    if (std::ranges::none_of(searches, &Search::has_found)) reply(no_rows);
  });
}

runtime::Reply ask_sessions(const std::string& pid, const std::string& key) {
  const Request::Kind kind = pid.empty()         ? Request::Kind::rows
                             : key.contains(' ') ? Request::Kind::steer
                                                 : Request::Kind::frames;
  const auto sources = local_sessions(pid);
  if (!sources) return std::unexpected(Failure{ErrorKind::io_error, sources.error()});
  std::vector<data::Datum> answers;
  for (const std::unique_ptr<Source>& source : *sources) {
    const auto page = source->ask({kind, key});
    if (!page || page->tables.size() != 1 || page->tables[0].keys.size() != 1) {
      const std::string why = page ? page->headline : "a session has ended, or belongs to an earlier release";
      answers.push_back(answer_value("", {.notes = {why}}));
    } else if (const std::string& its = page->tables[0].keys[0]; !pid.empty() || its != std::to_string(::getpid())) {
      answers.push_back(answer_value(its, *page));
    }
  }
  return data::Datum::of_items(std::move(answers));
}

}  // namespace m31::runtime::top
