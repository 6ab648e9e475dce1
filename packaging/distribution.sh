# shellcheck shell=sh
# What M31 needs to be built, and how that differs between distributions. `./m31` reads this file.

# Prints a field of os-release.
release_field() { sed -n "s/^$1=//p" "${M31_OS_RELEASE:-/etc/os-release}" 2>/dev/null | tr -d '"'; }
distribution=$(release_field ID)-$(release_field VERSION_ID)

# `a|b`: either will do. Debian's SciPy needs the headers of its default Boost, which exclude those of another version.
required_libraries="libfmt-dev liblmdb-dev zlib1g-dev libzstd-dev liblzma-dev libbz2-dev libboost-context-dev|libboost-context1.81-dev
libutf8proc-dev libcli11-dev libxxhash-dev libre2-dev libsodium-dev libmd-dev nlohmann-json3-dev rapidjson-dev
libsnappy-dev liblz4-dev libbrotli-dev"
# Without one of these, CMake leaves out a part (cmake/libraries.cmake).
optional_libraries="libzip-dev libgumbo-dev libexpat1-dev libsqlite3-dev libxlsxwriter-dev libcurl4-openssl-dev
libarchive-dev libyaml-dev libtomlplusplus-dev libmd4c-dev libmd4c-html0-dev libpq-dev libmariadb-dev
libmicrohttpd-dev libgnutls28-dev libsimdjson-dev xeus-dev uuid-dev cppzmq-dev libzmq3-dev libssl-dev"
required_packages="libc6-dev binutils ninja-build pkg-config python3 tzdata $required_libraries"
optional_packages="$optional_libraries golang-go gcc librsvg2-bin"
[ "$(uname -m)" != x86_64 ] || optional_packages="$optional_packages libasmjit-dev"
# Since Debian 13, names such as US/Eastern are in a package of their own.
[ "$distribution" = debian-12 ] || optional_packages="$optional_packages tzdata-legacy"

is_tested_distribution() { [ "$distribution" = debian-12 ] || [ "$distribution" = debian-13 ]; }

describe_needs() {
  name=$(release_field PRETTY_NAME)
  say "M31 is tested on Debian 12 and 13, and this is ${name:-another system}."
  say "The build needs the static versions of the required libraries."
  say "These packages are required, under Debian's names: $(printf '%s' "$required_packages" | tr '\n' ' ' | sed 's/|[^ ]*//g')"
  say "Without these, some parts are left out: $(printf '%s' "$optional_packages" | tr '\n' ' ')"
}

is_offered() { LC_ALL=C apt-cache policy "$1" 2>/dev/null | grep -q '^ *Candidate: [0-9]'; }

# require_tool NAME VERSION COMMAND..: fails unless the first number that the command prints is at least VERSION.
require_tool() {
  name=$1
  needed=$2
  shift 2
  found=$("$@" 2>/dev/null | grep -oE '[0-9]+(\.[0-9]+)*' | sed -n 1p)
  printf '%s\n' "$needed" "${found:-0}" | sort -CV ||
    fail "M31 needs $name $needed or later, and \`$1\` is ${found:-missing}. See docs/learning/install.md for how to get it"
}

# Debian 12 and 13 have older ones, so apt cannot install these.
require_build_tools() {
  # CXX may have options after the program.
  # shellcheck disable=SC2086
  require_tool GCC 16 ${CXX:-g++} -dumpfullversion
  require_tool CMake 4.4 cmake --version
}

is_optional() { printf '%s\n' "$optional_packages" | tr ' ' '\n' | grep -qxF -- "$1"; }

only_optional_ones_are_missing() {
  for package in $missing; do is_optional "$package" || return 1; done
}

# Removes from $missing the optional packages that apt does not offer.
leave_out_unavailable() {
  available=
  for package in $missing; do
    if ! is_offered "$package" && is_optional "$package"; then
      say "this system does not offer $package, so the part that needs it is left out"
    else
      available="$available$package "
    fi
  done
  missing=$available
}
