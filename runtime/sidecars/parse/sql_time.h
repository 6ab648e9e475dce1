// Time in SQLite, which has no type for it: how texts of dates and times compare, and what 'localtime' means.
#pragma once

#include <string>
#include <string_view>

struct sqlite3;

namespace m31::runtime {

// Adds the collation `instant`, by which texts of dates and times are ordered by what they mean.
void add_instant_collation(sqlite3* database);

// Sets the zone of 'localtime' and 'utc'. The helper has no environment and cannot open the files of the zones.
void set_local_zone(std::string_view name);
bool was_local_zone_used();  // since it was set

// A collation does not reach the result of a function such as max(at), which SQLite compares as text. So all times get
// the same offset and the same number of digits. The offset is that of UTC unless they all have another one.
class TimeSpellings {
 public:
  void add(std::string_view iso);
  std::string common_form_of(std::string_view iso) const;

 private:
  std::string offset_;
  std::size_t fraction_digits_ = 0;
};

}  // namespace m31::runtime
