"""The protocol of runtime/cluster/wire and runtime/cluster/offload, written
again from its headers, to say to an agent what no shell would."""
import io
import itertools
import socket
import struct

HELLO, BYE, DATA, SEEN = range(4)
ADD_CODE, FORGET, ORDER, RECALL, WITHDRAW, ASK_REPORT = range(6)
SLOTS, RESULT, ECHO, REPORT, TERMS = range(5)
TUNNELS = 0x7f
NOTICE, OPEN, TUNNEL_DATA, CREDIT, CLOSE = range(5)
SERVICES = ["invite", "join", "log", "relay", "relayed", "call", "attach",
            "sessions", "end_session", "map", "store", "replica", "top"]
CLOSINGS = ["done", "refused", "lost"]
WIRE_VERSION = b"+1"
ENDS = ["ran", "holds a stream", "too large", "out of time", "unreadable",
        "crashed", "lost"]
INCARNATIONS = itertools.count(1 << 59)


def encode(*fields):
    out = bytearray()
    for field in fields:
        number = field if isinstance(field, int) else len(field)
        while number >= 0x80:
            out.append(number & 0x7f | 0x80)
            number >>= 7
        out.append(number)
        if not isinstance(field, int):
            out += field
    return bytes(out)


class Reader(io.BytesIO):
    def number(self):
        value = shift = 0
        while (byte := self.read(1)[0]) >= 0x80:
            value |= (byte & 0x7f) << shift
            shift += 7
        return value | byte << shift

    def text(self):
        return self.read(self.number())


def framed(frame):
    return struct.pack("<I", len(frame)) + frame


def hello(build, wire_version=WIRE_VERSION):
    return encode(HELLO, b"m31", build + wire_version, next(INCARNATIONS),
                  b"test", 0, 0)


def connect(path):
    connection = socket.socket(socket.AF_UNIX)
    connection.connect(path)
    return connection


class Link:
    """Over a Unix socket. Raises EOFError when it has ended. It skips the
    kinds of message in `ignored`, which come at any time."""

    def __init__(self, connection, build, ignored=(ECHO, REPORT, TERMS)):
        self.ignored = ignored
        self.socket, self.sent, self.seen = connection, 0, 0
        self.buffer = self.partial = b""
        connection.sendall(framed(hello(build)))

    def send(self, part, is_last=True):
        self.socket.sendall(framed(
            encode(DATA, self.sent, is_last, self.seen, part)))
        self.sent += 1

    def frame(self):
        while len(self.buffer) < (
                end := 4 + int.from_bytes(self.buffer[:4], "little")):
            if not (more := self.socket.recv(1 << 17)):
                raise EOFError
            self.buffer += more
        frame, self.buffer = self.buffer[4:end], self.buffer[end:]
        return Reader(frame)

    def ask(self, service):
        """Opens a tunnel to the service with this number, which must close
        it at once. Returns one of CLOSINGS and the text."""
        tunnel = 2 * self.sent + 1
        self.send(encode(TUNNELS, OPEN, tunnel, service, b""))
        while True:
            message = Reader(self.receive(with_tunnels=True))
            if [message.number() for _ in range(3)] == [
                    TUNNELS, CLOSE, tunnel]:
                return CLOSINGS[message.number()], message.text().decode()

    def receive(self, with_tunnels=False):
        while True:
            frame = self.frame()
            kind = frame.number()
            if kind == BYE:
                raise EOFError(frame.text().decode())
            if kind != DATA:
                continue
            _, is_last, _ = (frame.number() for _ in range(3))
            self.seen += 1
            self.partial += frame.text()
            if is_last:
                message, self.partial = self.partial, b""
                if message[0] not in self.ignored and (
                        with_tunnels or message[0] != TUNNELS):
                    return message
            self.socket.sendall(framed(encode(SEEN, self.seen)))
