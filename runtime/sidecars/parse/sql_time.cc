#include "runtime/sidecars/parse/sql_time.h"

#include <fmt/chrono.h>
#include <sqlite3.h>

#include <ctime>
#include <optional>

#include "kernel/calendar/zone.h"
#include "kernel/data/moment.h"
#include "kernel/data/moment_spelling.h"

namespace m31::runtime {
namespace {

std::optional<calendar::Zone> local_zone;
bool is_local_zone_used = false;

struct Instant {
  bool has_time;
  std::int64_t seconds;
  int nanosecond;
};

std::optional<Instant> instant_in(std::string_view text) {
  const auto spelt = data::SpeltMoment::of(text);
  if (!spelt || spelt->needs_request()) return std::nullopt;
  data::DayOrderVote vote;
  vote.add(*spelt);
  const auto day = spelt->civil_day(vote.order());
  if (!day) return std::nullopt;
  return Instant{spelt->has_time,
                 day->number() * data::seconds_per_day + spelt->second_of_day - spelt->offset_s.value_or(0),
                 spelt->nanosecond};
}

// Two ISO texts of one length with the same offset are in the order of their bytes.
bool are_alike(std::string_view a, std::string_view b) {
  if (a.size() != b.size() || a.size() < 10 || a[4] != '-' || b[4] != '-' || a[7] != '-' || b[7] != '-') return false;
  return a.size() == 10 || (a.size() >= 20 && a[10] == b[10] &&
                            (a.ends_with('Z') ? b.ends_with('Z') : b.ends_with(a.substr(a.size() - 6))));
}

// A time is compared with a date by its text, so that `at >= '2026-01-05'` means the day on its own clock.
int compare_instants(void*, int a_bytes, const void* a_text, int b_bytes, const void* b_text) {
  const std::string_view a(static_cast<const char*>(a_text), a_bytes), b(static_cast<const char*>(b_text), b_bytes);
  if (are_alike(a, b)) return a.compare(b);
  const auto x = instant_in(a), y = x ? instant_in(b) : std::nullopt;
  if (!x || !y || x->has_time != y->has_time) return a.compare(b);
  return x->seconds != y->seconds ? (x->seconds < y->seconds ? -1 : 1) : x->nanosecond - y->nanosecond;
}

constexpr std::size_t iso_seconds_bytes = 19;
std::size_t start_of_offset(std::string_view iso) {
  return std::min(iso.find_first_of("Z+-", iso_seconds_bytes), iso.size());
}

}  // namespace

void TimeSpellings::add(std::string_view iso) {
  const std::size_t end = start_of_offset(iso);
  offset_ = offset_.empty() || offset_ == iso.substr(end) ? iso.substr(end) : "Z";
  if (end > iso_seconds_bytes) fraction_digits_ = std::max(fraction_digits_, end - iso_seconds_bytes - 1);
}

std::string TimeSpellings::common_form_of(std::string_view iso) const {
  const std::size_t end = start_of_offset(iso);
  std::string text(iso.substr(0, end));
  if (const auto instant = iso.substr(end) == offset_ ? std::nullopt : instant_in(iso))
    text.replace(0, iso_seconds_bytes, fmt::format("{:%FT%T}", fmt::gmtime(instant->seconds)));
  if (fraction_digits_ == 0) return text + offset_;
  if (end == iso_seconds_bytes) text += '.';
  text.resize(iso_seconds_bytes + 1 + fraction_digits_, '0');
  return text + offset_;
}

void add_instant_collation(sqlite3* database) {
  sqlite3_create_collation(database, "instant", SQLITE_UTF8, nullptr, compare_instants);
  // The Bloom filters of SQLite 3.38 to 3.41 hash a text by its length, and so lose rows that are equal by a collation.
  constexpr unsigned bloom_filters = 0x00080000;
  sqlite3_test_control(SQLITE_TESTCTRL_OPTIMIZATIONS, database, bloom_filters);
}

void set_local_zone(std::string_view name) {
  local_zone = calendar::Zone::find(name);
  is_local_zone_used = false;
}

bool was_local_zone_used() { return is_local_zone_used; }

}  // namespace m31::runtime

// SQLite calls this for 'localtime'. It takes the place of the C library's function in this program.
// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
extern "C" std::tm* localtime_r(const std::time_t* utc, std::tm* local) noexcept {
  using namespace m31;
  runtime::is_local_zone_used = true;
  const std::int64_t seconds = *utc + (runtime::local_zone ? runtime::local_zone->at(*utc).offset_s : 0);
  const std::int64_t days = seconds / data::seconds_per_day - (seconds % data::seconds_per_day < 0 ? 1 : 0);
  const auto second = static_cast<int>(seconds - days * data::seconds_per_day);
  const data::CivilDay day = data::CivilDay::of_number(days);
  *local = {.tm_sec = second % 60,
            .tm_min = second / 60 % 60,
            .tm_hour = second / 3600,
            .tm_mday = static_cast<int>(day.day),
            .tm_mon = static_cast<int>(day.month - 1),
            .tm_year = static_cast<int>(day.year - 1900),
            .tm_wday = day.weekday() % 7};
  return local;
}
