"""PostgreSQL and MariaDB on loopback, from the packages that `./m31 test ci`
unpacks into build/databases. Both offer TLS, and ask for a password."""
import glob
import os
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading

sys.path.append(os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

ROOT = os.path.join(shell.SOURCE_DIR, "build/databases/usr")
IS_UNPACKED = os.path.isdir(ROOT)
USER, PASSWORD = "ada", "s3cr3t-w0rd"
# PostgreSQL refuses to run as root.
ORDINARY = (["unshare", "--map-user=65534", "--map-group=65534"]
            if os.getuid() == 0 else [])


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


def output_of(*command, **options):
    done = subprocess.run(command, capture_output=True, errors="replace",
                          check=False, **options)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


class Server:
    def __init__(self):
        self.folder = tempfile.mkdtemp(prefix="m31-db-")
        self.port = free_port()
        self.data = os.path.join(self.folder, "data")
        self.certificate = os.path.join(self.folder, "server.crt")
        self.key = os.path.join(self.folder, "server.key")
        output_of("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes",
                  "-subj", "/CN=localhost", "-keyout", self.key,
                  "-out", self.certificate)
        with open(os.path.join(self.folder, "log"), "wb") as log:
            self.process = subprocess.Popen([*ORDINARY, *self.prepare()],
                                            stdout=log, stderr=log)
        shell.eventually(self.is_ready, "the server starts")
        self.sql(self.first_statements)

    def is_ready(self):
        return subprocess.run(self.client("select 1"), capture_output=True,
                              check=False).returncode == 0

    def sql(self, text):
        """Returns the rows that the server's own client prints."""
        printed = output_of(*self.client(text))
        return [tuple(line.split("\t")) for line in printed.splitlines()]

    def address(self, port=None, host="127.0.0.1"):
        return f"{self.scheme}://{USER}@{host}:{port or self.port}/shop"

    def stop(self):
        self.process.send_signal(signal.SIGQUIT)
        self.process.wait()
        shutil.rmtree(self.folder)


class Postgres(Server):
    scheme, password_variable = "postgresql", "PGPASSWORD"
    first_statements = f"create user {USER} password '{PASSWORD}'"

    def program(self, name):
        return glob.glob(f"{ROOT}/lib/postgresql/*/bin/{name}")[0]

    def prepare(self):
        output_of(*ORDINARY, self.program("initdb"), "-D", self.data,
                  "-U", "owner", "-E", "UTF8", "--no-locale", "--no-sync",
                  "--auth-host=scram-sha-256", "--auth-local=trust")
        output_of(*ORDINARY, self.program("postgres"), "--single",
                  "-D", self.data, "postgres", input="create database shop")
        return [self.program("postgres"), "-D", self.data, "-F", "-l",
                "-h", "127.0.0.1", "-p", str(self.port), "-k", self.folder,
                "--jit=off", "--timezone=Asia/Kathmandu",
                "--datestyle=German", f"--ssl_key_file={self.key}",
                f"--ssl_cert_file={self.certificate}"]

    def client(self, text):
        return [self.program("psql"), "-XqAt", "-F", "\t", "-h", self.folder,
                "-p", str(self.port), "-U", "owner", "-d", "shop", "-c", text]

    def clear(self):
        self.sql(f"""drop schema public cascade;
            create schema public authorization {USER};
            alter default privileges grant all on tables to {USER}""")

    def busy_connections(self):
        return [row[0] for row in self.sql(
            f"select pid from pg_stat_activity where usename = '{USER}'")]

    def end_connection(self, number):
        self.sql(f"select pg_terminate_backend({number})")


class Mariadb(Server):
    scheme, password_variable = "mysql", "MYSQL_PWD"
    first_statements = f"""create user {USER} identified by '{PASSWORD}';
        delete from mysql.global_priv where user = ''; flush privileges;
        grant all on shop.* to {USER}"""

    def prepare(self):
        places = ["--no-defaults", f"--basedir={ROOT}",
                  f"--datadir={self.data}", "--innodb-log-file-size=256M"]
        output_of(*ORDINARY, f"{ROOT}/bin/mariadb-install-db", *places,
                  "--auth-root-authentication-method=normal", "--force")
        return [f"{ROOT}/sbin/mariadbd", *places, f"--port={self.port}",
                "--bind-address=127.0.0.1", f"--socket={self.folder}/socket",
                "--default-time-zone=+05:45", f"--ssl-key={self.key}",
                f"--ssl-cert={self.certificate}",
                "--innodb-flush-log-at-trx-commit=0"]

    def client(self, text):
        return [f"{ROOT}/bin/mariadb", "--no-defaults", "-BNr", "-u", "root",
                "--password=",
                "--default-character-set=utf8mb4",
                f"--socket={self.folder}/socket", "-e",
                "create database if not exists shop charset utf8mb4; use shop;"
                f"set sql_mode = 'ANSI_QUOTES'; {text}"]

    def clear(self):
        self.sql("drop database shop; create database shop charset utf8mb4")

    def busy_connections(self):
        return [row[0] for row in self.sql(
            "select id from information_schema.processlist "
            f"where user = '{USER}'")]

    def end_connection(self, number):
        self.sql(f"kill {number}")


class CuttingProxy:
    """Passes connections on to a port, and cuts each once `cuts` holds for
    all that has been sent to the server and the number of bytes from it."""

    def __init__(self, port, cuts):
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        threading.Thread(target=self.serve, args=(port, cuts),
                         daemon=True).start()

    def serve(self, port, cuts):
        try:
            while True:
                client = self.listener.accept()[0]
                with client, socket.create_connection(
                        ("127.0.0.1", port)) as server:
                    self.relay(client, server, cuts)
        except OSError:
            pass

    def relay(self, client, server, cuts):
        sent, received = b"", 0
        while True:
            source = select.select([client, server], [], [])[0][0]
            if not (part := source.recv(4096)):
                return
            if source is client:
                sent += part
                server.sendall(part)
            elif cuts(sent, received := received + len(part)):
                return
            else:
                client.sendall(part)

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()
