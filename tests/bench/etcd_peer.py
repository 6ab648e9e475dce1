"""Three members of etcd on loopback, and a client of their gRPC API.

The client uses the gRPC classes of python3-etcd3 without that library's
wrappers, and talks to the leader. The members have etcd's default settings,
except that a transaction may have more operations.
"""
import concurrent.futures
import contextlib
import os
import socket
import subprocess
import tempfile
import time

try:
    import grpc
    from etcd3 import etcdrpc as rpc
except ImportError:
    grpc = None

PROGRAM = os.path.join(os.path.dirname(os.path.abspath(__file__)),
                       "../../build/etcd/usr/bin/etcd")
OPERATIONS_MAX = 1000


def missing():
    """Returns the name of a package that is missing, or None."""
    if not os.access(PROGRAM, os.X_OK):
        return "etcd-server"
    return None if grpc else "python3-etcd3"


def free_ports(count):
    with contextlib.ExitStack() as stack:
        return [stack.enter_context(socket.create_server(("127.0.0.1", 0)))
                .getsockname()[1] for _ in range(count)]


def key(prefix, number):
    return b"%s%08d" % (prefix, number)


class Etcd:
    def __init__(self, folder):
        self.folder = tempfile.mkdtemp(dir=folder)
        ports = free_ports(6)
        self.ports, self.peer_ports = ports[:3], ports[3:]
        self.processes = [self.start(number) for number in range(3)]
        self.channels = [
            grpc.insecure_channel(f"127.0.0.1:{port}", [
                ("grpc.enable_http_proxy", 0),
                ("grpc.max_reconnect_backoff_ms", 200)])
            for port in self.ports]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for channel, process in zip(self.channels, self.processes):
            channel.close()
            process.kill()
            process.wait()

    def start(self, number):
        peers = [f"http://127.0.0.1:{port}" for port in self.peer_ports]
        url = f"http://127.0.0.1:{self.ports[number]}"
        return subprocess.Popen(
            [PROGRAM, f"--name={number}", f"--data-dir={self.folder}/{number}",
             f"--listen-client-urls={url}", f"--advertise-client-urls={url}",
             f"--listen-peer-urls={peers[number]}",
             f"--initial-advertise-peer-urls={peers[number]}",
             f"--max-txn-ops={OPERATIONS_MAX}", "--initial-cluster",
             ",".join(f"{n}={peer}" for n, peer in enumerate(peers))],
            env={}, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def leader(self):
        """Returns the leader's number, once all members are current."""
        for channel in self.channels:
            rpc.KVStub(channel).Range(rpc.RangeRequest(key=b"-"), timeout=60,
                                      wait_for_ready=True)
        statuses = [rpc.MaintenanceStub(channel).Status(rpc.StatusRequest())
                    for channel in self.channels]
        return [each.header.member_id for each in statuses].index(
            statuses[0].leader)

    def client(self):
        return rpc.KVStub(self.channels[self.leader()])

    def single_calls(self, count, value):
        """Returns the seconds of a write, of a linearizable read and of a
        serializable read, and the sum of the values that were read."""
        client, total = self.client(), 0
        times = [time.perf_counter()]
        for n in range(count):
            client.Put(rpc.PutRequest(key=key(b"s", n),
                                      value=b"%d" % (n + value)))
        times.append(time.perf_counter())
        for n in range(count):
            found = client.Range(rpc.RangeRequest(key=key(b"s", n)))
            total += int(found.kvs[0].value)
        times.append(time.perf_counter())
        for n in range(count):
            client.Range(rpc.RangeRequest(key=key(b"s", n), serializable=True))
        times.append(time.perf_counter())
        return *((b - a) / count for a, b in zip(times, times[1:])), total

    def increment_all(self, prefix, count, clients, batch):
        """Adds one to each of `count` counters. etcd cannot add, so a client
        reads a batch, and writes it on condition that it is unchanged.
        Returns the seconds, and the processor seconds of the clients."""
        client = self.client()

        def increment(first):
            last = min(first + batch, count)
            found = {each.key: each for each in client.Range(rpc.RangeRequest(
                key=key(prefix, first), range_end=key(prefix, last))).kvs}
            request = rpc.TxnRequest()
            for number in range(first, last):
                name = key(prefix, number)
                old = found.get(name)
                request.compare.add(
                    key=name, target=rpc.Compare.MOD,
                    mod_revision=old.mod_revision if old else 0)
                put = request.success.add().request_put
                put.key = name
                put.value = b"%d" % (int(old.value) + 1 if old else 1)
            if not client.Txn(request).succeeded:
                raise SystemExit("etcd refused a transaction")

        began, used = time.perf_counter(), time.process_time()
        with concurrent.futures.ThreadPoolExecutor(clients) as pool:
            list(pool.map(increment, range(0, count, batch)))
        return time.perf_counter() - began, time.process_time() - used

    def counters(self, prefix):
        return [int(each.value) for each in self.client().Range(
            rpc.RangeRequest(key=prefix, range_end=prefix + b":")).kvs]

    def pause(self):
        """Kills the leader, and returns the seconds until a write is made.
        A follower drops a write that it has passed to the dead leader, so
        the client tries again every 100 ms."""
        leader = self.leader()
        client = rpc.KVStub(self.channels[leader - 1])
        self.processes[leader].kill()
        began = time.perf_counter()
        self.processes[leader].wait()
        while time.perf_counter() < began + 60:
            with contextlib.suppress(grpc.RpcError):
                client.Put(rpc.PutRequest(key=b"pause"), timeout=0.1)
                break
        else:
            raise SystemExit("etcd takes no writes after its leader's death")
        seconds = time.perf_counter() - began
        self.processes[leader] = self.start(leader)
        self.leader()
        return seconds
