#!/usr/bin/python3
"""runtime/isolation/sandbox/README.md names an existing test for each promise of docs/guides/sandboxes.md."""
import os
import re
import sys

root = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))


def is_there(test):
    """`file.m31: program` below tests/lang, or a path."""
    if ': ' not in test:
        return os.path.exists(os.path.join(root, test))
    name, program = test.split(': ', 1)
    with open(os.path.join(root, 'tests', 'lang', name), encoding='utf-8') as file:
        return f'# program: {program}\n' in file.read()


def main():
    with open(os.path.join(root, 'docs', 'guides', 'sandboxes.md'), encoding='utf-8') as page:
        text = page.read()
    promised = re.findall(r'^- (.*)', text[text.index('## What is promised'):text.index('## What is not')], re.M)
    with open(os.path.join(root, 'runtime', 'isolation', 'sandbox', 'README.md'), encoding='utf-8') as page:
        table = page.read().replace('../../../docs/', '../')
    rows = re.findall(r'^\| ([^|]+) \| (`.*`) \|$', table, re.M)
    untested = set(promised) - {promise for promise, _ in rows}
    for promise in untested:
        print(f'docs/guides/sandboxes.md: "{promise}" has no row in runtime/isolation/sandbox/README.md')
    failed = len(untested)
    for promise, tests in rows:
        for test in re.findall(r'`([^`]+)`', tests):
            if not is_there(test):
                failed += 1
                print(f'runtime/isolation/sandbox/README.md: "{promise}": there is no test {test}')
    print(f'{len(rows) - failed} passed, {failed} failed')
    return 1 if failed or len(promised) < 10 else 0


if __name__ == '__main__':
    sys.exit(main())
