#!/usr/bin/python3
"""usage: emulated.py COMMAND..

Runs a command so that it can start arm64 programs like any others: Linux
passes them to qemu-user, and they find the libraries of the cross build.
Both settings exist only in namespaces of the command's own, which needs
Linux 6.7. Nothing changes for the rest of the machine."""
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
LIBRARIES = ROOT / "build/arm64-libraries/usr/lib/aarch64-linux-gnu"
# This matches a 64-bit ELF file for arm64, at a fixed address or not.
MAGIC = b"\x7fELF\2\1" + bytes(10) + b"\2\0\xb7\0"
MASK = b"\xff" * 6 + bytes(10) + b"\xfe\xff\xff\xff"


def escaped(data):
    return "".join(f"\\x{byte:02x}" for byte in data)


def run_in_namespaces(scratch, command):
    handlers, layer = scratch / "handlers", scratch / "layer"
    handlers.mkdir()
    if subprocess.run(["mount", "-t", "binfmt_misc", "none",
                       handlers]).returncode != 0:
        sys.exit("emulated.py: a private binfmt_misc needs Linux 6.7")
    (handlers / "register").write_text(
        f":arm64:M::{escaped(MAGIC)}:{escaped(MASK)}:"
        f"{shutil.which('qemu-aarch64')}:P")
    layer.mkdir()
    (layer / LIBRARIES.name).symlink_to(LIBRARIES)
    loader = "ld-linux-aarch64.so.1"
    (layer / loader).symlink_to(LIBRARIES / loader)
    subprocess.run(["mount", "-t", "overlay", "none", "-o",
                    f"lowerdir={layer}:/usr/lib", "/usr/lib"], check=True)
    os.execvp(command[0], command)


def main():
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    if sys.argv[1] == "--inside":
        run_in_namespaces(pathlib.Path(sys.argv[2]), sys.argv[3:])
    with tempfile.TemporaryDirectory(prefix="m31-emulated-") as scratch:
        return subprocess.run(
            ["unshare", "--map-root-user", "--mount", sys.executable,
             __file__, "--inside", scratch, *sys.argv[1:]]).returncode


if __name__ == "__main__":
    sys.exit(main())
