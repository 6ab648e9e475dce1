// The identity of a declared type. It is the fingerprint of the declaration, which is also what stored values carry.
// That text means another type once a type that it names has been edited, so it then gets another identity.
//
// Types are never freed, and belong to the process. The first meaning that a process sees keeps the plain fingerprint,
// and an agent is told the identities that its shell has chosen.
#pragma once

#include "kernel/checker/library.h"

namespace m31::types {

// Gives each type of the session and of the user's modules the identity for what the names in it mean now.
void identify_types(Library& library, Module& session);

// Does nothing for a type alias, which has no identity.
void set_identity(TypeDef& def, syntax::Fingerprint identity);

}  // namespace m31::types
