// The operations of `fs` on the definitions of spaces. Columns are a List[(String, Bytes)] of names and encoded types.
// Options and defaults are records in an Any, as the program has written them.
//
//   fs.addSpace      {name, columns, ..}, of which the first column is the key; perhaps options and defaults
//   fs.alterSpace    name, added columns, List[(former name, name)], names to drop, options, defaults
//   fs.setDefaults   options
//   fs.defaults
//   fs.schema        name
#pragma once

#include "runtime/drivers/driver.h"

namespace m31::runtime {

bool is_schema_operation(std::string_view operation);
Reply schema_operation(store::Store& store, const Call& call);

}  // namespace m31::runtime
