#!/usr/bin/python3
"""Makes an OCI image without a daemon or a base image, and prints its path.

usage: packaging/image.py BUILD_DIR OUTPUT_DIR

The first layer has unpacked packages of Debian, and the second has the
portable archive. It needs umoci, but no root privileges.
"""
import os
import pathlib
import shutil
import subprocess
import sys
import tarfile
import tempfile

import archive
import foreign_packages

# The programs are those of the launchers' script, and some for `sh`.
PACKAGES = ["base-files", "dash", "coreutils", "findutils", "grep", "sed",
            "gzip", "ca-certificates", "tzdata", "netbase"]
UNUSED = ["usr/share/info", "usr/share/locale", "usr/share/man", "packages"]
USER, HOME = 1000, "/var/lib/m31"
SETTINGS = ["--config.user", str(USER), "--config.workingdir", HOME,
            "--config.env", f"HOME={HOME}", "--config.env", "LANG=C.UTF-8",
            "--config.env", "PATH=/opt/m31/bin:/usr/bin:/bin",
            "--config.cmd", "m31sh"]


def curl_package() -> str:
    """Debian 13 has renamed it."""
    shown = subprocess.run(["dpkg-query", "-W", "libcurl4t64"],
                           capture_output=True, check=False)
    return "libcurl4t64" if shown.returncode == 0 else "libcurl4"


def prepare_system(root: pathlib.Path) -> None:
    """Does what the packages' own scripts would do."""
    for each in UNUSED:
        path = root / each
        shutil.rmtree(path) if path.is_dir() else path.unlink(missing_ok=True)
    certificates = sorted(root.glob("usr/share/ca-certificates/mozilla/*.crt"))
    (root / "etc/ssl/certs/ca-certificates.crt").write_bytes(
        b"".join(each.read_bytes() for each in certificates))
    (root / "etc/passwd").write_text(
        f"root:x:0:0::/:/bin/sh\nm31:x:{USER}:0::{HOME}:/bin/sh\n")
    (root / "etc/group").write_text("root:x:0:\n")
    (root / "etc/nsswitch.conf").write_text("hosts: files dns\n")
    # Any user can write there, since some clusters choose the number.
    for folder in (HOME[1:], "tmp", "var/tmp"):
        (root / folder).mkdir(parents=True, exist_ok=True)
        (root / folder).chmod(0o1777)


def write_layer(root: pathlib.Path, layer: pathlib.Path) -> None:
    def normalise(entry: tarfile.TarInfo) -> tarfile.TarInfo:
        entry.uid = entry.gid = entry.mtime = 0
        entry.uname = entry.gname = ""
        entry.mode &= ~0o6000
        return entry

    with tarfile.open(layer, "w") as tar:
        for each in sorted(root.iterdir()):
            tar.add(each, each.name, filter=normalise)


def make_image(build: pathlib.Path, folder: pathlib.Path) -> pathlib.Path:
    os.umask(0o022)
    build_id = archive.output(build / "m31d", "-V").split(maxsplit=1)[1]
    tag = "-".join(build_id.replace("+", " ").split())
    architecture = archive.output("dpkg", "--print-architecture").strip()
    packages = folder / "image-packages"
    foreign_packages.unpack(architecture, packages,
                            [*PACKAGES, curl_package()])
    with tempfile.TemporaryDirectory() as name:
        stage = pathlib.Path(name)
        shutil.copytree(packages, stage / "system", symlinks=True)
        prepare_system(stage / "system")
        (stage / "m31/opt/m31").mkdir(parents=True)
        archive.output("tar", "-xf", archive.make_archive(build, stage),
                       "--strip-components=1", "-C", stage / "m31/opt/m31")
        image = ("--image", f"{stage}/oci:localhost/m31:{tag}")
        archive.output("umoci", "init", "--layout", stage / "oci")
        archive.output("umoci", "new", *image)
        archive.output("umoci", "config", *image, *SETTINGS)
        for layer in ("system", "m31"):
            write_layer(stage / layer, stage / "layer.tar")
            archive.output("umoci", "raw", "add-layer", *image,
                           stage / "layer.tar")
        archive.output("umoci", "gc", "--layout", stage / "oci")
        for old in folder.glob("m31-*.oci.tar"):
            old.unlink()
        write_layer(stage / "oci", folder / f"m31-{tag}.oci.tar")
    return folder / f"m31-{tag}.oci.tar"


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    print(make_image(pathlib.Path(sys.argv[1]).resolve(),
                     pathlib.Path(sys.argv[2]).resolve()))
