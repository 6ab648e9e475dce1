// The first page of `top`, with the nodes, the functions and the flows of a session.
//
// Thread: any. The caller has already surveyed the fibrils.
#pragma once

#include <string>
#include <vector>

#include "runtime/execution/inspect/work.h"
#include "runtime/execution/top/page.h"

namespace m31::runtime {
class Node;
}

namespace m31::runtime::top {

std::string headline_of(SessionState& session);
Page overview_of(SessionState& session, const std::vector<WorkRow>& work);
// Returns the same as HTML, with a timeline.
std::string overview_html(SessionState& session, const std::vector<WorkRow>& work);
// Returns only the machines, and the shells that use them, for a viewer that has no session.
Page machines_page(Node& node);

}  // namespace m31::runtime::top
