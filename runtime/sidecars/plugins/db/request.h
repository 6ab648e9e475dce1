// What m31-db is asked to do. Its standard input begins with a frame that has a Request, so that no password appears in
// an argument or a variable. What follows depends on the job:
//
//   job                    input                                  output
//   query, table, columns  the used columns (query_pipes.h)       frames of batches (kernel/data/column_batch.h)
//   run, check             none                                   none
//   save                   frames of SavedPart, and an empty one  none
//
// If it fails, its standard error has the message, and its status is `first_error_status` plus an ErrorKind.
#pragma once

#include <string>
#include <tuple>
#include <vector>

#include "runtime/base/addresses/database_address.h"

namespace m31::db {

inline constexpr int first_error_status = 64;

struct Request {
  runtime::DatabaseAddress address;
  bool is_in_sandbox = false;
  bool has_credentials =
      true;  // Otherwise code in a sandbox chose the address, which must not get the user's passwords.
  std::string job;
  // `query` and `run` have the parts of a Code. `table` has a schema and a name. `check` and `save` have those, the
  // mode, and the columns of the key.
  std::vector<std::string> arguments;
  auto fields() { return std::tie(address, is_in_sandbox, has_credentials, job, arguments); }
};

}  // namespace m31::db
