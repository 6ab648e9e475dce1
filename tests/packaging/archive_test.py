#!/usr/bin/python3
"""The portable archive works in a root that has nothing but the C library.

It is mounted read-only, for a user without rights. M31_ROOTS may name further
roots, separated by colons, such as those that debootstrap makes. HTTP is
tested in this machine's root, and in those of them that have libcurl.
"""
import glob
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

import first_parquet_line

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path += [str(TESTS / each) for each in ("support", "jupyter")]
import kernel_client  # noqa: E402
import shell  # noqa: E402

GIVEN_ROOTS = list(filter(None, os.environ.get("M31_ROOTS", "").split(":")))
TIMEOUT_S = 60 * shell.PATIENCE
PLACE = "/tmp/any földer/m31"
TRUSTED = "/etc/ssl/certs/ca-certificates.crt"
AS_NOBODY = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]
# In place of ssh, this runs the command here.
SSH = 'while [ "$1" != -- ]; do shift; done; exec sh -c "$3"'
SERVE = """fn twice(n: Int): 2 * n
tls = {cert: "cert.pem", key: "key.pem"}
server = net.serve({twice}, tls: tls, public: True)
"""
FETCH = 'http.get(server.url + "/twice?n=21").body | text'


def output(*command, **options):
    done = subprocess.run(command, text=True, capture_output=True,
                          timeout=5 * TIMEOUT_S, check=False, **options)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout.strip()


def has_libcurl(root):
    return bool(glob.glob(root + "/usr/lib/*/libcurl.so.4"))


def make_bare_root(root):
    for path in output("dpkg-query", "--listfiles", "libc6").split():
        if re.search(r"/(lib[^/]*|ld-[^/]*)\.so\.\d+$|/gconv/.*\.(so|conf)$"
                     r"|/gconv-modules$", path):
            output("cp", "--parents", "--dereference", path, root)
    output("install", "-D", "/bin/dash", root + "/bin/sh")


class Archive(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder, cls.bare = (cls.enterClassContext(
            tempfile.TemporaryDirectory()) for _ in range(2))
        archive = output(sys.executable, TESTS.parent / "packaging/archive.py",
                         shell.BUILD_DIR, folder)
        output("tar", "-xf", archive, "-C", folder)
        cls.unpacked = pathlib.Path(archive.removesuffix(".tar.gz"))
        make_bare_root(cls.bare)
        output("chmod", "a+rx", folder, cls.bare)

    def enter(self, root):
        """Gives the next commands this root, and an empty home."""
        self.home = self.enterContext(tempfile.TemporaryDirectory())
        self.prefix = [*(AS_NOBODY if os.geteuid() == 0 else []), "bwrap",
                       "--unshare-pid", "--die-with-parent"]
        for name in set(os.listdir(root)) - {"dev", "proc", "tmp"}:
            if os.path.isdir(path := os.path.join(root, name)):
                self.prefix += ["--ro-bind", path, "/" + name]
        self.prefix += [
            "--dev", "/dev", "--proc", "/proc", "--tmpfs", "/tmp",
            "--ro-bind", str(self.unpacked), PLACE,
            "--bind", self.home, self.home, "--chdir", self.home,
            "--clearenv", "--setenv", "HOME", self.home,
            "--setenv", "PATH", f"{PLACE}/bin:/usr/bin:/bin"]
        if os.path.exists(root + TRUSTED):
            self.prefix += ["--ro-bind", self.home + "/cert.pem", TRUSTED]
        output("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes",
               "-subj", "/CN=a", "-addext", "subjectAltName=IP:127.0.0.1",
               "-out", "cert.pem", "-keyout", "key.pem", cwd=self.home)
        output("chmod", "-R", "a+rwX", self.home)

    def in_each(self, roots, check):
        for root in roots:
            with self.subTest(root):
                self.enter(root)
                check()

    def code(self, code, *options, **more):
        return output(*self.prefix, "m31sh", *options, "-c", code, **more)

    def cell(self, code):
        """Installs the kernel, and returns the result of one cell."""
        output(*self.prefix, "m31-kernel", "--install")
        home = kernel_client.Home()
        self.addCleanup(home.remove)
        spec, = pathlib.Path(self.home).glob("**/kernels/m31/kernel.json")
        installed = json.loads(spec.read_text())
        installed["argv"][:0] = [
            "sh", "-c", 'chmod -R a+rX "$0" && exec "$@"', home.path,
            *self.prefix, "--bind", home.path, home.path]
        pathlib.Path(home.kernels, "m31/kernel.json").write_text(
            json.dumps(installed))
        kernel = kernel_client.Kernel(home)
        self.addCleanup(kernel.stop)
        reply, outputs = kernel.run(code)
        self.assertEqual(reply["status"], "ok", reply)
        return outputs[-1]["content"]["data"]["text/plain"]

    def test_words_tables_programs_and_the_store(self):
        def check():
            self.assertEqual(self.code("stdin | words | lower | freq | top(1)",
                                       input="a b A"), "a\t2")
            self.assertEqual(self.code("""
host.write("a.xlsx", toXlsx([{n: 1}, {n: 2}]))
rows = xlsx(host.readBytes("a.xlsx")) | list
print(rows, rows | sql("select sum(n) as s from rows"), sh("echo a") | trim)
fs.addSpace({key: "k", value: {n: Int}})
_ = fs.put({k: "a", n: 3})"""), "[{n: 1}, {n: 2}] [{s: 3}] a")
            self.assertEqual(self.code('fs.get({k: "a"})?.n'), "3")
        self.in_each([self.bare, *GIVEN_ROOTS], check)

    def test_other_encodings(self):
        def check():
            for name, word in [("windows-1251", "Москва"), ("gbk", "北京")]:
                pathlib.Path(self.home, "a.csv").write_text(
                    f"city,n\n{word},1\n", encoding=name)
                self.assertEqual(self.code(
                    f'files("a.csv") | csv(encoding: "{name}") | map(.city)'),
                    word)
        self.in_each([self.bare, *GIVEN_ROOTS], check)

    def test_parquet_files(self):
        self.in_each([self.bare, *GIVEN_ROOTS], lambda: self.assertEqual(
            self.code(first_parquet_line.PROGRAM), first_parquet_line.OUTPUT))

    def test_three_agents_and_their_shared_store(self):
        def check():
            script = """sh -c 'echo $$; exec m31d --local 3 --cores 1 2>&1' | {
  read -r agents
  while read -r line; do case $line in *--connect*) break ;; esac; done
  m31sh --connect --store shared -c "$1"; kill "$agents"; }"""
            self.assertEqual(output(*self.prefix, "sh", "-c", script, "sh", """
fs.write("/a.txt", "a b a")
print(sys.agents() | map(a => sys.on(a.name, () => 6 * 7)),
      fs.files("/*.txt") | words | freq)"""),
                             '[42, 42, 42] ["a": 2, "b": 1]')
        self.in_each([self.bare, *GIVEN_ROOTS], check)

    def test_a_notebook_that_serves(self):
        self.in_each([self.bare, *GIVEN_ROOTS], lambda: self.assertEqual(
            self.cell(SERVE + 'server.url.startsWith("https://")'), "True"))

    def test_http_names_the_missing_package(self):
        self.enter(self.bare)
        self.assertIn("install the package libcurl4", self.code(
            'try: _ = http.get("http://127.0.0.1:1/")\n'
            'catch e: print(e.message)'))

    def test_http_uses_the_libraries_of_the_system(self):
        def check():
            self.assertEqual(self.code(SERVE + FETCH).split()[-1], "42")
            self.assertEqual(self.cell(SERVE + FETCH).strip(), "42")
        self.in_each(filter(has_libcurl, ["/", *GIVEN_ROOTS]), check)

    def test_the_ssh_launcher_copies_the_libraries(self):
        self.enter("/")
        ssh = pathlib.Path(self.home, "ssh")
        ssh.write_text(SSH)
        self.prefix += ["--setenv", "M31_SSH", f"sh {ssh}"]
        # The agent must not be found on the other side.
        self.assertEqual(output(
            *self.prefix, "env", "PATH=/usr/bin:/bin", f"{PLACE}/bin/m31sh",
            "--connect", "ssh:a", "-c",
            'sys.on("a", () => show(toXlsx([{n: 1}]) | xlsx | list))'),
            "[{n: 1}]")
        copy, = pathlib.Path(self.home).glob(".cache/m31/m31d-*")
        self.assertNotIn("not found", output(
            "ldd", copy / "m31-serve", *copy.glob("m31*.so")))

    def test_each_library_has_its_licence_and_source(self):
        folder = self.unpacked / "share/doc/m31/libraries"
        rows = re.findall(r"(?m)^(lib\S+) +(\S+) +\S+=\S+$",
                          (folder / "README").read_text())
        self.assertIn("DuckDB", (folder / "../LICENSE.duckdb").read_text())
        self.assertCountEqual(
            [name.replace(".so", "-m31.so") for name, _ in rows]
            + ["libduckdb.so"],
            [each.name for each in self.unpacked.glob("libexec/m31/lib*")])
        for _, package in rows:
            self.assertTrue((folder / f"{package}.copyright").read_text())
        self.assertIn("LESSER", (folder / "LGPL-3").read_text())


if __name__ == "__main__":
    unittest.main()
