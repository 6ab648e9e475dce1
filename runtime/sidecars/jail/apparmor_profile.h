// The AppArmor profile that lets m31-jail use user namespaces on systems that restrict them, such as Ubuntu 24.04.
#pragma once

#include <string>
#include <string_view>

namespace m31::runtime {

// AppArmor recognises a program by its absolute path, so each copy needs a profile of its own.
std::string apparmor_profile(std::string_view program_path);

}  // namespace m31::runtime
