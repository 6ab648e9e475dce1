"""A real kubelet, containerd and runc in an emulated machine.

They must never run outside it, because they change the settings of their whole
machine. QEMU maps the address 10.0.2.2 there to this test's own loopback.
"""
import json
import pathlib
import re
import shutil
import subprocess

from control_plane import PROGRAMS, poll, shell

BUILD = pathlib.Path(shell.SOURCE_DIR, "build")
PACKAGES = BUILD / "kubernetes-node"
HOST = "10.0.2.2"
INIT = """#!/bin/busybox sh
export PATH=/usr/bin:/usr/sbin:/busybox
/bin/busybox --install -s /busybox
mount -t proc proc /proc; mount -t sysfs sys /sys; mount -t devtmpfs dev /dev
mount -t tmpfs run /run; mount -t cgroup2 cgroup /sys/fs/cgroup
mount --make-rshared /; ln -s nvme0n1 /dev/root; ln -s /run /var/run
depmod
for each in virtio_pci virtio_net overlay veth bridge; do modprobe $each; done
ip link set lo up; ip link set eth0 up; ip address add 10.0.2.15/24 dev eth0
containerd -c /etc/containerd.toml -l warn &
until [ -S /run/containerd/containerd.sock ]; do sleep 1; done
until ctr --connect-timeout 5m -n k8s.io images import /image.tar; do
  sleep 1
done
ctr -n k8s.io images import /pause.tar
kubelet --config /etc/kubelet.json --kubeconfig /etc/kube.conf \
  --hostname-override localhost --node-ip 10.0.2.15 --housekeeping-interval 60s
"""
FILES = {
    "etc/hosts": "127.0.0.1 localhost\n", "etc/resolv.conf": "",
    "etc/passwd": "root:x:0:0::/:/bin/sh\n", "init": INIT,
    "etc/cni/net.d/pods.conf": json.dumps({
        "cniVersion": "0.4.0", "name": "pods", "type": "bridge",
        "isGateway": True,
        "ipam": {"type": "host-local", "subnet": "10.88.0.0/24"}}),
    "etc/containerd.toml": """version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:test"
disable_apparmor = true
cni.bin_dir = "/usr/lib/cni"
""",
    "etc/kubelet.json": json.dumps({
        "apiVersion": "kubelet.config.k8s.io/v1beta1",
        "kind": "KubeletConfiguration",
        "authentication": {"anonymous": {"enabled": True},
                           "webhook": {"enabled": False}},
        "authorization": {"mode": "AlwaysAllow"},
        "makeIPTablesUtilChains": False,
        "localStorageCapacityIsolation": False})}


def run(*command):
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)


def make_pause_image(folder, archive):
    """Each pod needs a container that holds its namespaces."""
    image = ("--image", f"{folder}/pause:localhost/pause:test")
    run("umoci", "init", "--layout", folder / "pause")
    run("umoci", "new", *image)
    run("umoci", "config", *image, "--config.user=65535",
        *(f"--config.cmd={word}" for word in ("/busybox", "sleep", "3650d")))
    run("tar", "-cf", folder / "layer.tar", "-C", PACKAGES / "bin", "busybox")
    run("umoci", "raw", "add-layer", *image, folder / "layer.tar")
    run("tar", "-cf", archive, "-C", folder / "pause", ".")


def make_disk(plane, image):
    root = plane.folder / "root"
    shutil.copytree(PACKAGES, root, symlinks=True)
    for folder in ("busybox", "dev", "proc", "sys", "run", "tmp", "var/log",
                   "etc/cni/net.d"):
        (root / folder).mkdir(parents=True, exist_ok=True)
    configuration = plane.configuration("admin", host=HOST)
    for name, text in (FILES | {"etc/kube.conf": configuration}).items():
        (root / name).write_text(text)
    (root / "init").chmod(0o755)
    shutil.copy(PROGRAMS / "kubelet", root / "usr/bin")
    shutil.copy(image, root / "image.tar")
    make_pause_image(plane.folder, root / "pause.tar")
    run("mke2fs", "-q", "-t", "ext4", "-d", root, plane.folder / "disk", "6G")
    shutil.rmtree(root)


class RealNode:
    def __init__(self, plane):
        archive, = BUILD.glob("m31-*.oci.tar")
        self.image = "localhost/m31:" + re.fullmatch(r"m31-(.*)\.oci\.tar",
                                                     archive.name)[1]
        self.plane, self.console = plane, plane.folder / "console.log"
        make_disk(plane, archive)
        kernel, = PACKAGES.glob("boot/vmlinuz-*")
        self.process = subprocess.Popen([
            "qemu-system-x86_64", "-accel", "tcg", "-cpu", "max", "-m", "3G",
            "-smp", "2", "-nodefaults", "-display", "none", "-no-reboot",
            "-serial", f"file:{self.console}", "-kernel", kernel, "-append",
            "root=/dev/nvme0n1 rootwait rw init=/init console=ttyS0 quiet"
            " panic=-1 mitigations=off", "-drive",
            f"file={plane.folder}/disk,format=raw,if=none,id=d,cache=unsafe",
            "-device", "nvme,drive=d,serial=1", "-netdev",
            "user,id=net,ipv6=off,hostfwd=tcp:127.0.0.1:10250-:10250",
            "-device", "virtio-net-pci,netdev=net,romfile="])

    def log(self):
        return self.console.read_text(errors="replace")[-4000:]

    def await_readiness(self):
        def is_ready():
            assert self.process.poll() is None, self.log()
            return any((each["type"], each["status"]) == ("Ready", "True")
                       for node in self.plane.items("/api/v1/nodes") or []
                       for each in node["status"].get("conditions", []))
        poll(is_ready, self.log, patience_s=900)

    def end(self):
        self.process.kill()
        self.process.wait()
