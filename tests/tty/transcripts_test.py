#!/usr/bin/python3
"""Conversations at prompts, kept as a person sees them: each *.transcript here is typed into m31sh in tmux, line by line, and what
comes is compared with what stands there.

A line `A m31 box> text` is typed in the terminal A, where the prompt `m31 box>` stands; the lines that follow, up to the next such line,
are what comes. All terminals of a transcript share one store. Lines that begin with `#` are for readers. M31_UPDATE=1 writes what comes
into the file. Then each is replayed through notebook kernels, which must show the same.
"""
import contextlib
import glob
import os
import re
import sys

from terminal import Terminal

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), '..', 'jupyter'))
import jail  # noqa: E402
import kernel_client  # noqa: E402
import shell  # noqa: E402

TYPED = re.compile(r'([A-Z]) (m31(?: \S+)?>) (.*)')


class Notebook:
    """A kernel in the place of a Terminal."""

    def __init__(self, home, _name):
        self.kernel = kernel_client.Kernel(home)
        self.close = self.kernel.stop

    def run(self, text):
        reply, outputs = self.kernel.run(text)
        shown = ''.join('\n'.join(each['content']['traceback']) + '\n' if each['msg_type'] == 'error' else kernel_client.text_in([each])
                        for each in outputs) + ''.join(each['data']['text/plain'] for each in reply['payload'])
        # A notebook has no prompt, and names the sandbox above the output instead.
        sandbox, rest = re.fullmatch(r'(?s)(?:\[(?:in|left) the sandbox( .*?)\]\n)?(.*)', shown).groups('')
        return f'm31{sandbox}>', re.sub(r'\x1b\[[0-9;]*m', '', rest).splitlines()


@contextlib.contextmanager
def home_for(face):
    home = kernel_client.Home()
    try:
        yield home if face is Notebook else home.path
    finally:
        home.remove()


def replay(path, face):
    with open(path, encoding='utf-8') as file:
        lines = file.read().split('\n')
    terminals, came = {}, []
    with home_for(face) as home:
        try:
            for line in lines:
                if line.startswith('#'):
                    came.append(line)
                typed = TYPED.fullmatch(line)
                if not typed:
                    continue
                name, written, text = typed.groups()
                if name not in terminals:
                    terminals[name] = face(home, name)
                prompt, shown = terminals[name].run(text)
                prompt = re.sub(r' [~./].*?(?=( box)?>)', '', prompt)   # The folder has a random name.
                came += [f'{name} {prompt or written} {text}'] + shown
        finally:
            for terminal in terminals.values():
                terminal.close()
    came.append('')
    if came == lines:
        return True
    if 'M31_UPDATE' in os.environ and face is Terminal:
        with open(path, 'w', encoding='utf-8') as file:
            file.write('\n'.join(came))
        return True
    at = next((i for i, pair in enumerate(zip(came, lines)) if pair[0] != pair[1]), min(len(came), len(lines)))
    print(f'{path}:{at + 1}: {face.__name__}: expected\n  ' + '\n  '.join(lines[at:at + 4]) + '\nand there came\n  ' + '\n  '.join(came[at:at + 4]))
    return False


def main():
    failed = 0
    paths = sorted(glob.glob(os.path.join(os.path.dirname(os.path.abspath(__file__)), '*.transcript')))
    for path in paths:
        with open(path, encoding='utf-8') as file:
            if jail.is_wanted(file.read()) and not jail.is_here(shell.SHELL):
                print("skipped 'needs namespaces'")
                continue
        try:
            good = replay(path, Terminal) and replay(path, Notebook)
        except AssertionError as error:
            print(error)
            good = False
        failed += not good
        print(('ok     ' if good else 'FAILED ') + os.path.basename(path))
    print(f'{len(paths) - failed} passed, {failed} failed')
    return 1 if failed or not paths else 0


if __name__ == '__main__':
    sys.exit(main())
