// The operations of `fs` on labels. Labels and conditions are records or maps in an Any.
//
//   fs.label, fs.unlabel, fs.labels   space and key, then the labels, the name of one, or nothing
//   the same with `Any` appended      a record in place of the space and the key
//   the same with `File` appended     a path in place of the space and the key
//   fs.labeled                        conditions, in which a range is a Range, or a tuple (from, to, includes its end)
#pragma once

#include <vector>

#include "runtime/drivers/driver.h"

namespace m31::runtime {

std::expected<std::vector<store::Label>, Failure> labels_of(const data::Datum& boxed);
std::expected<std::vector<store::Condition>, Failure> label_conditions_of(const data::Datum& boxed);
Reply label_operation(store::Store& store, const std::vector<store::Space>& spaces, const Call& call);

}  // namespace m31::runtime
