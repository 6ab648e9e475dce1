// The SaveTarget of `http.save`. S3 cannot replace several objects at once, so marks in the folder tell readers which
// parts count (bucket_folder.h).
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "runtime/drivers/objects/bucket_access.h"
#include "runtime/drivers/parse_client.h"
#include "runtime/drivers/saving/save_attempt.h"
#include "runtime/drivers/saving/save_target.h"

namespace m31::runtime {

enum class SavedObjects : std::uint8_t { files, new_parts, replacing_parts };

std::shared_ptr<SaveTarget> make_object_target(const std::string& address, SavedObjects kind, BucketAccess access,
                                               ParseClient& parsers, SaveAttempt attempt);

}  // namespace m31::runtime
