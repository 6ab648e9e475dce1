// Time in SQLite, which has no type for it: how texts of dates and times compare, and what 'localtime' means.
#pragma once

#include <string_view>

struct sqlite3;

namespace m31::runtime {

// Adds the collation `instant`, by which texts of dates and times are ordered by what they mean.
void add_instant_collation(sqlite3* database);

// Sets the zone of 'localtime' and 'utc'. The helper has no environment and cannot open the files of the zones.
void set_local_zone(std::string_view name);
bool was_local_zone_used();  // since it was set

}  // namespace m31::runtime
