#!/usr/bin/python3
"""A virtual arm64 machine with Debian's kernel, in which the cross build is
installed as `./m31 install` would install it. Unlike qemu-user, it has real
seccomp filters and namespaces. It can reach no network.

Run as a program, this file takes the place of ssh:  PORT SSH-ARGUMENT.."""
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import threading

BUILD = pathlib.Path(__file__).resolve().parents[2] / "build"
LIBRARIES = "usr/lib/aarch64-linux-gnu"
PROGRAMS = {"bin": ["m31sh", "m31d"],
            "libexec/m31": ["m31-jail", "m31-parse", "m31-serve", "m31-store",
                            "m31_json.so", "m31_http.so"]}
MODULES = ["virtio_ring", "virtio", "virtio_mmio", "failover", "net_failover",
           "virtio_net"]
# Each connection sends one line with a command, and then that command's input.
INIT = f"""#!/bin/busybox sh
set -e
/bin/busybox --install -s /bin
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t devtmpfs dev /dev
for each in {" ".join(MODULES)}; do insmod /$each.ko; done
ip link set lo up
ip address add 10.0.2.15/24 dev eth0
ip link set eth0 up
export HOME=/far PATH=/bin
cd
(until netstat -ltn | grep -q :22; do sleep 0.1; done; echo listening) &
exec nc -ll -p 22 -e sh -c 'read -r command; eval "$command" 2>/dev/console'
"""


def copy_with_libraries(program, folder, root):
    folder.mkdir(parents=True, exist_ok=True)
    shutil.copy(program, folder)
    listing = subprocess.check_output(["readelf", "-d", program], text=True)
    for name in re.findall(r"\(NEEDED\).*\[(.*)\]", listing):
        if not (root / LIBRARIES / name).exists():
            copy_with_libraries(BUILD / "arm64-libraries" / LIBRARIES / name,
                                root / LIBRARIES, root)


def make_initramfs(folder):
    root = folder / "root"
    for name in ("bin", "dev", "proc", "sys", "tmp"):
        (root / name).mkdir(parents=True)
    for place, names in PROGRAMS.items():
        for name in names:
            copy_with_libraries(BUILD / "aarch64" / name,
                                root / "far/.local" / place, root)
    (root / "lib").symlink_to(LIBRARIES)
    shutil.copy(BUILD / "arm64-machine/bin/busybox", root / "bin")
    modules = BUILD / "arm64-machine/lib/modules"
    for name in MODULES:
        shutil.copy(next(modules.rglob(f"{name}.ko")), root)
    (root / "init").write_text(INIT)
    (root / "init").chmod(0o755)
    subprocess.run("find . | cpio --quiet -o -H newc -R 0:0 >../initramfs",
                   shell=True, cwd=root, check=True)
    return folder / "initramfs"


class Machine:
    def __init__(self, folder):
        with socket.create_server(("127.0.0.1", 0)) as free:
            self.port = free.getsockname()[1]
        self.ssh = f"{sys.executable} -S {__file__} {self.port}"
        self.console = folder / "console"
        self.console.touch()
        self.process = subprocess.Popen([
            "qemu-system-aarch64", "-M", "virt", "-cpu", "cortex-a72",
            "-smp", "2", "-m", "2G", "-nodefaults", "-display", "none",
            "-no-reboot", "-serial", f"file:{self.console}",
            "-kernel", next(BUILD.glob("arm64-machine/boot/vmlinuz-*")),
            "-initrd", make_initramfs(folder), "-append", "quiet panic=-1",
            "-device", "virtio-net-device,netdev=net", "-netdev",
            f"user,id=net,restrict=on,hostfwd=tcp:127.0.0.1:{self.port}-:22",
        ], stdin=subprocess.DEVNULL)

    def __str__(self):
        return self.console.read_text(errors="replace")

    def is_ready(self):
        assert self.process.poll() is None, f"the machine has stopped: {self}"
        return "listening" in str(self)

    def stop(self):
        self.process.kill()
        self.process.wait()


def run_command(port, command):
    connection = socket.create_connection(("127.0.0.1", port))
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    connection.sendall(command.encode() + b"\n")

    def send_input():
        while data := os.read(0, 1 << 16):
            connection.sendall(data)
        connection.shutdown(socket.SHUT_WR)

    threading.Thread(target=send_input, daemon=True).start()
    while data := connection.recv(1 << 16):
        sys.stdout.buffer.write(data)
        sys.stdout.buffer.flush()


if __name__ == "__main__":
    run_command(int(sys.argv[1]), sys.argv[-1])
