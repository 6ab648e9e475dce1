"""m31sh in a terminal of tmux: keys go in, the screen is read back."""
import os
import re
import subprocess
import sys

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

BUILD = os.path.abspath(shell.BUILD_DIR)
SLOW = shell.SLOW
TOOK = re.compile(r'^took \d.*\n', re.M)   # any cell may take a second on a busy machine


class Terminal:
    def __init__(self, home, name='tmux', size=(100, 30), environment='NO_COLOR=1', arguments=''):
        self.socket = os.path.join(home, name)
        env = (f'env -u NO_COLOR -u M31_CONSTELLATION XDG_DATA_HOME={home} XDG_STATE_HOME={home}/{name}.state XDG_CONFIG_HOME={home} '
               f'TERM=xterm ASAN_OPTIONS=detect_leaks=0 {environment}')
        self.tmux('new-session', '-d', '-c', home, '-x', str(size[0]), '-y', str(size[1]),
                  f'trap : INT; {env} {BUILD}/m31sh {arguments}; echo "exit=$?"; sleep 60')
        self.wait('exit=' if arguments.startswith('-c') else 'm31 ' if '--attach' in arguments else 'm31>')

    def tmux(self, *arguments):
        # A user in a container often has no login shell, with which tmux would run the command.
        return subprocess.run(['tmux', '-u', '-S', self.socket, '-f', '/dev/null'] + list(arguments), check=True,
                              stdout=subprocess.PIPE, env={**os.environ, 'SHELL': '/bin/bash'}).stdout.decode()

    def screen(self):
        return TOOK.sub('', self.tmux('capture-pane', '-p'))

    def all_lines(self):
        """What stands on the screen and above it, from the first line on; long lines whole."""
        lines = [line.rstrip() for line in TOOK.sub('', self.tmux('capture-pane', '-p', '-J', '-S', '-')).split('\n')]
        while lines and not lines[-1]:
            lines.pop()
        return lines

    def type(self, *keys):
        self.tmux('send-keys', *keys)

    def line(self, text):
        self.tmux('send-keys', '-l', '--', text)
        self.type('Enter')

    def wait(self, text):
        """Until the screen holds `text` (tmux cuts spaces off line ends)."""
        shell.eventually(lambda: text in self.screen(), lambda: f'{text!r} on the screen:\n{self.screen()}')

    def run(self, text):
        """Types a line; gives the prompt it was typed at, and the lines that came until the next prompt."""
        before = self.all_lines()
        self.line(text)

        def answer():
            lines = self.all_lines()[len(before) - 1:]
            is_done = len(lines) > 1 and re.fullmatch(r'm31( \S+| [~./][^>]*)?>( .*)?', lines[-1])
            return is_done and (lines[0].split('>')[0] + '>', lines[1:-1])
        return shell.eventually(answer, lambda: f'a prompt after {text!r}:\n{self.screen()}')

    def close(self):
        subprocess.run(['tmux', '-S', self.socket, 'kill-server'], stderr=subprocess.DEVNULL)
