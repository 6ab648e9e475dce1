"""Writes the licences of the archive's libraries, and where their sources are.

They are taken from the Debian packages that the libraries were copied from,
so that they stay true whatever those depend on.
"""
import pathlib
import re
import shutil
import subprocess
import sys

INTRODUCTION = """\
The files libexec/m31/lib*-m31.so* are copies of the Debian libraries below.
Only their names, the names of their dependencies and their search paths have
been changed, by packaging/archive.py in the sources of M31. You may replace
each with a compatible library of your own.

PACKAGE.copyright has the notices and terms of each package. The licences that
those files place in /usr/share/common-licenses are in this folder too.

`apt-get source SOURCE` fetches the source code, which Debian's snapshot
archive keeps for every version. The GNU licences require whoever passes this
archive on to offer that source code with it.

"""
COMMON_LICENCES = pathlib.Path("/usr/share/common-licenses")


def query(*arguments: str) -> str:
    return subprocess.run(["dpkg-query", *arguments], text=True, check=False,
                          capture_output=True).stdout


def package_of(library: pathlib.Path) -> str:
    # Debian 12 records some files under /lib, which is a link to /usr/lib.
    real = str(library.resolve())
    owners = query("--search", real, real.removeprefix("/usr"))
    if not owners:
        sys.exit(f"archive.py: {real} is not from a Debian package, so its "
                 "licence is not known; make the archive on Debian")
    return owners.split(": ")[0]


def write(libraries: dict[str, pathlib.Path], folder: pathlib.Path) -> None:
    folder.mkdir(parents=True)
    rows = [("LIBRARY", "PACKAGE", "SOURCE")]
    for name, path in sorted(libraries.items()):
        package, source = query(
            "--show", "--showformat",
            "${Package} ${source:Package}=${source:Version}",
            package_of(path)).split()
        rows.append((name, package, source))
        terms = pathlib.Path("/usr/share/doc", package, "copyright")
        shutil.copyfile(terms, folder / f"{package}.copyright")
        for licence in re.findall(r"common-licenses/([\w.+-]*\w)",
                                  terms.read_text(errors="replace")):
            if (COMMON_LICENCES / licence).is_file():
                shutil.copyfile(COMMON_LICENCES / licence, folder / licence)
    (folder / "README").write_text(INTRODUCTION + "".join(
        f"{name:24}{package:20}{source}\n" for name, package, source in rows))
