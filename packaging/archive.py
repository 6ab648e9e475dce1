#!/usr/bin/python3
"""Makes the portable archive, and prints its path.

usage: packaging/archive.py BUILD_DIR OUTPUT_DIR

The archive is an installation with copies of the shared libraries that it
needs, except for the C library and libcurl. The copies are renamed, because
the libcurl of a newer system would otherwise be given our older OpenSSL.
runtime/drivers/bundled_libraries.h knows the same names.
"""
import os
import pathlib
import platform
import re
import shutil
import subprocess
import sys
import tempfile

import library_licences

HELPERS = pathlib.Path("libexec/m31")
HTTP_PLUGIN = "m31_http.so"
# The runtime opens this one itself, so no program lists it.
OPENED_LIBRARY = "libzmq.so.5"
C_LIBRARY = re.compile(r"(ld-linux.*|lib(c|m|dl|rt|pthread|resolv))\.so")
# Only other libraries need these, and a newer compiler may have put its own
# copies first.
COMPILER_PACKAGES = {"libstdc++.so.6": "libstdc++6",
                     "libgcc_s.so.1": "libgcc-s1"}
OLDEST_GLIBC = (2, 36)
# These name the prefix. `m31-kernel --install` writes the first one later.
FILES_WITH_PREFIX = ["share/apparmor", "share/jupyter", "share/systemd"]

Libraries = dict[str, pathlib.Path]


def output(*command: str | pathlib.Path) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE,
                          text=True, env=os.environ | {"LC_ALL": "C"}).stdout


def debians_copy_of(name: str) -> pathlib.Path:
    files = output("dpkg-query", "--listfiles", COMPILER_PACKAGES[name])
    return next(path for path in map(pathlib.Path, files.split())
                if path.name.startswith(name) and path.suffix != ".py"
                and not path.is_symlink())


def needed_by(file: pathlib.Path) -> list[str]:
    """Returns the libraries that a file names itself."""
    return re.findall(r"\(NEEDED\).*\[(.+)\]", output("readelf", "-dW", file))


def loaded_with(file: pathlib.Path) -> Libraries:
    """Returns all libraries that a file brings, except for the C library."""
    listing = output("ldd", file) if needed_by(file) else ""
    if missing := re.findall(r"(\S+) => not found", listing):
        sys.exit(f"archive.py: {file.name} needs {', '.join(missing)}, which "
                 "is not installed; run `./m31 build` first")
    return {name: pathlib.Path(path) for name, path
            in re.findall(r"(\S+) => (.+) \(0x", listing)
            if not C_LIBRARY.match(name)}


def libraries_to_bundle_for(file: pathlib.Path) -> Libraries:
    libraries = loaded_with(file)
    if file.name != HTTP_PLUGIN:
        return libraries
    # The plug-in and libcurl have to use the same zlib, for example.
    of_system = {"libcurl.so.4", *loaded_with(libraries["libcurl.so.4"])}
    return {name: path for name, path in libraries.items()
            if name not in of_system}


def bundled_name(name: str) -> str:
    return name.replace(".so", "-m31.so", 1)


def relink(file: pathlib.Path, libraries: Libraries,
           folder: pathlib.Path) -> None:
    """Makes a file use the copies in `folder` of these libraries."""
    renamed = [word for name in needed_by(file) if name in libraries
               for word in ("--replace-needed", name, bundled_name(name))]
    if renamed:
        output("patchelf", *renamed, file)
        way = os.path.relpath(folder, file.parent)
        output("patchelf", "--set-rpath",
               f"$ORIGIN/{way}".removesuffix("/."), file)


def bundle_libraries(root: pathlib.Path) -> Libraries:
    """Returns the originals of the libraries that were copied."""
    folder = root / HELPERS
    bundled: Libraries = {}
    for file in [*(root / "bin").iterdir(), *folder.iterdir()]:
        libraries = libraries_to_bundle_for(file)
        relink(file, libraries, folder)
        bundled |= libraries
    assert OPENED_LIBRARY in bundled, "m31-kernel brings it along"
    for name in bundled.keys() & COMPILER_PACKAGES.keys():
        bundled[name] = debians_copy_of(name)
    for name, original in bundled.items():
        copy = folder / bundled_name(name)
        shutil.copyfile(original, copy)
        output("patchelf", "--set-soname", copy.name, copy)
        relink(copy, bundled, folder)
    return bundled


def glibc_needed_below(root: pathlib.Path) -> tuple[int, int]:
    files = [*(root / "bin").iterdir(), *(root / HELPERS).iterdir()]
    return max((int(major), int(minor)) for major, minor in re.findall(
        r"Name: GLIBC_(\d+)\.(\d+)", output("readelf", "-VW", *files)))


def make_archive(build: pathlib.Path, folder: pathlib.Path) -> pathlib.Path:
    version = output(build / "m31sh", "-V").split()[1]
    name = f"m31-{version}-linux-{platform.machine()}"
    archive = folder / f"{name}.tar.gz"
    with tempfile.TemporaryDirectory() as stage:
        root = pathlib.Path(stage, name)
        output("cmake", "--install", build, "--strip", "--prefix", root)
        for each in FILES_WITH_PREFIX:
            shutil.rmtree(root / each)
        library_licences.write(bundle_libraries(root),
                               root / "share/doc/m31/libraries")
        if (glibc := glibc_needed_below(root)) > OLDEST_GLIBC:
            print(f"archive.py: this archive needs glibc {glibc[0]}."
                  f"{glibc[1]}; make it on Debian 12 if it has to run there",
                  file=sys.stderr)
        output("tar", "--create", "--gzip", "--sort=name", "--owner=0",
               "--group=0", "--numeric-owner", "--mode=a+rX,go-w",
               "--file", archive.resolve(), "--directory", stage, name)
    return archive


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    print(make_archive(pathlib.Path(sys.argv[1]).resolve(),
                       pathlib.Path(sys.argv[2])))
