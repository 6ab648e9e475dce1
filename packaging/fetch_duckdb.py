#!/usr/bin/python3
"""Fetches DuckDB's library and its licence from its makers' npm package.

usage: packaging/fetch_duckdb.py [--check] MACHINE FOLDER

MACHINE is what `uname -m` prints. With --check, the status only says whether
FOLDER already has the library. npm does the download, so its settings for
mirrors and proxies apply.
"""
import hashlib
import pathlib
import shutil
import subprocess
import sys
import tarfile
import tempfile

VERSION = "2.0.1-r.2"
ARCHITECTURES = {"x86_64": "x64", "aarch64": "arm64"}
SHA256 = {
    "x64@2.0.1-r.2":
        "54e7d80e9a4ff43c1b630bba24b9c5a60720797bc1d7ea3d4aa1644ba090cd54",
    "arm64@2.0.1-r.2":
        "b103a8c0baed832573e7dfb82f9fcd69c19230f4616f4153f6b508789cc044e2",
}
FILES = ("libduckdb.so", "LICENSE")
DOWNLOAD_TIMEOUT_S = 300


class NotFetched(Exception):
    """Its text is the reason."""


def download(package: str, folder: pathlib.Path) -> pathlib.Path:
    try:
        done = subprocess.run(
            ["npm", "pack", "--ignore-scripts", "--prefer-offline",
             "--loglevel=error", "--fetch-retries=1",
             "--fetch-retry-mintimeout=1000", package],
            cwd=folder, stdin=subprocess.DEVNULL, capture_output=True,
            text=True, timeout=DOWNLOAD_TIMEOUT_S, check=False)
    except FileNotFoundError:
        raise NotFetched("npm is not installed") from None
    except subprocess.TimeoutExpired:
        raise NotFetched(f"npm did not download {package} within "
                         f"{DOWNLOAD_TIMEOUT_S} seconds") from None
    archives = list(folder.glob("*.tgz"))
    if done.returncode != 0 or not archives:
        reason = done.stderr.partition("\n")[0]
        raise NotFetched(f"npm could not download {package} ({reason})")
    return archives[0]


def is_fetched(release: str, folder: pathlib.Path) -> bool:
    return all((folder / name).is_file() for name in (release, *FILES))


def fetch(release: str, folder: pathlib.Path) -> None:
    if release not in SHA256:
        raise NotFetched(f"no package is pinned for {release}")
    package = f"@duckdb/node-bindings-linux-{release}"
    with tempfile.TemporaryDirectory() as scratch:
        archive = download(package, pathlib.Path(scratch))
        found = hashlib.sha256(archive.read_bytes()).hexdigest()
        if found != SHA256[release]:
            raise NotFetched(f"{package} has the SHA-256 hash {found} instead "
                             f"of {SHA256[release]}; check npm's registry")
        folder.mkdir(parents=True, exist_ok=True)
        for old in [*folder.glob("*@*"), *(folder / name for name in FILES)]:
            old.unlink(missing_ok=True)
        with tarfile.open(archive) as contents:
            for name in FILES:
                member = contents.extractfile("package/" + name)
                assert member is not None
                with open(folder / "partial", "wb") as copy:
                    shutil.copyfileobj(member, copy)
                (folder / "partial").rename(folder / name)
    (folder / release).touch()


def main(arguments: list[str]) -> int:
    only_checks = arguments[:1] == ["--check"]
    if len(words := arguments[only_checks:]) != 2:
        sys.exit(__doc__)
    machine, folder = words
    release = f"{ARCHITECTURES.get(machine, machine)}@{VERSION}"
    if is_fetched(release, pathlib.Path(folder)):
        return 0
    if only_checks:
        return 1
    print(f"m31: fetching DuckDB {VERSION}", flush=True)
    try:
        fetch(release, pathlib.Path(folder))
    except (NotFetched, OSError) as reason:
        sys.exit(f"m31: DuckDB was not fetched: {reason}")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
