// The functions of `fs` whose types depend on a space, so that the checker makes their calls itself (spaces.cc).
#pragma once

#include <string_view>

namespace m31::types {

struct StoreWord {
  std::string_view name, signature, doc;
};

inline constexpr StoreWord store_words[] = {
    {"addSpace", "fs.addSpace({key, value, name, opts})",
     "Makes a space for records, unless it is there.\n"
     "as in fs.addSpace({key: {id: Int}, value: {task: String, due: Int}, opts: {versioning: True}})"},
    {"put", "fs.put(record, version: Int) -> record",
     "Stores a record, over what was there. With `version`, raises Conflict unless it has that one.\n"
     "as in fs.put({task: \"milk\", due: 3}, version: 0)"},
    {"invoke", "fs.invoke(record, version: Int) -> record",
     "Changes some attributes of a record, atomically.\n"
     "as in fs.invoke({task: \"milk\", due: Int.incr(7)})"},
    {"get", "fs.get({key}) -> record?",
     "The record with this key, or None.\n"
     "as in fs.get({task: \"milk\"})?.due"},
    {"version", "fs.version({key}) -> Int",
     "A number that grows when a record is written; 0 if it is not there.\n"
     "as in seen = fs.version({task: \"milk\"})"},
    {"delete", "fs.delete({key}, version: Int) -> Bool",
     "Deletes a record, and says whether it was there.\n"
     "as in for r in fs.search({done: True}): fs.delete(r)"},
    {"search", "fs.search(conditions) -> List[record]",
     "The records with these values, or ranges of values, in the order of their keys.\n"
     "as in fs.search({due: 1..=7, done: False})"},
    {"count", "fs.count(conditions or name of a space) -> Int",
     "How many records a search would find, or a space has.\n"
     "as in fs.count({done: False})"},
    {"space", "fs.space(name) -> Stream[record]",
     "All records of a space as a flow; a `filter` after it uses the index.\n"
     "as in fs.space(\"task\") | filter(r => r.due > 7) | take(10)"},
    {"explain", "fs.explain(conditions) -> String",
     "How a search is done: the records that it reads, and how many match.\n"
     "as in fs.explain({due: 1..=7})"},
};

}  // namespace m31::types
