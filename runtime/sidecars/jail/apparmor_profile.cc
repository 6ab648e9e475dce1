#include "runtime/sidecars/jail/apparmor_profile.h"

#include <cctype>

namespace m31::runtime {
namespace {

// AppArmor would read some characters as patterns or variables, and apply the profile to other programs too.
std::string escaped_path(std::string_view path) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string text;
  for (const unsigned char byte : path) {
    if (std::isalnum(byte) || std::string_view("/._-").contains(static_cast<char>(byte)))
      text += static_cast<char>(byte);
    else
      text += {'\\', 'x', digits[byte >> 4], digits[byte & 15]};
  }
  return text;
}

}  // namespace

std::string apparmor_profile(std::string_view program_path) {
  return "# This profile lets M31 create the user namespace of its jail. It restricts nothing, and needs AppArmor 4.\n"
         "abi <abi/4.0>,\n"
         "\n"
         "profile m31-jail \"" +
         escaped_path(program_path) +
         "\" flags=(unconfined) {\n"
         "  userns,\n"
         "}\n";
}

}  // namespace m31::runtime
