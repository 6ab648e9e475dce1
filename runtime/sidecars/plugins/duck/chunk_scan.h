// Passes the chunks of a query to a function while DuckDB still holds them. A streamed result would first copy each
// chunk with all of its strings, which takes a fifth of the decoder's time.
#pragma once

#include <functional>
#include <string>

namespace m31::duck {

// `expressions` is a list in SQL, and `source` is the rest of the query. The chunks come in their order.
// REQUIRES: DuckDB runs queries on one thread. Throws Error, also one that `take` has thrown.
void scan_chunks(void* connection, const std::string& expressions, const std::string& source,
                 const std::function<void(void* chunk)>& take);

}  // namespace m31::duck
