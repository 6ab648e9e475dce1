// The functions of `fs` whose types depend on a space, so that the checker makes their calls itself (spaces.cc).
#pragma once

#include <string_view>

namespace m31::types {

struct StoreWord {
  std::string_view name, signature, doc;
};

inline constexpr StoreWord store_words[] = {
    {"addSpace", "fs.addSpace({key, value, name, opts, defaults})",
     "Creates a space for records, unless it already exists.\n"
     "as in fs.addSpace({key: {id: Int}, value: {task: String, due: Int}, opts: {versioning: True}})"},
    {"alterSpace", "fs.alterSpace(name, {add, rename, drop, opts, defaults})",
     "Changes the attributes or options of a space without rewriting its records. Doing it again changes nothing.\n"
     "as in fs.alterSpace(\"task\", {add: {owner: String}, rename: {due: \"day\"}, opts: {versioning: True}})"},
    {"put", "fs.put(record, version: Int) -> record",
     "Stores a record, replacing any with the same key. With `version`, raises Conflict unless the stored version "
     "matches.\n"
     "as in fs.put({task: \"milk\", due: 3}, version: 0)"},
    {"invoke", "fs.invoke(record, version: Int) -> record",
     "Atomically updates some attributes of a record.\n"
     "as in fs.invoke({task: \"milk\", due: Int.incr(7)})"},
    {"get", "fs.get({key}) -> record?",
     "Returns the record with this key, or None. With the optional named argument `consistency: \"local\"`, a replica "
     "of a shared store may answer with stale data; the default is \"linearizable\".\n"
     "as in fs.get({task: \"milk\"})?.due"},
    {"version", "fs.version({key}) -> Int",
     "Returns a number that increases whenever the record is written, or 0 if the record does not exist. "
     "It accepts `consistency:`, as `fs.get` does.\n"
     "as in seen = fs.version({task: \"milk\"})"},
    {"delete", "fs.delete({key}, version: Int) -> Bool",
     "Deletes a record, and returns whether it existed.\n"
     "as in for r in fs.search({done: True}): fs.delete(r)"},
    {"search", "fs.search(conditions) -> List[record]",
     "Returns the records that match these values or ranges of values, in key order. "
     "It accepts `consistency:`, as `fs.get` does.\n"
     "as in fs.search({due: 1..=7, done: False})"},
    {"count", "fs.count(conditions or name of a space) -> Int",
     "Returns the number of records that match the conditions, or that are in the named space. "
     "It accepts `consistency:`, as `fs.get` does.\n"
     "as in fs.count({done: False})"},
    {"space", "fs.space(name) -> Stream[record]",
     "Returns all records of a space as a stream. A `filter` that follows it uses the index. "
     "It accepts `consistency:`, as `fs.get` does.\n"
     "as in fs.space(\"task\") | filter(r => r.due > 7) | take(10)"},
    {"explain", "fs.explain(conditions) -> String",
     "Returns the plan of a search: which records it reads, and how many of them match. "
     "It accepts `consistency:`, as `fs.get` does.\n"
     "as in fs.explain({due: 1..=7})"},
    {"history", "fs.history({key}) -> Stream[{version: Int, at: time.Time, record: record?}]",
     "Returns the versions of a record, the newest first. `record` is None where it was deleted. The space must have "
     "`versioning`. With `provenance: True`, each row also has the `node`, the `function` and the `fingerprint` of the "
     "code that wrote the version. It accepts `consistency:`, as `fs.get` does.\n"
     "as in fs.history({task: \"milk\"}) | map(h => (h.at, h.record?.due))"},
    {"watch", "fs.watch(conditions or name of a space, since: Int) -> Receiver[{before, after, version, stamp}]",
     "Returns a channel with each later change in which the record matches before or after. With `since`, it begins "
     "after that stamp.\n"
     "as in changes = fs.watch({done: True})"},
    {"label", "fs.label(path or {key}, labels)",
     "Sets labels on a stored file or a record, and keeps its other labels.\n"
     "as in fs.label(\"/corpus/a.txt\", {topic: \"physics\", year: 1915})"},
    {"labels", "fs.labels(path or {key}) -> Map[String, Any]",
     "Returns the labels of a stored file or a record.\n"
     "as in fs.labels(\"/corpus/a.txt\")[\"topic\"]"},
    {"unlabel", "fs.unlabel(path or {key}, name) -> Bool",
     "Removes a label, and returns whether it existed.\n"
     "as in fs.unlabel({task: \"milk\"}, \"urgent\")"},
};

}  // namespace m31::types
