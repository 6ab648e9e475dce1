#!/usr/bin/python3
"""usage: fresh_root.py SUITE

Makes a minimal root of a Debian release with debootstrap, clones the last
commit into it, and runs `./m31 demo` and `./m31 test` there. The build tools
come from conda-forge. Only the compiler's cache is kept for the next run."""
import os
import pathlib
import re
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
# The jail of `sh` cannot be created in a chroot, so the root is replaced.
# The mounts and all processes end with the namespaces.
ENTER = """set -e
mount --bind "$1" "$1"
cd "$1"
mount --bind "$2" var/cache/ccache
mount -t proc proc proc
mount --rbind /dev dev
mount --rbind /sys sys
pivot_root . mnt
umount -l /mnt
cd /src
./m31 demo
./m31 test
"""
# The compiler would link any library that is in its own folder.
TOOLS = {"/opt/gcc": ["gxx_impl_linux-64=16"],
         "/opt/tools": ["cmake=4.4", "nodejs=26"]}
COMPILER = ("/opt/gcc/bin/x86_64-conda-linux-gnu-g++ --sysroot=/ "
            "-B/usr/lib/x86_64-linux-gnu "
            "-idirafter /usr/include/x86_64-linux-gnu")
ENVIRONMENT = {"PATH": "/usr/sbin:/usr/bin:/opt/tools/bin", "CXX": COMPILER,
               "HOME": "/var/lib/tester",
               "LANG": "C.UTF-8", "CCACHE_DIR": "/var/cache/ccache",
               "NODE_EXTRA_CA_CERTS": "/etc/machine-certificates.pem"}


def run(*command):
    subprocess.run(command, check=True, stdin=subprocess.DEVNULL,
                   stdout=subprocess.DEVNULL)


def make_root(suite, root):
    if root.exists():
        shutil.rmtree(root)
    print(f"m31: making a fresh root of Debian {suite} in {root}", flush=True)
    run("debootstrap", "--variant=minbase", suite, root)
    shutil.copy("/etc/hosts", root / "etc")
    # apt has to reach its servers in the way that this machine's apt does.
    settings = subprocess.check_output(["apt-config", "dump"], text=True)
    (root / "etc/apt/apt.conf.d/50machine").write_text("".join(
        re.findall(r"^Acquire::\S*(?:Proxy|Check-).*\n", settings, re.M)))
    # npm downloads DuckDB, perhaps through a proxy that this machine trusts.
    shutil.copy("/etc/ssl/certs/ca-certificates.crt",
                f"{root}{ENVIRONMENT['NODE_EXTRA_CA_CERTS']}")
    (root / "etc/dpkg/dpkg.cfg.d/scratch").write_text("force-unsafe-io\n")
    for name in ("HOME", "CCACHE_DIR"):
        pathlib.Path(f"{root}{ENVIRONMENT[name]}").mkdir()
    for folder, packages in TOOLS.items():
        run("micromamba", "create", "--yes", "--prefix", f"{root}{folder}",
            "--relocate-prefix", folder, "--override-channels", "--channel",
            "conda-forge", *packages)
    run("git", "clone", "--quiet", "--no-hardlinks", ROOT, root / "src")


def main():
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    if os.geteuid() != 0:
        sys.exit("m31: debootstrap needs root privileges; use sudo")
    suite = sys.argv[1]
    root = ROOT / "build/roots" / suite
    cache = ROOT / "build/roots" / f"{suite}-ccache"
    cache.mkdir(parents=True, exist_ok=True)
    make_root(suite, root)
    options = {name: value for name, value in os.environ.items()
               if name in ("M31_JOBS", "M31_PATIENCE", "M31_SEED")}
    return subprocess.run(
        ["unshare", "--mount", "--pid", "--kill-child", "sh", "-c", ENTER,
         "sh", root, cache], env=ENVIRONMENT | options).returncode


if __name__ == "__main__":
    sys.exit(main())
