# The toolchain of the preset aarch64: conda-forge's cross compiler and Debian's arm64 libraries, which `./m31 build aarch64` fetches.
set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
get_filename_component(fetched ${CMAKE_CURRENT_LIST_DIR}/../build ABSOLUTE)
set(CMAKE_SYSROOT ${fetched}/arm64-libraries)
set(CMAKE_CXX_COMPILER ${fetched}/cross-compiler/bin/aarch64-conda-linux-gnu-g++)

# This compiler does not know the folders in which Debian keeps the files of one architecture.
set(CMAKE_LIBRARY_ARCHITECTURE aarch64-linux-gnu)
set(libraries ${CMAKE_SYSROOT}/usr/lib/aarch64-linux-gnu)
set(CMAKE_CXX_FLAGS_INIT "-idirafter ${CMAKE_SYSROOT}/usr/include/aarch64-linux-gnu -B${libraries} -Wl,-rpath-link,${libraries}")
set(M31_GO_ENVIRONMENT GOARCH=arm64 CC=${fetched}/cross-compiler/bin/aarch64-conda-linux-gnu-gcc)

set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
set(CMAKE_FIND_ROOT_PATH_MODE_LIBRARY ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_INCLUDE ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_PACKAGE ONLY)
set(ENV{PKG_CONFIG_SYSROOT_DIR} ${CMAKE_SYSROOT})
set(ENV{PKG_CONFIG_LIBDIR} ${CMAKE_SYSROOT}/usr/lib/aarch64-linux-gnu/pkgconfig:${CMAKE_SYSROOT}/usr/share/pkgconfig)
