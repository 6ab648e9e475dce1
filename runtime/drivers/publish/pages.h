// What a browser is shown. All text in a page is escaped, and its policy allows no script but our own. It is pure.
#pragma once

#include <span>

#include "runtime/drivers/publish/route.h"
#include "runtime/sidecars/serve/frames.h"

namespace m31::runtime::publish {

// `content` is HTML. `next` is the query of the next page, or empty.
Response value_page(const Request& request, std::string_view content, std::string_view next);
// `text` is the HTML of /top, which reloads itself, or the text of /metrics.
Response report_response(const Request& request, std::string_view text);
Response index_page(const Request& request, std::span<const Route> routes);
// The page opens its own URL as a stream of events, and lists them.
Response events_page(const Request& request);
// A browser would show an error as JSON, and nothing at all for a call without a result.
Response with_page_for_browser(const Request& request, Response response);

}  // namespace m31::runtime::publish
