#!/usr/bin/python3
"""Requests in a network of their own: a name server that never answers, and
proxies. No packet leaves the machine.

Each test runs `http_test.py inside TEST` in new user, network and mount
namespaces, where the loopback interface is all there is.
"""
import http.server
import os
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

PAGE, PROXY, ORIGIN = 8099, 8097, 8096


def serve(port, answer):
    """`answer()` gives a status, headers, and a body."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            status, headers, body = answer()
            self.send_response(status)
            for name, value in headers.items():
                self.send_header(name, value)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_):
            pass

    server = http.server.ThreadingHTTPServer(("127.0.0.1", port), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()


def mount(text, path):
    with tempfile.NamedTemporaryFile("w", delete=False) as file:
        file.write(text)
    subprocess.run(["mount", "--bind", file.name, path], check=True)
    os.unlink(file.name)


class Inside:
    """What runs in the namespaces. A test has failed when it raises."""

    def __init__(self):
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        mount("127.0.0.1 localhost books.test both.test\n::1 both.test\n",
              "/etc/hosts")
        # A look-up takes 150 s, which is longer than any test waits.
        mount("nameserver 127.0.0.1\noptions timeout:30 attempts:5\n",
              "/etc/resolv.conf")
        mount("hosts: files dns\n", "/etc/nsswitch.conf")
        self.names = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.names.bind(("127.0.0.1", 53))       # it hears, and says nothing
        serve(PAGE, lambda: (200, {}, b"page"))
        self.environment = dict(os.environ)

    def start(self, code):
        return subprocess.Popen([shell.SHELL, "-c", code],
                                env=self.environment,
                                stdin=subprocess.DEVNULL,
                                stdout=subprocess.PIPE,
                                stderr=subprocess.PIPE)

    def says(self, code):
        process = self.start(code)
        out, err = process.communicate(timeout=60 * shell.PATIENCE)
        if err or process.returncode:
            raise AssertionError(f"{process.returncode}: {err.decode()}")
        return out.decode().splitlines()

    def names_without_an_answer(self):
        """Hundreds hold up no other request, and take no thread each."""
        process = self.start(f"""
fn fetch(url: String) -> Int: http.req(url).status
fetch("//127.0.0.1:{PAGE}/")
asked = [spawn fetch("http://host\\(i).test/") for i in 0..300]
sys.sleep(300ms)
# A killed request passes its turn on, and its thread stays until the name
# server gives up. So those that still wait for a turn are killed first.
for each in reverse(asked[0..100]): sys.kill(each)
status = fetch("//127.0.0.1:{PAGE}/")
print(status, len(sys.fibrils()) > 200)  # None of the others has timed out.
sys.sleep(1h)""")
        said = process.stdout.readline()
        threads = len(os.listdir(f"/proc/{process.pid}/task"))
        err, _ = shell.interrupt(process)
        assert said == b"200 True\n", (said, err)
        assert threads < 60, threads

    def end_of_the_program(self):
        """It does not wait for a name that a request still waits for."""
        said = self.says("""
fn fetch() -> Int: http.req("http://silent.test/").status
job = spawn fetch()
sys.sleep(200ms)
print("done")""")
        assert said == ["done"], said

    def no_name_server(self):
        """The error says what was waited for."""
        process = self.start('http.req("http://silent.test/")')
        err = process.communicate(timeout=60 * shell.PATIENCE)[1].decode()
        assert "http://silent.test/ cannot be reached" in err, err

    def two_addresses(self):
        """Of two families, of which one is listened on."""
        said = self.says(f'print(http.req("http://both.test:{PAGE}/").status)')
        assert said == ["200"], said

    def proxies(self):
        """Loopback and what no_proxy names are asked directly, and each
        redirect is a request of its own."""
        books = f"http://books.test:{PAGE}/"
        proxy = f"http://127.0.0.1:{PROXY}"
        serve(PROXY, lambda: (200, {}, b"proxy"))
        serve(ORIGIN, lambda: (302, {"Location": books}, b"elsewhere"))
        ask = f"""
print(http.req("{books}").body | text)
print(http.req("//127.0.0.1:{ORIGIN}/").body | text)"""
        for environment, who in [
                ({}, "page"),
                ({"http_proxy": proxy}, "proxy"),
                ({"all_proxy": f"localhost:{PROXY}"}, "proxy"),
                ({"http_proxy": proxy, "no_proxy": "a.test,.test"}, "page"),
                ({"http_proxy": proxy, "NO_PROXY": "books.test"}, "page"),
                ({"HTTP_PROXY": proxy}, "page")]:
            self.environment = {**os.environ, **environment}
            said = self.says(ask)
            assert said == [who, who], (environment, said)


def has_namespaces():
    tried = ["unshare", "-rmn", "true"]
    return shutil.which("unshare") is not None and subprocess.run(
        tried, stderr=subprocess.DEVNULL, check=False).returncode == 0


@unittest.skipUnless(has_namespaces(), "needs namespaces")
class Http(shell.ShellTest):
    def inside(self, name):
        this = [sys.executable, os.path.abspath(__file__), "inside", name]
        done = subprocess.run(["unshare", "-rmn", *this],
                              env=self.environment, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              timeout=100 * shell.PATIENCE, check=False)
        said = done.stdout.decode(errors="replace")
        self.assertEqual(done.returncode, 0, said)

    def test_names_without_an_answer(self):
        self.inside("names_without_an_answer")

    def test_end_of_the_program(self):
        self.inside("end_of_the_program")

    @shell.long_case
    def test_no_name_server(self):
        self.inside("no_name_server")

    def test_two_addresses(self):
        self.inside("two_addresses")

    def test_proxies(self):
        self.inside("proxies")


if __name__ == "__main__":
    if sys.argv[1:2] == ["inside"]:
        getattr(Inside(), sys.argv[2])()
    else:
        unittest.main()
