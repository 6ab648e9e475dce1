#include "runtime/execution/liveness/deadlock_report.h"

#include <fmt/format.h>

#include <algorithm>

namespace m31::runtime {

namespace {

constexpr std::size_t places_shown_max = 4, senders_advised_max = 3;

struct WaitingPlace {
  const BlockedFibril* first = nullptr;
  std::size_t fibrils = 0;
};

struct WaitingPlaces {
  std::vector<WaitingPlace> shown;
  std::size_t other_fibrils = 0;
};

WaitingPlaces group_by_place(BlockedFibrils::List fibrils) {
  WaitingPlaces places;
  for (const BlockedFibril* fibril : fibrils) {
    const auto same = std::ranges::find_if(places.shown, [&](const WaitingPlace& place) {
      const BlockedFibril& first = *place.first;
      return !first.is_root && first.source == fibril->source && first.span.begin == fibril->span.begin &&
             first.function == fibril->function && first.is_paused == fibril->is_paused;
    });
    if (same != places.shown.end())
      ++same->fibrils;
    else if (places.shown.size() < places_shown_max)
      places.shown.push_back({fibril, 1});
    else
      ++places.other_fibrils;
  }
  return places;
}

std::string subject_of(const BlockedFibril& fibril, std::size_t count = 1) {
  if (fibril.is_root) return "the program";
  const std::string fibrils = count == 1 ? "a fibril" : fmt::format("{} fibrils", count);
  if (fibril.function.empty()) return fibril.is_muted ? fibrils + " in a sandbox" : fibrils;
  return fmt::format("{}`{}`", count == 1 ? "" : fibrils + " of ", fibril.function);
}

// Prefers a name for the end itself, and one that the user chose to `_` or a numbered result.
const BlockedFibril::Variable* variable_with(const BlockedFibril& fibril, EndKey end) {
  const auto rank = [](const BlockedFibril::Variable& each) {
    return std::tuple(each.name.starts_with('_'), !each.is_exact, each.name.size(), std::string_view(each.name));
  };
  const BlockedFibril::Variable* best = nullptr;
  for (const BlockedFibril::Variable& each : fibril.variables)
    if (each.end == end && (!best || rank(each) < rank(*best))) best = &each;
  return best;
}

std::string cause_of(const BlockedFibrils& blocked, const BlockedFibril& waiter, const BlockedFibril::Wait& wait) {
  const BlockedFibrils::List holders = blocked.holders_of(wait.needed);
  const std::string_view verb = wait.sends ? "send" : "receive", end = wait.sends ? "receiver" : "sender";
  if (holders.empty()) return fmt::format("to {}, but no fibril holds the {}", verb, end);
  // Another fibril explains more than the program's own copy, which is usually just left over.
  const BlockedFibril& holder = **std::ranges::min_element(
      holders, {}, [&](const BlockedFibril* each) { return std::pair(each == &waiter, each->is_root); });
  if (holder.result == wait.needed) return "for " + subject_of(holder) + ", which is blocked";
  const BlockedFibril::Variable* variable = variable_with(holder, wait.needed);
  std::string text = fmt::format("to {}, but the {} is held by {}{}", verb, end,
                                 variable ? "`" + variable->name + "` in " : "", subject_of(holder));
  if (holders.size() == 2) text += " and by " + subject_of(*holders[holders[0] == &holder ? 1 : 0]);
  if (holders.size() > 2) text += fmt::format(" and by {} others", holders.size() - 1);
  return text;
}

std::string sentence_for(const BlockedFibrils& blocked, const WaitingPlace& place) {
  const BlockedFibril& fibril = *place.first;
  const std::string subject = subject_of(fibril, place.fibrils);
  const bool is_one = place.fibrils == 1;
  if (fibril.is_paused || fibril.waits.empty())
    return fmt::format("{} {} {}", subject, is_one ? "is" : "are", fibril.is_paused ? "paused" : "blocked");
  return fmt::format("{} {} {}{}", subject, is_one ? "waits" : "wait", fibril.waits.size() > 1 ? "in a `select` " : "",
                     cause_of(blocked, fibril, fibril.waits[0]));
}

// Returns a wait that only the program or the waiting fibril itself could end, if there is one.
const BlockedFibril::Wait* wait_for_program(const BlockedFibrils& blocked) {
  for (const BlockedFibril* fibril : blocked.involved())
    for (const BlockedFibril::Wait& wait : fibril->waits)
      if (std::ranges::all_of(blocked.holders_of(wait.needed),
                              [&](const BlockedFibril* holder) { return holder->is_root || holder == fibril; }))
        return &wait;
  return nullptr;
}

std::string advice_to_close(const BlockedFibrils& blocked) {
  std::vector<std::string> calls;
  for (const BlockedFibril* fibril : blocked.involved())
    for (const BlockedFibril::Wait& wait : fibril->waits) {
      if (wait.sends || calls.size() == senders_advised_max) continue;
      const BlockedFibril::Variable* variable = variable_with(*blocked.root(), wait.needed);
      if (!variable || !variable->is_exact) continue;
      std::string call = "`" + variable->name + ".close()`";
      if (std::ranges::count(calls, call) == 0) calls.push_back(std::move(call));
    }
  if (calls.empty()) return "send the missing value, or call `close()` on the sender after the last value";
  return fmt::format("before the program waits, send the missing value or call {}", fmt::join(calls, " and "));
}

std::string deadlock_advice(const BlockedFibrils& blocked) {
  if (std::ranges::any_of(blocked.involved(), &BlockedFibril::is_paused))
    return "resume the paused fibril with `sys.resume`";
  if (std::ranges::any_of(blocked.involved(), &BlockedFibril::has_ended_arm))
    return "`select` ignores an arm whose channel has ended; to run that arm, `send` a value for each waiting fibril "
           "instead of calling `close`";
  const BlockedFibril::Wait* wait = wait_for_program(blocked);
  if (!wait) return "the fibrils wait for each other, so change the order in which one of them sends and receives";
  if (!wait->sends) return advice_to_close(blocked);
  return "receive the values first or in another fibril, or give the channel a buffer, as in `chan(Int, 100)`";
}

}  // namespace

syntax::Diagnostic deadlock_error(const BlockedFibrils& blocked) {
  const WaitingPlaces places = group_by_place(blocked.involved());
  syntax::Diagnostic error;
  error.message = sentence_for(blocked, places.shown[0]);
  error.advice = deadlock_advice(blocked);
  for (const WaitingPlace& place : std::span(places.shown).subspan(1))
    error.notes.push_back({place.first->source, place.first->span, sentence_for(blocked, place)});
  if (const std::size_t others = places.other_fibrils; others > 0)
    error.notes.push_back(
        {{}, {}, fmt::format("{} more {} blocked", others, others == 1 ? "fibril is" : "fibrils are")});
  return error;
}

std::vector<syntax::Diagnostic> deadlock_warnings(const BlockedFibrils& blocked) {
  const WaitingPlaces places = group_by_place(blocked.involved());
  std::vector<syntax::Diagnostic> warnings;
  for (const WaitingPlace& place : places.shown) {
    syntax::Diagnostic& warning = warnings.emplace_back();
    warning.severity = syntax::Severity::warning;
    warning.source = place.first->source;
    warning.span = place.first->span;
    warning.message = fmt::format("deadlock: {}; {} terminated", sentence_for(blocked, place),
                                  place.fibrils == 1 ? "it was" : "they were");
  }
  if (places.other_fibrils > 0) warnings.back().message += fmt::format(", as were {} more", places.other_fibrils);
  return warnings;
}

}  // namespace m31::runtime
