"""Jupyter Notebook 6 and a browser on it, for tests: a server with folders of its own, and what a person does in a page."""
import fcntl
import json
import os
import queue
import shutil
import socket
import subprocess
import threading
import urllib.request

import shell

HERE = os.path.dirname(os.path.abspath(__file__))
SERVER = ["/usr/bin/python3", "/usr/bin/jupyter-notebook"]
CHROMIUM = "/usr/bin/chromium"


def missing(server=SERVER[1], server_package="jupyter-notebook"):
    """What this machine lacks for it; empty: nothing."""
    programs = {server: server_package, CHROMIUM: "chromium", "node": "nodejs", "npm": "npm"}
    return next((f"needs {package}" for program, package in programs.items() if not shutil.which(program)), "")


def install_packages(build_dir):
    """The packages of package-lock.json, in BUILD/npm/node_modules; installed when they are not there yet. Returns that folder's parent."""
    folder = os.path.join(build_dir, "npm")
    os.makedirs(folder, exist_ok=True)
    # `npm ci` first removes the packages, which another test may have just installed and begun to use.
    with open(os.path.join(folder, "lock"), "wb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        return install_if_outdated(folder)


def install_if_outdated(folder):
    with open(os.path.join(HERE, "package-lock.json"), "rb") as file:
        wanted = file.read()
    done = os.path.join(folder, "node_modules", ".installed")
    if os.path.exists(done):
        with open(done, "rb") as file:
            if file.read() == wanted:
                return folder
    for name in ("package.json", "package-lock.json"):
        shutil.copy(os.path.join(HERE, name), folder)
    subprocess.run(["npm", "ci", "--no-audit", "--no-fund", "--ignore-scripts"], cwd=folder, check=True, stdout=subprocess.DEVNULL, timeout=300)
    with open(done, "wb") as file:
        file.write(wanted)
    return folder


def environment_in(folder, **more):
    """Nothing of the user's is read or written."""
    made = {k: v for k, v in os.environ.items()
            if not k.lower().endswith("_proxy") and not k.startswith(("JUPYTER", "IPYTHON", "XDG_", "M31_"))}
    made.update(HOME=folder, IPYTHONDIR=os.path.join(folder, "ipython"), TZ="UTC")
    for name in ("CONFIG", "DATA", "RUNTIME"):
        made[f"JUPYTER_{name}_DIR"] = os.path.join(folder, f"jupyter-{name.lower()}")
    for name in ("DATA", "CONFIG", "STATE", "CACHE"):
        made[f"XDG_{name}_HOME"] = os.path.join(folder, name.lower())
    made.update(more)
    return made


def end(process, how="terminate"):
    if process.poll() is None:
        getattr(process, how)()
        try:
            process.wait(timeout=20)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()


class Server:
    """A notebook server over a folder of notebooks."""
    command = [*SERVER, "--NotebookApp.token=", "--NotebookApp.password=", "--NotebookApp.port_retries=0"]

    def __init__(self, folder, notebooks, environment):
        with socket.socket() as found:
            found.bind(("127.0.0.1", 0))
            self.port = found.getsockname()[1]
        self.log_path = os.path.join(folder, "server.log")
        with open(self.log_path, "wb") as log:
            self.process = subprocess.Popen(
                [*self.command, "--no-browser", "--allow-root", "--ip=127.0.0.1", f"--port={self.port}", f"--notebook-dir={notebooks}"],
                cwd=notebooks, env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.url = f"http://127.0.0.1:{self.port}"
        try:
            shell.eventually(self.answers, lambda: "the notebook server begins:\n" + self.log())
        except AssertionError:
            self.close()
            raise

    def answers(self):
        assert self.process.poll() is None, "the notebook server has ended:\n" + self.log()
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(self.url + "/api", timeout=5):
                return True
        except OSError:
            return False

    def log(self):
        with open(self.log_path, encoding="utf-8", errors="replace") as file:
            return file.read()[-4000:]

    def close(self):
        end(self.process)


class Browser:
    """A page in Chromium; each method is something that a person does or sees there."""

    def __init__(self, folder, packages, environment):
        self.log_path = os.path.join(folder, "browser.log")
        with open(self.log_path, "wb") as log:
            self.process = subprocess.Popen(["node", os.path.join(HERE, "browser.mjs")], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log,
                                            env={**environment, "M31_NODE_MODULES": packages})
        self.answers = queue.Queue()
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self):
        for line in self.process.stdout:
            self.answers.put(line)
        self.answers.put(b"")

    def ask(self, what, limit_s=180, **more):
        self.process.stdin.write(json.dumps({"do": what, **more}).encode() + b"\n")
        self.process.stdin.flush()
        line = self.answers.get(timeout=limit_s)
        if not line:
            with open(self.log_path, encoding="utf-8", errors="replace") as log:
                raise RuntimeError("the browser has ended:\n" + log.read()[-4000:])
        answer = json.loads(line)
        if "error" in answer:
            raise RuntimeError(f"{what}: {answer['error']}")
        return answer["value"]

    def open(self, server, path):
        self.ask("open", url=f"{server.url}/notebooks/{path}")
        self.wait()

    def wait(self, limit_s=120):
        self.ask("wait", limit_s=limit_s + 20, timeout_ms=limit_s * 1000)

    def run_all(self, limit_s=120):
        self.ask("run_all")
        self.wait(limit_s)
        return self.cells()

    def cells(self):
        return self.ask("cells")

    def cell(self, index):
        return self.cells()[index]

    def edit(self, index, text):
        self.ask("edit", index=index, text=text)

    def start(self, index, text):
        """Puts a text into a cell and runs it; does not wait for it."""
        self.edit(index, text)
        self.press("Control+Enter")

    def run(self, index, text, limit_s=60):
        self.start(index, text)
        self.wait(limit_s)
        return self.cell(index)

    def type(self, text):
        self.ask("type", text=text)

    def press(self, key):
        self.ask("press", key=key)

    def text_of(self, index):
        return self.cell(index)["source"]

    def completions(self, index, text):
        """What Tab offers behind a text: all of them, or none when there was one, which is then in the cell."""
        self.edit(index, text)
        self.press("Tab")
        self.ask("wait_true", code=f"document.querySelector('#complete option') !== null || Jupyter.notebook.get_cell({index}).get_text() !== {json.dumps(text)}")
        offered = self.ask("texts", selector="#complete option")
        if offered:
            self.press("Escape")
        return offered

    def tooltip(self, index, text):
        """What Shift-Tab says behind a text."""
        self.edit(index, text)
        self.ask("evaluate", code="document.querySelectorAll('#tooltip .tooltiptext').forEach(each => { each.textContent = ''; })")
        self.press("Shift+Tab")
        self.ask("wait_true", code="(e => e && e.offsetParent !== null && e.innerText.trim() !== '')(document.querySelector('#tooltip .tooltiptext'))")
        said = "\n".join(self.ask("texts", selector="#tooltip .tooltiptext"))
        self.press("Escape")
        return said

    def answer(self, text):
        self.ask("wait_for", selector="input.raw_input")
        self.ask("answer", text=text)

    def interrupt(self):
        self.ask("interrupt")

    def restart(self):
        self.ask("restart")
        self.wait()

    def colours(self, index):
        """(text, style) of each coloured word of a cell."""
        return self.ask("evaluate", code=f"""(() => {{
          const editor = Jupyter.notebook.get_cell({index}).code_mirror, all = [];
          for (let line = 0; line < editor.lineCount(); ++line)
            for (const each of editor.getLineTokens(line, true)) if (each.type) all.push([each.string, each.type]);
          return all;
        }})()""")

    def screenshot(self, path):
        self.ask("screenshot", path=path)

    def complaints(self):
        """Errors of scripts in the pages so far."""
        return self.ask("complaints")

    def close(self):
        if self.process.poll() is None:
            self.process.stdin.close()
            try:
                self.process.wait(timeout=20)
            except subprocess.TimeoutExpired:
                end(self.process, "kill")
