// What the operations of `fs` mean, apart from threads and queues: from a Call's arguments to the store's terms, and from the
// store's answers to the Datum that the caller's static type asks for.
// The checker (kernel/checker/calls/spaces.cc) gives them these arguments:
//
//   fs.invoke, fs.put, fs.delete     space, key, then for each change: attribute, operation (0 assign, 1 add, 2 reset), operand
//   the same with `If` appended      and the version that the record must have
//   fs.get, fs.version               space, key
//   fs.search, fs.count, fs.explain, fs.records, fs.explainPages
//                                    space, then for each condition: attribute or (attribute, sign), value
//   fs.page                          the same, and where it begins; gives (records, where the next one begins)
//   fs.versions                      space, key, and where the page begins; gives the same of its history
//   with `Any` appended              of a space that the checker does not know: the record as Any, and the version if there is one
//
// fs_schema.h, fs_marks.h, fs_labels.h, fs_query.h, fs_watches.h and fs_transaction.h have the other operations.
//
// A list of records of their own type is given as a compact_list, one of Any as items.
//
// Pure but for the Store that reads are given. Any thread that may use the store.
#pragma once

#include <cerrno>
#include <expected>
#include <string>
#include <vector>

#include "runtime/drivers/driver.h"
#include "runtime/drivers/store/write_buffer.h"
#include "store/store.h"

namespace m31::runtime {

// The code of a Failure after which it is no use to ask the shared store again at once.
inline constexpr std::int64_t store_is_unavailable = EHOSTUNREACH;
Failure failure_of(const store::Error& error);

// A value of static type `from` as one of type `to`: the conversions of the language (into a union or Any, out of Any with a check,
// Int to Float). `what` names it in the failure.
std::expected<data::Datum, Failure> convert(const types::Type* to, const types::Type* from, const data::Datum& value,
                                            const std::string& what);

std::expected<const store::Space*, Failure> find_space(const std::vector<store::Space>& spaces, std::string_view name);
// The one space whose key and attributes a record of these fields names.
std::expected<const store::Space*, Failure> space_of_fields(const std::vector<store::Space>& spaces,
                                                            const std::vector<std::string_view>& fields);

// Also finds an attribute by a former name. `number` is set to its number, or to UINT32_MAX for the key.
const store::Attribute* find_attribute(const store::Space& space, std::string_view name, std::uint32_t& number);

struct Query {
  const store::Space* space = nullptr;
  std::vector<store::Condition> conditions;
};
std::optional<Failure> add_condition(Query& query, std::string_view name, store::Comparison comparison, const types::Type* type,
                                     const data::Datum& value);
// The space and the conditions of a call that reads.
std::expected<Query, Failure> query_of(const std::vector<store::Space>& spaces, const Call& call);
// The key, if that is all that the query has.
std::expected<data::Datum, Failure> key_of(const Query& query, std::string_view operation);
std::unexpected<Failure> wrong_arguments(const Call& call);

bool is_write(std::string_view operation);
// The command of such a call. Spaces and attributes are the store's.
std::expected<store::Command, Failure> command_of(const std::vector<store::Space>& spaces, const Call& call);
// The same of a flush: renumbers its spaces and attributes and converts its values.
std::expected<std::vector<store::Command>, Failure> commands_of(const std::vector<store::Space>& spaces, Flush flush);
// Returns whether `spaces` has every space and attribute that the flush names.
bool are_all_named(const std::vector<store::Space>& spaces, const Flush& flush);
// Tells the store which records these calls are going to get.
void announce_gets(store::Store& store, const std::vector<const Call*>& calls);

// All operations that are no writes.
Reply read_or_declare(store::Store& store, const Call& call);

}  // namespace m31::runtime
