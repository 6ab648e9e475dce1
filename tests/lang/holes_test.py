#!/usr/bin/python3
"""Random strings in each kind of hole reach a program, a query, a page or a
server exactly, or M31 refuses the hole."""
import html.parser
import http.server
import json
import os
import random
import shutil
import struct
import sys
import threading
import unittest
import urllib.parse

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

SEED = int(os.environ.get("M31_TEST_SEED") or 1)
ROUNDS = int(os.environ.get("M31_TEST_ROUNDS") or 150)
PIECES = [
    *"'\"\\$`\n\t ;&|<>()[]{}*?~#!=%+-/.,:a1é世\u202e\U0001f600",
    "$(echo x)",
    "${HOME}",
    "--",
    "/*",
    "*/",
    "''",
    "\\\n",
    "if",
    "END",
    "\nEND\n",
    "$$",
    "' or 1 --",
    "</p>",
    "&amp;",
    "%20",
]

# In each template, @ is the hole. It must return the value between < and >.
COMMANDS = [
    "printf '<%s>' @",
    "printf %s '<'@'>'",
    "printf %s '<@>'",
    'printf %s "<@>"',
    'v=@; printf %s "<$v>"',
    'e=; printf %s "<"$e@">"',
    'e=; printf %s "<$e@>"',
    "printf %s \"$(printf '<%s>' @)\"",
    'printf %s "$(printf %s "<@>")"',
    'for v in @; do printf %s "<$v>"; done',
    "printf '<%s>' @>&1",
    "case @ in @) printf '<%s>' @;; esac",
    'f() { printf %s "<$1>"; }; f @ # it\'s',
    "cat <<END >/dev/null\n'\nEND\nprintf '<%s>' @",
    "sh -c 'printf %s \"<$1>\"' sh @",
]
REFUSED_COMMANDS = [
    "echo $((@))",
    "echo ${a:-@}",
    'echo "${a:-"@"}"',
    "echo `echo @`",
    "cat <<END\n@\nEND",
    "cat <<'END'\n@\nEND",
    "cat <<@\na\n",
    "echo # @",
    "echo \\@",
    'echo "\\@"',
    "echo $@",
    "echo $'@'",
    "echo $[1 + @]",
    "echo >&@",
    "eval @",
    "trap 'echo @' EXIT",
    "sh -c @",
    'env bash -o pipefail -c "echo @"',
    "[[ @ -eq 1 ]]",
    "(( @ ))",
    "echo '@",
    "echo $(( $(echo @) ))",
]
QUERIES = [
    "select '<@>' as v",
    "select '<' || @ || '>' as v",
    "select case '@' when @ then '<@>' end as v",
    "select '<@>' as v /* ' */ where 'x@' in ('x', 'x' || @) -- '",
    (
        "with t(a, b) as (values (1, @), (2, @)) select '<' || b || '>' as v"
        " from t where a = 2 and b between @ and @"
    ),
    'select "a@" as v from (select \'<@>\' as "a@")',
]
REFUSED_QUERIES = [
    "select @",
    "select 1 -- @",
    "select /* @ */ 1",
    "select lower(@)",
    "select 1 order by @",
    "select 1 where 'a' in (select 1, @)",
    "select 1 where 'a' = @@",
]
REFUSED_BY = {
    "sqlite": ["select [@]"],
    "duckdb": [
        "select $$@$$",
        "select $a$ $$ '@' $a$",
        "select E'@'",
        "select /* /* */ '@' */ 1",
    ],
}
CALLS = {
    "sqlite": "sql([{a: 1}], code)",
    "duckdb": "duck.query(code, jail: False) | list",
}


def literal(template):
    return json.dumps(template).replace("@", "\\(v)")


def random_strings(count):
    chance = random.Random(SEED)
    return [
        "",
        *PIECES,
        *(
            "".join(chance.choices(PIECES, k=chance.randint(2, 6)))
            for _ in range(count)
        ),
    ]


class Page(html.parser.HTMLParser):
    def __init__(self, text):
        super().__init__()
        self.tags, self.text = [], ""
        self.feed(text)

    def handle_starttag(self, tag, attrs):
        self.tags.append((tag, attrs))

    def handle_data(self, data):
        self.text += data


class Echo(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(self.path.encode())


class Holes(shell.ShellTest):
    def results(self, values, expression, prelude="", kind="String"):
        """Returns the value of the expression for each `v`, or the message
        of its ValueError in a dict."""
        program = (
            f"{prelude}\nvalues: List[{kind}] ="
            ' json(host.read("values.json"))\nfor v in values:\n  try:'
            f" print(toJson([{expression}]))\n  catch (e: ValueError):"
            " print(toJson([{refused: e.message}]))\n"
        )
        self.write("values.json", json.dumps(values))
        done = self.assert_ok(
            self.run_shell(self.write("program.m31", program), timeout_s=300)
        )
        return [json.loads(line)[0] for line in done.out.splitlines()]

    def assert_refused(self, call, templates):
        """Each is refused by the checker if it is in the call, and otherwise
        when it runs."""
        for template in templates:
            with self.subTest(template):
                done = self.code(
                    'v = "a"\n' + call.replace("code", literal(template))
                )
                self.assertEqual(done.status, 2, done.complaint)
                self.assertNotIn("expected Code", done.complaint)
                found = self.results(
                    ["a"],
                    f"run({literal(template)})",
                    f"fn run(code: Code): {call}",
                )
                self.assertIn("refused", found[0])

    def test_programs_receive_each_value(self):
        values = random_strings(ROUNDS)
        script = ", ".join(
            literal(each + "\nprintf '\\0'") for each in COMMANDS
        )
        for name in filter(shutil.which, ["dash", "bash"]):
            with self.subTest(name):
                found = self.results(
                    values,
                    f"run([{script}])",
                    (
                        f'fn run(lines: List[Code]):\n  sh("{name} -c'
                        ' \'\\(join(lines, "\\n"))\'", jail: False)'
                    ),
                )
                self.assertEqual(
                    found, [f"<{value}>\0" * len(COMMANDS) for value in values]
                )

    def test_a_list_is_one_argument_for_each_item(self):
        values = random_strings(ROUNDS)
        lists = [values[i:i + i % 4] for i in range(0, len(values), 3)]
        found = self.results(
            lists,
            "sh(\"printf '%s\\\\0' first \\(v)\", jail: False)",
            kind="List[String]",
        )
        self.assertEqual([each.split("\0")[1:-1] for each in found], lists)

    def test_a_listed_file_is_not_an_option(self):
        self.write("-n", "text")
        self.assert_prints(
            'sh("cat \\(host.list("*n"))", jail: False)', "text"
        )

    def test_a_command_refuses_what_it_cannot_quote(self):
        self.assert_refused("sh(code, jail: False)", REFUSED_COMMANDS)
        self.assertIn(
            "NUL",
            self.results(["a\0b"], 'sh("echo \\(v)", jail: False)')[0][
                "refused"
            ],
        )

    def rows_of(self, engine, values, pieces, kind="String"):
        """Runs the queries for all values as few statements, because each
        start of an engine takes time."""
        batches = [
            values[i:i + 400 // len(pieces)]
            for i in range(0, len(values), 400 // len(pieces))
        ]
        prelude = (
            f"fn queries(v: {kind}) -> List[Code]:"
            f" [{', '.join(map(literal, pieces))}]\nfn run(values:"
            f' List[{kind}]):\n  all: List[Code] = ["select \\(i) as i, v'
            ' from (\\(q)\\n)" for i, q in enumerate(flatMap(values,'
            ' queries))]\n  code = join(all, " union all ") + " order by'
            f' i"\n  {CALLS[engine]} | map(.v)'
        )
        return [
            value
            for batch in self.results(
                batches, "run(v)", prelude, f"List[{kind}]"
            )
            for value in batch
        ]

    def engines(self):
        return ["sqlite", "duckdb"] if shell.HAS_DUCKDB else ["sqlite"]

    def test_queries_receive_each_value(self):
        values = random_strings(ROUNDS)
        for engine in self.engines():
            with self.subTest(engine):
                self.assertEqual(
                    self.rows_of(engine, values, QUERIES),
                    [f"<{v}>" for v in values for _ in QUERIES],
                )

    def test_queries_receive_each_float(self):
        chance = random.Random(SEED)
        values = [
            chance.uniform(-1, 1) * 10.0 ** chance.randint(-20, 20)
            for _ in range(ROUNDS * 4)
        ] + [0.1, 2.0]
        for engine in self.engines():
            with self.subTest(engine):
                found = self.rows_of(
                    engine, values, ["select 0-@ as v"], "Float"
                )
                self.assertEqual(
                    [struct.pack("d", -each) for each in found],
                    [struct.pack("d", v) for v in values],
                )

    def test_dates_and_times_compare_as_values(self):
        prelude = (
            'at = time.parse("2026-03-01T13:00:00+01:00"); day ='
            " time.date(2026, 3, 1); no = False\nrows = [{at: at + 1h * i,"
            " day: day + i, b: i > 0} for i in -1..=1]\n"
        )
        query = (
            '"select count(*) as n from rows where \\"at\\" >= \\(at) and day'
            ' <= \\(day) and b = \\(no)"'
        )
        for engine in self.engines():
            call = (
                f"sql(rows, {query})"
                if engine == "sqlite"
                else f"duck.query(rows, {query}, jail: False)"
            )
            self.assert_prints(
                f"{prelude}print(first({call}).n)", "1", TZ="Asia/Tokyo"
            )
        if shell.HAS_DUCKDB:
            zoned = (
                "select timestamptz '2026-03-01 12:00:00Z' = \\(at) as a,"
                " hour(\\(at) - interval 1 hour) as b"
            )
            self.assert_prints(
                f'{prelude}print(first(duck.query("{zoned}", jail: False)))',
                "{a: True, b: 11}",
                TZ="Asia/Tokyo",
            )

    def test_a_query_refuses_what_it_cannot_quote(self):
        for engine in self.engines():
            self.assert_refused(
                CALLS[engine], REFUSED_QUERIES + REFUSED_BY[engine]
            )

    def test_pages_show_each_value(self):
        values = random_strings(ROUNDS)
        found = self.results(
            values,
            "html(" + literal("<!-- @ --><p a='@' b=\"@\">@</p>") + ").text",
        )
        for value, text in zip(values, found, strict=True):
            page = Page(text)
            self.assertEqual(
                (page.tags, page.text),
                ([("p", [("a", value), ("b", value)])], value),
            )

    def serve(self):
        server = http.server.HTTPServer(("127.0.0.1", 0), Echo)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return f'base = "http://127.0.0.1:{server.server_port}"'

    def test_servers_receive_each_value(self):
        values = random_strings(ROUNDS)
        found = self.results(
            values,
            'http.get("\\(base)/a/\\(v)/b?q=\\(v)&n=5").text()',
            self.serve(),
        )
        for value, target in zip(values, found, strict=True):
            if isinstance(target, dict):
                self.assertTrue(
                    "%20" in value or {".", ".."} & set(value.split("/")),
                    (value, target),
                )
                continue
            path, _, query = target.partition("?")
            self.assertEqual(urllib.parse.unquote(path), f"/a/{value}/b")
            self.assertEqual(
                urllib.parse.parse_qsl(query, keep_blank_values=True),
                [("q", value), ("n", "5")],
            )

    def test_an_encoded_value_is_not_encoded_again(self):
        prelude = (
            self.serve()
            + "\nfn get(v: String):\n  e = urlEncode(v)\n  url: Code ="
            ' "\\(base)/?q=\\(v)"\n'
        )
        urls = [
            '"\\(base)/?q=\\(urlEncode(v))"',
            '"\\(base)/?q=\\(e)"',
            'base + "/?q=" + e',
            'base + "/?q=\\(v)"',
            "url",
            '"\\(base)/?\\(raw("q=a%20%26b"))"',
        ]
        prelude += (
            "  [" + ", ".join(f"http.req({url}).text()" for url in urls) + "]"
        )
        self.assertEqual(
            self.results(["a &b"], "get(v)", prelude),
            [["/?q=a%20%26b"] * len(urls)],
        )
        self.assertIn(
            "whole parameters",
            self.results(["a=1&b=2"], 'http.get("\\(base)/?\\(v)")', prelude)[
                0
            ]["refused"],
        )

    def test_a_url_in_a_variable_is_encoded(self):
        start = self.serve() + '\nv = "a &b#"\n'
        for code in [
            'u = "\\(base)/?q=\\(v)"; http.get(u)',
            'u: String = base + "/?q=\\(v)"; u | http.get',
            'u = "\\(base)/"; u += "?q=\\(v)"; http.get(u)',
            'u = "\\(base)/?q=\\(urlEncode(v))"; http.get(u)',
            'u = "\\(base)/?q=\\(v)"; w = u; http.get(w)',
            'u = "\\(base)/?q=\\(v)"; u = http.get(u).url; http.get(u)',
            'u = "\\(base)/?q=\\(v)"\nfn f(): http.get(u)\nf()',
            'fn f():\n  u = "\\(base)/?q=\\(v)"\n  http.get(u)\nf()',
            'u: Code = ""; u = "\\(base)/?q=\\(v)"; http.get(u)',
        ]:
            with self.subTest(code):
                self.assert_prints(start + code + " | text", "/?q=a%20%26b%23")
        self.assert_prints(
            start + 'u = "x/\\(v)"\nfn f(u): http.get(u)\nu', "x/a &b#"
        )

    def test_a_url_of_an_earlier_cell_is_refused(self):
        done = self.run_shell(
            "-i",
            stdin=(
                self.serve() + '\nv = "a&b"; n = 5\nu = "\\(base)/?q=\\(v)"\n'
                'w = "\\(base)/?n=\\(n)"\nhttp.get(u)\nhttp.get(w).text()\n'
            ).encode(),
        )
        self.assertIn("`u: Code = ..`", done.complaint)
        self.assertIn("/?n=5", done.text)

    def test_a_stream_of_rows_saves_code_as_text(self):
        for name in "a.csv", "a.jsonl":
            self.assert_prints(
                '"x" | lines | map(v => {c: raw(v), n: 1})'
                f' | host.save("{name}")\nprint(files("{name}")'
                f" | {name[2:6]} | map(.c) | list)",
                '["x"]',
            )

    def test_the_quick_fix_makes_a_command_safe(self):
        for code in [
            'sh("printf %s " + name, jail: False)',
            'c = "printf %s \\(name)"; sh(c, jail: False)',
            'fn run(c): sh(c, jail: False)\nrun("printf %s \\(name)")',
            'fn run(c: String): sh(c, jail: False)\nrun("printf %s \\(name)")',
        ]:
            with self.subTest(code):
                code = f'name = join(["a", "b"], "  ")\n{code}\n'
                found = json.loads(
                    self.run_shell(
                        "check", "--json", self.write("p.m31", code)
                    ).text
                )
                (edit,) = [edit for each in found for edit in each["edits"]]
                begin, end = (
                    edit["span"][side]["offset"] for side in ("begin", "end")
                )
                self.assert_prints(
                    code[:begin] + edit["text"] + code[end:], "a  b"
                )


if __name__ == "__main__":
    unittest.main()
