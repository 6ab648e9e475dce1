"""A kernel of this build and a client of it, for tests: jupyter_client over a kernelspec that m31-kernel itself installed.

M31_BUILD_DIR names the build. Everything of the user's (store, history, kernelspecs) is a folder of the test's.
"""
import os
import queue
import shutil
import subprocess
import sys
import tempfile
import time
import unittest

from jupyter_client.kernelspec import KernelSpecManager
from jupyter_client.manager import KernelManager

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

KERNEL = os.path.join(os.path.dirname(os.path.abspath(shell.SHELL)), "m31-kernel")
SLOW = shell.SLOW
TIMEOUT_S = 20 * shell.PATIENCE


class Home:
    """A folder with an installed kernelspec, and an environment in which nothing of the user's is found."""

    def __init__(self):
        self.path = tempfile.mkdtemp(prefix="m31-jupyter-")
        self.environment = {k: v for k, v in os.environ.items() if not k.lower().endswith("_proxy")}
        self.environment.update({"HOME": self.path, "JUPYTER_DATA_DIR": os.path.join(self.path, "jupyter"),
                                 "JUPYTER_RUNTIME_DIR": os.path.join(self.path, "runtime"), "JUPYTER_CONFIG_DIR": os.path.join(self.path, "config")})
        self.environment.update({f"XDG_{each}_HOME": os.path.join(self.path, each.lower()) for each in ("DATA", "STATE", "CONFIG", "CACHE")})
        for name in ("JUPYTER_PATH", "JUPYTER_PREFER_ENV_PATH", "M31_CONSTELLATION"):
            self.environment.pop(name, None)
        subprocess.run([KERNEL, "--install", "--user"], env=self.environment, check=True, stdout=subprocess.DEVNULL)
        self.kernels = os.path.join(self.path, "jupyter", "kernels")

    def remove(self):
        shutil.rmtree(self.path, ignore_errors=True)


class Kernel:
    def __init__(self, home, key=None, name="m31", **environment):
        specs = KernelSpecManager(kernel_dirs=[home.kernels], ensure_native_kernel=False)
        self.manager = KernelManager(kernel_name=name, kernel_spec_manager=specs)
        if key is not None:
            self.manager.session.key = key
        self.manager.connection_file = os.path.join(home.path, f"connection-{time.monotonic_ns()}.json")
        self.manager.start_kernel(env={**home.environment, **environment}, cwd=home.path)
        self.client = self.manager.client()
        self.client.start_channels()
        self.client.wait_for_ready(timeout=TIMEOUT_S)

    @property
    def pid(self):
        provisioner = getattr(self.manager, "provisioner", None)
        return provisioner.process.pid if provisioner else self.manager.kernel.pid

    def stop(self):
        self.client.stop_channels()
        self.manager.shutdown_kernel(now=True)

    def reply_to(self, message_id, timeout_s=TIMEOUT_S, channel="shell"):
        end = time.monotonic() + timeout_s
        get = self.client.get_shell_msg if channel == "shell" else self.client.get_control_msg
        while True:
            message = get(timeout=max(0.01, end - time.monotonic()))
            if message["parent_header"].get("msg_id") == message_id:
                return message

    def outputs_of(self, message_id, timeout_s=TIMEOUT_S):
        """What came on iopub for a request, up to its idle."""
        end, all_of_it = time.monotonic() + timeout_s, []
        while True:
            message = self.client.get_iopub_msg(timeout=max(0.01, end - time.monotonic()))
            if message["parent_header"].get("msg_id") != message_id:
                continue
            if message["msg_type"] == "status":
                if message["content"]["execution_state"] == "idle":
                    return all_of_it
                continue
            all_of_it.append(message)

    def run(self, code, timeout_s=TIMEOUT_S, **options):
        """(reply's content, iopub messages but status and input)."""
        options.setdefault("allow_stdin", False)
        message_id = self.client.execute(code, **options)
        outputs = self.outputs_of(message_id, timeout_s)
        reply = self.reply_to(message_id, timeout_s)
        return reply["content"], [each for each in outputs if each["msg_type"] != "execute_input"]

    def begin(self, code):
        """Sends a cell and waits until it runs, so that an interrupt cannot overtake it. Returns the id of the request."""
        message_id = self.client.execute('print("begun")\n' + code, allow_stdin=False)
        while True:
            message = self.client.get_iopub_msg(timeout=TIMEOUT_S)
            if message["parent_header"].get("msg_id") == message_id and message["msg_type"] == "stream":
                return message_id

    def interrupt(self):
        """Interrupts, and waits for the answer: a cell that is sent afterwards is not the one that is meant."""
        request = self.client.session.msg("interrupt_request")
        self.client.session.send(self.client.control_channel.socket, request)
        return self.reply_to(request["header"]["msg_id"], channel="control")["content"]

    def text_of(self, code, **options):
        """What a cell prints and shows, as text; an error is one line `error: NAME: MESSAGE`."""
        _, outputs = self.run(code, **options)
        return text_in(outputs)


def text_in(outputs):
    text = ""
    for each in outputs:
        content = each["content"]
        if each["msg_type"] == "stream":
            text += content["text"]
        elif each["msg_type"] in ("execute_result", "display_data", "update_display_data"):
            text += content["data"]["text/plain"] + "\n"
        elif each["msg_type"] == "error":
            text += f"error: {content['ename']}: {content['evalue']}\n"
    return text


class KernelCase(unittest.TestCase):
    """One kernel for all tests of a class; `fresh()` for those that end it."""
    @classmethod
    def setUpClass(cls):
        cls.home = Home()
        cls.kernel = Kernel(cls.home)

    @classmethod
    def tearDownClass(cls):
        cls.kernel.stop()
        cls.home.remove()

    def fresh(self, **environment):
        kernel = Kernel(self.home, **environment)
        self.addCleanup(kernel.stop)
        return kernel

    def no_more(self, kernel, wait_s=0.3):
        """Nothing is left on iopub."""
        try:
            self.fail(f"unexpected: {kernel.client.get_iopub_msg(timeout=wait_s)}")
        except queue.Empty:
            pass
