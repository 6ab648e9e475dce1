"""Two network namespaces that are connected by a link with a delay.

Not every kernel has netem, so a process holds back the packets between two
TUN devices instead. The link has the rate of those in shaped_network.py.

    delayed_link.py ROUND_TRIP_SECONDS
"""
import collections
import fcntl
import os
import select
import struct
import subprocess
import sys
import time

import shaped_network

ADDRESSES = {"near": "10.31.1.1", "far": "10.31.1.2"}
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x1, 0x1000
# With jumbo frames, the relay is fast enough for large messages.
MTU = 9000


def obstacle():
    """Returns why this machine cannot make the link, or None if it can."""
    tried = subprocess.run(
        shaped_network.on_shaped_loopback(
            "ip", "tuntap", "add", "dev", "near", "mode", "tun"),
        capture_output=True, text=True)
    return tried.stderr.strip() if tried.returncode else None


def connect(network, round_trip_s):
    """Adds the hosts "near" and "far" to a shaped_network.Network."""
    for host in ADDRESSES:
        network.add_host(host)
    relay = network.enter_context(subprocess.Popen(
        [*shaped_network.entering(network.bridge), sys.executable, __file__,
         str(round_trip_s)], stdout=subprocess.PIPE))
    network.callback(relay.terminate)
    relay.stdout.readline()
    for host, address in ADDRESSES.items():
        pid = network.pids[host]
        shaped_network.configure(network.bridge,
                                 f"ip link set dev {host} netns {pid}")
        # Without eth0, no program can find a way around the delay.
        shaped_network.configure(
            pid, f"ip link delete eth0; ip link set dev {host} up mtu {MTU};"
            f" ip address add {address}/24 dev {host}; "
            + shaped_network.SHAPE.format(host))


def open_device(name):
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF,
                struct.pack("16sH22x", name.encode(), IFF_TUN | IFF_NO_PI))
    return device


def relay_packets(delay_s):
    near, far = map(open_device, ADDRESSES)
    print(flush=True)
    held: collections.deque[tuple[float, int, bytes]] = collections.deque()
    while True:
        wait_s = max(0, held[0][0] - time.monotonic()) if held else None
        for device in select.select([near, far], [], [], wait_s)[0]:
            held.append((time.monotonic() + delay_s,
                         far if device == near else near,
                         os.read(device, MTU)))
        while held and held[0][0] <= time.monotonic():
            _, device, packet = held.popleft()
            try:
                os.write(device, packet)
            except OSError:
                pass  # The other device is not up yet.


if __name__ == "__main__":
    relay_packets(float(sys.argv[1]) / 2)
