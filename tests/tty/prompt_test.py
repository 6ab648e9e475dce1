#!/usr/bin/python3
"""The prompt as a person meets it: keys typed into m31sh in tmux, the screen read back."""
import os
import re
import subprocess
import sys
import tempfile
import time

from terminal import BUILD, Terminal, shell


def values(t):
    t.line('1 + 2')
    t.wait('3\nm31>')
    t.line('"a text"')
    t.wait('"a text"\nm31>')
    t.line('[("the", 10), ("a", 9)]')
    t.wait('the  10\na     9\n')
    t.line('time.date(2024, 2, 29)')
    t.wait('\n2024-02-29\nm31>')


def bindings_and_functions(t):
    t.line('x = 20')
    t.line('fn double(n: Int): n * 2')
    t.line('double(x) + 2')
    t.wait('42\nm31>')


def block_over_lines(t):
    t.line('fn triple(n: Int):')
    t.wait('...>')
    t.line('  n * 3')
    t.line('')
    t.line('triple(5)')
    t.wait('15\nm31>')


def mistake_keeps_the_session(t):
    t.line('y = 7')
    t.line('y + "a"')
    t.wait('^')
    t.line('y + 1')
    t.wait('8\nm31>')


def control_c_stops_a_loop(t):
    t.line('kept = 11')
    t.wait('kept = 11\nm31>')
    t.line('print(6 * 7); while True: kept = 11')
    t.wait('42')
    t.type('C-c')
    t.wait('interrupted')
    t.line('kept * 2')
    t.wait('22\nm31>')


def error_of_a_fibril_while_a_line_is_written(t):
    with tempfile.NamedTemporaryFile() as typed:
        t.line(f'fn bad(): ((while host.size("{typed.name}") == 0: sys.sleep(5ms)); print([1][5]))')
        t.line('spawn bad(); None')
        t.tmux('send-keys', '-l', '20 + ')
        t.wait('m31> 20 +')
        os.write(typed.fileno(), b'x')
        t.wait('a fibril ended with this error, and it was never '
               'received\nm31> 20 +')
    t.line('3')
    t.wait('23\nm31>')


def control_c_clears_the_line(t):
    t.tmux('send-keys', '-l', 'garbage (((')
    t.type('C-c')
    t.line('5 * 5')
    t.wait('25\nm31>')


def editing_and_history(t):
    t.tmux('send-keys', '-l', '10 * 1')
    t.type('BSpace')
    t.tmux('send-keys', '-l', '7')
    t.type('C-a')
    t.tmux('send-keys', '-l', '1 + ')
    t.type('Enter')
    t.wait('71\nm31>')
    t.type('Up')
    t.wait('m31> 1 + 10 * 7')
    t.tmux('send-keys', '-l', '0')
    t.type('Enter')
    t.wait('701\nm31>')


def paste_is_one_cell(t):
    t.tmux('set-buffer', 'a = 1\nb = 2\na + b\n')
    t.tmux('paste-buffer', '-p')
    t.type('Enter')
    t.wait('3\nm31>')


def progress_of_a_long_flow(t):
    with tempfile.NamedTemporaryFile('w') as file, tempfile.NamedTemporaryFile('w') as enough:
        file.write(('x' * 3071 + '\n') * 3072)
        file.flush()
        # The flow is slow until the bar was seen to move, however late this test gets to look.
        t.line(f'fn pause(): (sys.sleep(5ms); host.size("{enough.name}") == 0)')
        t.wait(')\nm31>')
        t.line(f'n = 0; slow = True; path = "{file.name}"')
        t.wait('"\nm31>')
        t.line('for l in files(path): n += 1; slow = slow and pause()')
        seen = []                                      # how far, in tenths of MB
        end = time.time() + 40 * shell.PATIENCE
        while 'and pause()\nm31>' not in t.screen():   # it is erased, and the prompt where it was
            found = re.search(r' \d+ %  (\d)\.(\d) of 9\.4 MB, ', t.screen())
            if found and (not seen or seen[-1] != int(found.group(1) + found.group(2))):
                seen.append(int(found.group(1) + found.group(2)))
            if len(seen) >= 2:
                enough.truncate(1)
            if time.time() > end:
                raise AssertionError(f'no end:\n{t.screen()}')
        if len(seen) < 2 or seen != sorted(seen):
            raise AssertionError(f'no progress was shown: {seen}')
        t.line('n')
        t.wait('3072\nm31>')
        if '%' in t.screen():
            raise AssertionError('the bar is still there:\n' + t.screen())
        # Quick work shows none, and neither does a pipe.
        t.line(f'files("{file.name}") | count')
        t.wait('3072\nm31>')
        code = f'for l in files("{file.name}") | take(100): sys.sleep(10ms)'
        done = subprocess.run([f'{BUILD}/m31sh', '-c', code], stdout=subprocess.PIPE, stderr=subprocess.PIPE, check=True)
        if done.stdout or done.stderr:
            raise AssertionError(f'in a pipe: {done}')


def progress_of_an_import(t):
    with tempfile.TemporaryDirectory() as folder:
        with open(f'{folder}/huge', 'wb') as file:
            file.truncate(8 * 10 ** 9)                 # It is a hole.
        t.run(f'path = "{folder}/huge"; fs.write(path, "old")')
        t.line('fs.import(files(path))')
        bar = r' \d+ %  \d\.\d of 8\.0 GB, [1-9][\d.]* [kMG]B/s, \d+ s left'
        shell.eventually(lambda: re.search(bar, t.screen()), t.screen)
        t.type('C-c')
        shell.eventually(lambda: t.all_lines()[-1] == 'm31>', t.screen)
        _, answer = t.run('print(fs.read(path))')
        if answer != ['old'] or '%' in t.screen():
            raise AssertionError('after Ctrl-C:\n' + t.screen())


def control_d_leaves(t):
    t.type('C-d')
    t.wait('exit=0')


def main():
    failed = 0
    cases = [values, bindings_and_functions, block_over_lines, mistake_keeps_the_session, control_c_stops_a_loop,
             control_c_clears_the_line, error_of_a_fibril_while_a_line_is_written, editing_and_history, paste_is_one_cell,
             progress_of_a_long_flow, progress_of_an_import,
             control_d_leaves]
    for case in cases:
        with tempfile.TemporaryDirectory() as home:
            terminal = Terminal(home)
            try:
                case(terminal)
                print('ok     ' + case.__name__)
            except AssertionError as error:
                failed += 1
                print(f'FAILED {case.__name__}\n{error}')
            finally:
                terminal.close()
    print(f'{len(cases) - failed} passed, {failed} failed')
    return 1 if failed else 0


if __name__ == '__main__':
    sys.exit(main())
