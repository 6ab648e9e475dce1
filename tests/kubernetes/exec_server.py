"""The part of a kubelet that serves `kubectl exec`, in the WebSocket protocol
v5.channel.k8s.io. The first byte of a message names a stream."""
import base64
import contextlib
import hashlib
import http.server
import json
import ssl
import struct
import subprocess
import threading
import urllib.parse

# Without this option, the API server would translate to an older protocol.
API_SERVER_OPTION = "--feature-gates=TranslateStreamCloseWebsocketRequests=0"
BINARY, CLOSE, PING, PONG = 2, 8, 9, 10
ACCEPT = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"  # RFC 6455


def in_background(function, *arguments):
    thread = threading.Thread(target=function, args=arguments, daemon=True)
    thread.start()
    return thread


class Exec(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def send(self, kind, data):
        size = (bytes([len(data)]) if len(data) < 126
                else struct.pack(">BH", 126, len(data)))
        with self.lock, contextlib.suppress(OSError, ValueError):
            self.wfile.write(bytes([128 | kind]) + size + data)

    def messages(self):
        message = b""
        while len(head := self.rfile.read(2)) == 2 and head[0] & 15 != CLOSE:
            size = head[1] & 127
            if size > 125:
                size = int.from_bytes(self.rfile.read(2 if size == 126 else 8))
            mask = (self.rfile.read(4) * (size // 4 + 1))[:size]
            data = (int.from_bytes(self.rfile.read(size))
                    ^ int.from_bytes(mask)).to_bytes(size)
            if head[0] & 15 == PING:
                self.send(PONG, data)
            elif head[0] & 128:
                yield message + data
                message = b""
            else:
                message += data

    def pass_on(self, stream, pipe):
        with pipe:
            while data := pipe.read1(32768):
                self.send(BINARY, bytes([stream]) + data)

    def report(self, process):
        pumps = [in_background(self.pass_on, 1, process.stdout),
                 in_background(self.pass_on, 2, process.stderr)]
        code = process.wait()
        for pump in pumps:
            pump.join(2)
        cause = {"reason": "ExitCode",
                 "message": str(code if code >= 0 else 128 - code)}
        status = ({"status": "Failure", "reason": "NonZeroExitCode",
                   "details": {"causes": [cause]}}
                  if code else {"status": "Success"})
        self.send(BINARY, b"\3" + json.dumps(status).encode())
        self.send(CLOSE, struct.pack(">H", 1000))

    def do_GET(self):
        url = urllib.parse.urlsplit(self.path)
        prefix = self.server.prefix_for(*url.path.split("/")[2:4])
        if not prefix:
            return self.send_error(404)
        self.lock, self.close_connection = threading.Lock(), True
        key = (self.headers["Sec-WebSocket-Key"] + ACCEPT).encode()
        self.send_response(101)
        for header in {
                "Upgrade": "websocket", "Connection": "Upgrade",
                "Sec-WebSocket-Protocol": "v5.channel.k8s.io",
                "Sec-WebSocket-Accept":
                base64.b64encode(hashlib.sha1(key).digest()).decode()}.items():
            self.send_header(*header)
        self.end_headers()
        process = subprocess.Popen(
            [*prefix, *urllib.parse.parse_qs(url.query)["command"]],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            stderr=subprocess.PIPE)
        in_background(self.report, process)
        with contextlib.suppress(OSError, ValueError), process.stdin:
            for message in self.messages():
                if message == b"\xff\0":
                    process.stdin.close()
                elif message[0] == 0:
                    process.stdin.write(message[1:])
                    process.stdin.flush()


def serve_exec(folder, prefix_for):
    """`prefix_for(namespace, pod)` returns the command that enters a pod."""
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 10250), Exec)
    server.prefix_for = prefix_for
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(folder / "cert.pem", folder / "key.pem")
    server.socket = tls.wrap_socket(server.socket, server_side=True)
    in_background(server.serve_forever)
    return server
