// Any -> T: what data, json and searches give is dynamic all the way down, and `x: List[Point] = ..` wants it typed.
#pragma once

#include <string>

#include "kernel/data/datum.h"
#include "kernel/vm/value.h"

namespace m31::vm {

// A strict cast chooses among patterns and overloads. A lenient one also takes any cell as its text, and a String cell as
// the number, date, time or Bool that it spells; in a choice, that would take a value away from the type that fits it. A reader
// such as json({day: time.Date}) does the same for dates in every string. Both read a Duration from a string.
enum class Casting : std::uint8_t { strict, lenient, reading };

// `value` of type `from` as a value of type `to`: members of unions and Any by what they hold, an Int as a Float, items, entries and
// fields (by name) one by one; a Map whose keys are texts, which is what a JSON object is, becomes a record of its entries (those that the record
// does not name are left out). False when it does not fit: `misfit`, if given, then says where, what was expected and what was found.
bool convert(const types::Type* from, const data::Datum& value, const types::Type* to, data::Datum& result, std::string* misfit = nullptr,
             Casting casting = Casting::strict);

class Heap;

// What a boxed value holds as a value of type `to`, made anew; functions, ends of channels and the like in it are the same ones.
// REQUIRES: it is no None.
bool convert_boxed(Heap& heap, Slot boxed, const types::Type* to, Slot* result, std::string* misfit);

}  // namespace m31::vm
