#!/usr/bin/python3
"""The steps of a command that fail although its last one succeeds, in
the functions of `sh`."""
import gzip
import json
import os
import shlex
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import jail  # noqa: E402
import seeds  # noqa: E402
import shell  # noqa: E402

LOSING = [
    "gzip -dc cut.gz | wc -l", "gzip -dc cut.gz 2> log | grep 1 | wc -l",
    "gzip -dc cut.gz 2>&1 | tee log | wc -l", "no-such-program | head -0",
    "sh -c 'kill -9 $$' | cat", "(echo a; exit 3) | cat", "false|cat; :",
    "exec false | cat", "grep a nothing | cat", "seq 99999 | false | cat",
    'n="$(false | cat)"; :', "echo `false | cat`", "f() { false | cat; }; f",
    "for i in 1 2; do sh -c \"exit $((i - 1))\" | cat; done",
    "false | cat & wait $!", "case a in a|b) false |\n cat;; esac",
    "exec 9> lock; false | cat", "{ false | cat; } 2> /dev/null",
    "seq 3 | no-such-program; :", "cat <<E\n'\nE\nfalse | cat && :"]
FAILED_LINES = [
    "gzip -dc cut.gz > part\nwc -l part", "cd nowhere; :", "false && :; :",
    "gzip -dc cut.gz 2> /dev/null | wc -l", "false & wait",
    "false | cat || exit 1", "echo $(cat nothing)",
    "sh -c 'gzip -dc cut.gz; grep a /dev/null' | cat",
    "for f in nothing /dev/null; do cat $f; done | cat"]
RIGHT = [
    "seq 3 | grep a | wc -l", "seq 999999 | cat | head -1", "rm x; echo a",
    "(trap '' PIPE; seq 999999 2>&-) | head -1", "grep -c a /dev/null; :",
    "echo /dev/null | xargs grep a | cat", "A=1 env /bin/grep a /dev/null|cat",
    "seq 2 | while read n; do [ $n = 1 ] && echo $n; done | cat",
    "f() { grep a; }; seq 2 | f | cat", "cmp -s cut.gz /dev/null | cat",
    "ls *.x 2> /dev/null | wc -l", "false | cat || true",
    "sh -c 'grep a /dev/null' | cat", "if false | cat; then echo a; fi",
    "false || echo b", "if false; then :; elif ! false; then echo c; fi",
    "sh -c 'exit 4'; echo $? | cat", "x=1; cd /; echo $x $PWD $# $0",
    "set -eu; test a = b && echo no; echo yes | cat; echo end",
    r"""echo 'a|b;' "c | $(echo ")" | cat)" \| a#b ${u:-x|y} $((1|(2))) # |""",
    "cat <<-'E' | tr a b; cat <<F\n\ta | $(\n\tE\n$((1 + 1)) ; )\nF\n:",
    "case $(echo b) in (a) : ;; b | c) echo d | cat\nesac; echo done fi }",
    r"echo `echo \`echo a\` | cat`; echo 'a\tb' \
      >| f 2>&1; <f cat", "trap 'echo end' EXIT; echo a | cat; exit 0",
    "for i in $(seq 20000); do :; done; echo $i", "IFS=0; echo a | cat; :",
    "sleep 99 & kill $!", "for a\ndo :; done; { echo a;}|(cat)"]
WRAPPERS = ["{ %s\n} | cat", "( %s\n)", "if true; then %s\nfi",
            'echo "$( %s\n)"', "g() { %s\n}; g", "case a in a) %s\n;; esac"]
NESTING = ["sh {file} a 'b c'", "bash {file}", "./{file} a", "sh -c {text}",
           "bash -c {text} name a"]
RUN_ALL = """
for i, command in enumerate(json(host.read("commands")) | list):
  try:
    t = sh.task("touch o\\(i); " + raw(command),
                reads: host.list("*.{gz,sh}"), writes: ["o\\(i)"], %s)
    print(toJson([t.output, t.errors]))
  catch (e: ShellError): print("null")
"""


class FailedStepsTest(shell.ShellTest):
    def setUp(self):
        super().setUp()
        numbers = "".join(f"{n}\n" for n in range(9999))
        self.write("cut.gz", gzip.compress(numbers.encode())[:9000])

    def outcomes(self, commands, options="strict: None"):
        self.write("commands", json.dumps(commands))
        done = self.assert_ok(self.code(RUN_ALL % options))
        self.logs = list(map(json.loads, done.text.splitlines()))
        return {command: "fails" if not log else
                "warns" if f"when o{i} was" in done.complaint else "passes"
                for i, (command, log) in enumerate(zip(commands, self.logs))}

    def assert_all(self, commands, outcome, *options):
        self.assertEqual(self.outcomes(commands, *options),
                         dict.fromkeys(commands, outcome))

    def test_a_pipe_that_has_lost_data_fails(self):
        self.assert_all(LOSING, "passes", "strict: False")
        self.assert_all(LOSING, "fails")
        self.assert_all(LOSING, "fails", "jail: False, ok: [0, 1]")

    def test_a_failed_line_fails_and_publishes_nothing(self):
        self.assert_all(FAILED_LINES, "fails")
        self.assertFalse(os.path.exists(self.path("o0")))
        self.assert_all(FAILED_LINES, "passes", "strict: False")
        self.assert_all(FAILED_LINES + ["rm x; :"], "fails", "strict: True")
        self.assert_fails(
            self.code('sh.task("cat gone; : > o", writes: ["o"])'),
            "`cat gone` ended with status 1: cat: gone: No")

    def test_a_task_with_a_warning_is_not_reused(self):
        self.scripts("", ["a=(1); false 2> log | cat"])
        task = 'sh.task("./s0.sh > o", ["s0.sh"], ["o"]%s).reason'
        self.assertIn("could not be checked", self.code(task % "").complaint)
        self.assertEqual(self.code(task % "").text, "it had a warning\n")
        self.assert_prints(task.replace("reason", "ran") % ", strict: False",
                           "False")

    def test_a_right_command_prints_what_the_shell_does(self):
        choose = seeds.generator("wrappers").sample
        commands = RIGHT + [a % (b % command) for command in RIGHT
                            for a, b in [choose(WRAPPERS, 2)]]
        self.assert_like_the_shell(commands)

    def assert_like_the_shell(self, commands):
        self.assert_all(commands, "passes")
        for command, log in zip(commands, self.logs):
            done = subprocess.run(["sh", "-c", command], cwd=self.folder,
                                  env=self.environment, capture_output=True,
                                  stdin=subprocess.DEVNULL, text=True)
            self.assertEqual(log, [done.stdout, done.stderr], command)

    def test_syntax_that_is_not_understood_is_left_to_the_shell(self):
        self.assert_all(["echo 'a", "if a | b", ":|! false", "$(" * 999, ")"],
                        "fails")
        self.assert_all(["{ " * 99 + ":" + "; }" * 99], "warns")

    def scripts(self, form, texts):
        """Returns a command for each text, which runs it in a nested shell."""
        paths = [self.write(f"s{i}.sh", f"#!/bin/bash\n{text}\n")
                 for i, text in enumerate(texts)]
        for path in paths:
            os.chmod(path, 0o755)
        return [form.format(file=os.path.basename(path),
                            text=shlex.quote(text))
                for path, text in zip(paths, texts)]

    def test_a_pipe_in_a_nested_shell_fails(self):
        texts = [each for each in LOSING if "9>" not in each]
        texts += ["sh s0.sh", "set -o pipefail; false | cat; :"]
        for form in NESTING:
            self.assert_all(self.scripts(form, texts), "fails")
        self.assert_fails(self.code('["a"] | sh.map("./s0.sh") | count'),
                          "`gzip -dc cut.gz` ended with status 1")

    def test_a_right_script_prints_what_the_shell_does(self):
        texts = [each for each in RIGHT if "20000" not in each] + [
            'echo "$0" "$@" $LINENO | cat >&2', "false; echo a",
            "echo a | gzip | zcat -v | zgrep a", "\nmissing || :; : | :",
            r'''sh -c "printf '%s\n' 'a\b' \"\$#\" | cat"''']
        for form in NESTING:
            self.assert_like_the_shell(self.scripts(form, texts))
        self.assert_like_the_shell(self.scripts("./{file} | head -1", [
            "trap '' PIPE; seq 999999 2>&- | cat 2>&-", "a=(1); echo a >&2",
            "a=(1); echo a | cat", "set -eo pipefail; a=(1); echo | cat >&2",
            "f() { echo a | cat; }; export -f f; bash -c f"]))

    def test_a_script_that_cannot_be_checked_fails_if_it_complains(self):
        pipe = LOSING[0]
        commands = self.scripts("./{file}", [
            pipe, "a=(1); " + pipe, "exec 9> lock; " + pipe, "cat gone; :",
            ": | :"])[1:4]
        commands += [
            "echo | xargs sh s0.sh", ". ./s0.sh",
            f'sh -c "{pipe} $u"', "cp s0.sh new; sh new", "sh < s0.sh",
            "d=d; mkdir d; cp s0.sh d/s4.sh; cd $d; sh s4.sh",
            "bash -eo pipefail -c ./s0.sh", '"$PWD/s0.sh"',
            'tool=./s0.sh; "$tool"',
            f"bash -c 'set -o pipefail; {pipe}; false || :'",
            f"bash -c 'set -o pipefail; a=(1); {pipe}; :'"]
        self.assert_all(commands, "fails")
        self.assert_all(["bash s1.sh 2> log"], "warns")
        self.assert_all(["bash s1.sh || true"], "passes")
        self.assert_all(commands, "passes", "strict: False")

    def test_a_strict_task_warns_of_a_silent_script_that_is_unchecked(self):
        commands = self.scripts("./{file}", [
            "a=(1); false | cat", "set -eo pipefail; a=(1); : | cat", ": | :"])
        for _ in range(2):
            self.assertEqual(
                list(self.outcomes(commands, "strict: True").values()),
                ["warns", "passes", "passes"])

    def test_a_script_whose_name_is_computed_cannot_be_checked(self):
        self.scripts("", [LOSING[0], LOSING[1]])
        env = 'env: {x: "./s0.sh", logs: "./s1.sh", SH: "sh", CAT: "cat"}'
        self.assert_all([
            'sh "$x"', '"$x"', 'env "${x}"', '. "$x"', 'eval "$x"',
            "$SH s0.sh", "for CAT in ./s0*; do $CAT; done", "$(echo ./s0*)",
            "CAT=cat; CAT=$x; $CAT", ". " + self.path("s0.sh")], "fails", env)
        self.assert_all(["$logs"], "warns", env)
        self.assert_all(["echo a | $CAT >&2", 'd=/bin; "$d/echo" a >&2',
                         'eval "$(: conda)"; echo a >&2'], "passes", env)

    def test_a_script_is_checked_in_a_sandbox(self):
        self.scripts("", LOSING[:1])
        for call in ('sh.task("%s > o", ["s0.sh", "cut.gz"], ["o"]).ran',
                     '["a"] | sh.map("%s") | count'):
            code = "sandbox({sh, fs, host, print}).run(() => %s)" % call
            self.assert_fails(self.code(code % "sh s0.sh"), "`gzip -dc cut")
            self.assert_fails(self.code(code % "x=s0.sh; sh $x"),
                              "could not be checked")
            muted = self.code(code.replace(", print", "")
                              % "x=s0.sh; sh $x 2> /dev/null")
            self.assertIn("sandbox caused a warning", muted.complaint)
            self.assertNotIn("gzip", muted.complaint)

    def test_a_row_with_a_quoted_line_break_is_never_cut(self):
        for row, is_open in (('1,"a ""b""\nc"\n', True), ('1,""\n', False),
                             ('1,12" disk\n', False), ('1,"a,"\n', False)):
            self.write("t.csv", "k,v\n" + row * 3)
            call = 'files("t.csv") | sh.map("%s", block: 1%s) | count'
            if is_open:
                self.assert_fails(self.code(call % ("cat", "")),
                                  "quoted CSV cell")
            else:
                self.assert_prints(call % ("cat", ""), "4")
            self.assert_ok(self.code(call % ("cat", ", strict: False")))
            self.assert_prints(
                'files("t.csv") | sh.map("wc -c", block: 1, header: True)'
                " | drop(1) | freq", f"{4 + len(row)}\t3")
        self.write("prose", '"Well, she said,\nit is late."\n')
        self.assert_prints('files("prose") | sh.map("cat", block: 1) | len',
                           "2")

    def test_each_function_checks_the_steps_of_a_pipe(self):
        cut = '"gzip -dc cut.gz | sort"'
        for form in ["sh(@) | len", "sh.lines(@) | count",
                     "stdin | sh(@) | count",
                     '["a"] | map(l => l) | sh.lines(@) | count',
                     "sh.run(@, ok: [0, 1]).status",
                     "sh.start(@, ok: [0, 1]).status.recv()"]:
            for jail_option in "", ", jail: False":
                with self.subTest(form + jail_option):
                    given = cut + jail_option
                    if "start" in form:
                        given = given.replace("sort", "wc -l")
                    self.assert_fails(self.code(form.replace("@", given)),
                                      "`gzip -dc cut.gz` ended with status 1")
                    self.assert_ok(self.code(
                        form.replace("@", given + ", strict: False")))
        self.assert_prints(
            'c = "(exit 3) | cat"\n'
            'row = sh.each(c, on: "here", ok: [0, 3])[0]\n'
            "print(sh.run(c).status, sh.start(c).status.recv(), row.state,"
            " row.status)", "3 3 failed 3")

    def test_ordinary_commands_print_what_the_shell_does(self):
        commands = [each for each in RIGHT if ">|" not in each]
        commands += ["false; echo a", "diff cut.gz /dev/null | wc -l"]
        self.write("commands", json.dumps(commands))
        done = self.assert_ok(self.code(
            'for c in json(host.read("commands")) | list:\n'
            '  print(toJson([sh(raw(c)), sh.lines(raw(c)) | count]))'))
        for command, line in zip(commands, done.text.splitlines(),
                                 strict=True):
            printed = subprocess.run(
                ["sh", "-c", command], cwd=self.folder, env=self.environment,
                capture_output=True, stdin=subprocess.DEVNULL,
                text=True).stdout
            self.assertEqual(json.loads(line),
                             [printed, printed.count("\n")], command)

    def test_a_strict_command_is_checked_like_a_task(self):
        for command in "false; echo a", "sh -c 'false | cat'":
            for name in "sh", "sh.lines":
                self.assert_fails(
                    self.code(f'{name}("{command}", strict: True)'),
                    "`false` ended")

    def test_a_block_is_checked_like_a_task(self):
        block = '["a", "b"] | sh.map("%s", block: 1%s) | count'
        self.assert_fails(self.code(block % ("gzip -d | cat", "")),
                          "lines 1 to 1", "`gzip -d` ended with status 1")
        self.assert_prints(block % ("false | cat", ", strict: False"), "0")
        self.assert_prints(block % ("grep a | cat", ""), "1")
        self.assert_fails(self.code(block % ("false; cat", "")),
                          "`false` ended")


def setUpModule():
    jail.require()


if __name__ == "__main__":
    unittest.main()
