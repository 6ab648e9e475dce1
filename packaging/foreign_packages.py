#!/usr/bin/python3
"""usage: foreign_packages.py ARCHITECTURE FOLDER PACKAGE..

Unpacks Debian's packages for another architecture into FOLDER, together with
the packages that they depend on. apt works with lists of its own, so this
needs no root privileges and changes nothing on the machine."""
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile


def download(architecture: str, state: pathlib.Path,
             packages: list[str]) -> list[pathlib.Path]:
    for each in ("lists/partial", "archives/partial"):
        (state / each).mkdir(parents=True)
    (state / "status").touch()
    # apt reads this file before the machine's settings, whose hooks would
    # update the machine's own caches.
    settings = subprocess.check_output(["apt-config", "dump", "Acquire"])
    (state / "apt.conf").write_bytes(settings + f"""
        Dir::Etc::parts "/dev/null";
        Dir::State "{state}";
        Dir::State::status "{state}/status";
        Dir::Cache "{state}";
        APT::Architecture "{architecture}";
        APT::Architectures {{ "{architecture}"; }};
        APT::Sandbox::User "root";
    """.encode())

    def apt(*words: str) -> "subprocess.CompletedProcess[str]":
        return subprocess.run(
            ["apt-get", "-qq", *words], text=True, stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            env={**os.environ, "APT_CONFIG": str(state / "apt.conf")})

    # A source without this architecture fails, and the others still serve.
    updated = apt("update")
    done = apt("install", "--download-only", "--no-install-recommends",
               *packages)
    if done.returncode != 0:
        sys.exit(f"{updated.stdout}{done.stdout}"
                 f"apt-get could not download the {architecture} packages")
    return sorted(state.glob("archives/*.deb"))


def extract(package: pathlib.Path, root: pathlib.Path) -> None:
    names = subprocess.check_output(
        ["tar", "-xv", "--keep-directory-symlink", "--no-same-owner",
         "--quoting-style=literal", "-C", root],
        input=subprocess.check_output(["dpkg-deb", "--fsys-tarfile", package]))
    # An absolute link would lead the linker, or the files of the next
    # package, to this machine's own folders.
    for name in names.splitlines():
        path = root / os.fsdecode(name)
        if path.is_symlink() and (target := os.readlink(path))[0] == "/":
            path.unlink()
            path.symlink_to(
                os.path.relpath(f"{root}{target}", path.parent.resolve()))


def unpack(architecture: str, folder: pathlib.Path,
           packages: list[str]) -> None:
    record, wanted = folder / "packages", " ".join(packages)
    if record.exists() and record.read_text() == wanted:
        return
    print(f"m31: unpacking {architecture} packages into {folder}", flush=True)
    shutil.rmtree(folder, ignore_errors=True)
    # Debian's packages expect these to be links, but do not contain them.
    for name in ("bin", "lib", "sbin"):
        (folder / "usr" / name).mkdir(parents=True)
        (folder / name).symlink_to(f"usr/{name}")
    with tempfile.TemporaryDirectory() as state:
        paragraphs = []
        for package in download(architecture, pathlib.Path(state), packages):
            extract(package, folder)
            paragraphs.append(
                subprocess.check_output(["dpkg-deb", "--field", package])
                + b"Status: install ok installed\n")
    # Scanners of images look up known faults by this list.
    (folder / "var/lib/dpkg").mkdir(parents=True, exist_ok=True)
    (folder / "var/lib/dpkg/status").write_bytes(b"\n".join(paragraphs))
    record.write_text(wanted)


if __name__ == "__main__":
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    unpack(sys.argv[1], pathlib.Path(sys.argv[2]).resolve(), sys.argv[3:])
