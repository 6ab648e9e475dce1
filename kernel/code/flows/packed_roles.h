// The functions of the library that work on the columns of a packed list. tests/tables/kept_test.py compares each with
// its form for ordinary lists.
#pragma once

#include <string_view>

namespace m31::code {

struct PackedRole {
  std::string_view name;
  std::string_view form;       // This is in share/m31/kept_*.m31. Without one, the function itself knows columns.
  bool returns_table = false;  // Its result may be packed too.
};

// clang-format off
inline constexpr PackedRole packed_roles[] = {
    {"filter", "_packedFilter", true}, {"map", "_packedMap", true}, {"dropMissing", "_packedDropMissing", true},
    {"compact", "_packedCompact", true}, {"sortBy", "_packedSortBy", true}, {"topBy", "_packedTopBy"},
    {"uniq", "_packedUniq", true}, {"distinct", "_packedUniq", true}, {"uniqBy", "_packedUniqBy", true},
    {"joinBy", "_packedJoinBy", true}, {"groupBy", "_packedGroupBy"}, {"flatMap", "_packedFlatMap", true},
    {"count", "_packedCount"}, {"countBy", "_packedCountBy"}, {"freq", "_packedFreq"}, {"sum", "_packedSum"},
    {"sumBy", "_packedSumBy"}, {"mean", "_packedMean"}, {"meanBy", "_packedMeanBy"}, {"min", "_packedMin"},
    {"max", "_packedMax"}, {"minBy", "_packedMinBy"}, {"maxBy", "_packedMaxBy"}, {"any", "_packedAny"},
    {"all", "_packedAll"}, {"find", "_packedFind"}, {"toSet", "_packedToSet"}, {"correlation", "_packedCorrelation"},
    {"columnsBy", "_packedColumnsBy", true}, {"keepColumns", "", true}, {"sample", "", true}, {"shuffle", "", true},
    {"list", "", true}, {"typed", "", true}, {"dropColumns", "", true}, {"renameColumns", "", true},
    {"fillMissing", "", true}, {"take", "", true}, {"drop", "", true}, {"last", "", true}, {"reverse", "", true},
    {"columns", "_packedColumns", true}, {"unpivot", "_packedUnpivot", true}, {"pivot", "_packedPivot"},
    {"describe", "_packedDescribe"}, {"median"}, {"quantile"}, {"stdev"}, {"variance"}, {"first"}, {"isEmpty"}, {"sql"},
};
// clang-format on

constexpr PackedRole packed_role_of(std::string_view function) {
  for (const PackedRole& each : packed_roles)
    if (each.name == function) return each;
  return {};
}

}  // namespace m31::code
