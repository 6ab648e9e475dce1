"""JupyterLab 4 and Notebook 7 for tests: their server, and a page on it."""
import json
import os

import notebook
import shell

PREFIX = os.environ.get("M31_JUPYTERLAB") or os.path.join(
    shell.SOURCE_DIR, "build", "jupyterlab")
PROGRAM = os.path.join(PREFIX, "bin", "jupyter-lab")
TIMEOUT_S = 120 * shell.PATIENCE
# The document that is open, as a JavaScript expression.
DOCUMENT = "jupyterapp.shell.currentWidget"


def missing():
    # `./m31 test all` installs JupyterLab if it finds micromamba.
    return notebook.missing(PROGRAM, "micromamba")


class Server(notebook.Server):
    """Serves both front ends. It contacts no other host."""
    command = [
        PROGRAM, "--IdentityProvider.token=", "--ServerApp.port_retries=0",
        "--LabApp.expose_app_in_browser=True",
        "--JupyterNotebookApp.expose_app_in_browser=True",
        "--LabApp.extension_manager=readonly", "--LabApp.news_url=",
        "--LabApp.check_for_updates_class=jupyterlab.NeverCheckForUpdate"]


def configure(environment):
    """Turns off the question about news, which would cover the page."""
    folder = os.path.join(environment["JUPYTER_CONFIG_DIR"], "lab",
                          "user-settings", "@jupyterlab", "apputils-extension")
    os.makedirs(folder)
    with open(os.path.join(folder, "notification.jupyterlab-settings"), "w",
              encoding="utf-8") as file:
        json.dump({"fetchNews": "false", "checkForUpdates": False}, file)


class Page:
    """What a user does and sees in either front end."""

    def __init__(self, browser):
        self.browser = browser

    def ask(self, what, **more):
        return self.browser.ask(what, limit_s=TIMEOUT_S + 20,
                                timeout_ms=TIMEOUT_S * 1000, **more)

    def evaluate(self, code):
        return self.ask("evaluate", code=code)

    def wait_until(self, condition):
        self.ask("wait_true", code=f"window.jupyterapp && ({condition})")

    def command(self, name, **arguments):
        self.evaluate(f"jupyterapp.commands.execute({json.dumps(name)}, "
                      f"{json.dumps(arguments)}).then(() => null)")

    def visit(self, url, path):
        self.ask("visit", url=url)
        self.wait_for_document(path)

    def wait_for_document(self, path):
        self.wait_until(f"{DOCUMENT}?.context?.path === {json.dumps(path)} && "
                        f"{DOCUMENT}.isRevealed && "
                        "!document.getElementById('jupyterlab-splash')")
        if path.endswith(".ipynb"):
            self.wait_until(f"{DOCUMENT}.sessionContext.session?.kernel"
                            "?.status === 'idle'")

    def save_and_reload(self, before_reload=lambda: None):
        path = self.evaluate(f"{DOCUMENT}.context.path")
        self.evaluate(f"{DOCUMENT}.context.save()")
        before_reload()
        self.ask("reload")
        self.wait_for_document(path)

    def set_theme(self, name):
        self.command("apputils:change-theme", theme=name)
        self.wait_until(f"document.body.dataset.jpThemeName === '{name}' && "
                        "!document.getElementById('jupyterlab-splash')")

    @staticmethod
    def cell(index):
        return f"{DOCUMENT}.content.widgets[{index}]"

    def edit(self, index):
        """Empties a cell, and waits until it can be typed into."""
        cell = self.cell(index)
        self.evaluate(f"{cell}.model.sharedModel.setSource('')")
        self.ask("click", selector=f".jp-Notebook:visible .jp-Cell >> "
                                   f"nth={index} >> .cm-content")
        self.wait_until(f"{cell}.editor.hasFocus()")

    def source(self, index):
        return self.evaluate(f"{self.cell(index)}.model.sharedModel.source")

    def fill(self, index, code):
        self.evaluate(f"{self.cell(index)}.model.sharedModel.setSource("
                      f"{json.dumps(code)}), "
                      f"{DOCUMENT}.content.activeCellIndex = {index}")

    def run(self, index, code):
        self.fill(index, code)
        self.command("notebook:run-cell")

    def start(self, index, code):
        """Runs a cell without waiting for its end."""
        self.fill(index, code)
        self.evaluate("void jupyterapp.commands.execute('notebook:run-cell')")

    def wait_for_output(self, index, text):
        self.wait_until(f"{self.cell(index)}.outputArea.node.textContent"
                        f".includes({json.dumps(text)})")

    def wait_for_colour(self, node, text, role):
        """Waits until `text` has the colour that the theme gives `role`."""
        self.wait_until(f"""(() => {{
          const probe = document.body.appendChild(document.createElement('i'));
          probe.style.color = 'var(--jp-mirror-editor-{role}-color)';
          const colour = getComputedStyle(probe).color;
          probe.remove();
          return [...{node}.querySelectorAll('span')].some(each =>
            each.textContent === {json.dumps(text)} &&
            getComputedStyle(each).color === colour);
        }})()""")

    def lowest_contrast(self, selector):
        """Returns the WCAG contrast ratio of the least readable text."""
        return self.evaluate(f"""(() => {{
          const parse = colour => colour.match(/[\\d.]+/g).map(Number);
          const over = ([r, g, b, alpha = 1], below) =>
            [r, g, b].map((each, i) => alpha * each + (1 - alpha) * below[i]);
          const background = node => !node ? [255, 255, 255] :
            over(parse(getComputedStyle(node).backgroundColor),
                 background(node.parentElement));
          const luminance = colour => colour.reduce((sum, each, i) => sum +
            [0.2126, 0.7152, 0.0722][i] * (each <= 10 ? each / 3295 :
              ((each / 255 + 0.055) / 1.055) ** 2.4), 0.05);
          const ratios = [...document.querySelectorAll('{selector}')].map(
            node => {{
              const style = getComputedStyle(node), below = background(node);
              const ink = node.ownerSVGElement ? style.fill : style.color;
              const ratio = luminance(over(parse(ink), below)) /
                            luminance(below);
              return Math.max(ratio, 1 / ratio);
            }});
          return ratios.length ? Math.min(...ratios) : 0;
        }})()""")
