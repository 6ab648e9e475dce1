// What the operations of `fs` mean, apart from threads and queues: from a Call's arguments to the store's terms, and from the
// store's answers to the Datum that the caller's static type asks for.
// The checker (kernel/checker/infer/spaces.cc) gives them these arguments:
//
//   fs.addSpace                      {name, key, columns: List[(String, Bytes)], partitions, failures, versioning, strict}; the first
//                                    column is the key; Bytes = types::encode_type
//   fs.invoke, fs.put, fs.delete     space, key, then for each change: attribute, operation (0 assign, 1 add), operand
//   the same with `If` appended      and the version that the record must have
//   fs.get, fs.version               space, key
//   fs.search, fs.count, fs.explain, fs.records, fs.explainPages
//                                    space, then for each condition: attribute or (attribute, sign), value
//   fs.page                          the same, and where it begins; gives (records, where the next one begins)
//   with `Any` appended              of a space that the checker does not know: the record as Any, and the version if there is one
//
// A list of records of their own type is given as a compact_list, one of Any as items.
//
// Pure but for the Store that reads are given. Any thread that may use the store.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "runtime/drivers/driver.h"
#include "runtime/drivers/store/write_buffer.h"
#include "store/store.h"

namespace m31::runtime {

Failure failure_of(const store::Error& error);

// A value of static type `from` as one of type `to`: the conversions of the language (into a union or Any, out of Any with a check,
// Int to Float). `what` names it in the failure.
std::expected<data::Datum, Failure> convert(const types::Type* to, const types::Type* from, const data::Datum& value,
                                            const std::string& what);

std::expected<const store::Space*, Failure> find_space(const std::vector<store::Space>& spaces, std::string_view name);
// The one space whose key and attributes a record of these fields names.
std::expected<const store::Space*, Failure> space_of_fields(const std::vector<store::Space>& spaces,
                                                            const std::vector<std::string_view>& fields);

bool is_write(std::string_view operation);
// The command of such a call. Spaces and attributes are the store's.
std::expected<store::Command, Failure> command_of(const std::vector<store::Space>& spaces, const Call& call);
// The same of a flush: renumbers its spaces and attributes and converts its values.
std::expected<std::vector<store::Command>, Failure> commands_of(const std::vector<store::Space>& spaces, Flush flush);

// All operations that are no writes.
Reply read_or_declare(store::Store& store, const Call& call);

// A record for a caller that expects `result_type` (the space's record type, an optional of it, None or Any).
Reply record_reply(const store::Space& space, const types::Type* result_type, std::optional<store::Record> record);

}  // namespace m31::runtime
