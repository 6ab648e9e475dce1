#!/usr/bin/python3
"""box.load: a module that is only known at run time, confined to a sandbox."""
import unittest

import durable

LOAD = 'box.load("plug.m31", fn(String) -> String)'
EMPTY_BOX = "box = sandbox({}, limits: {time: 100ms, memory: 32mb})\n"


class Plugins(durable.DurableTest):
    def test_a_generic_function_gets_the_type_that_is_asked_for(self):
        self.write("plug.m31", "fn run(x): x + x\nfn three(a, b, c): [a, b, c]"
                   "\nfn hello(): print(\"hello\")\n")
        self.assert_prints(f"""box = sandbox({{print}})
print({LOAD}("ab"), box.load("plug.m31", fn(Int) -> Int)(4))
print(box.load("plug.m31", fn(Int, Int, Int) -> List[Int], "three")(1, 2, 3))
box.load("plug.m31", fn() -> None, name: "hello")()""",
                           "abab 8\n[1, 2, 3]\nhello")

    def test_a_bad_plugin_fails_alone_with_an_error_that_can_be_caught(self):
        header = "fn run(s: String) -> String:"
        for text, kind, said in [
            (header + " 1", "TypeError", "plug.m31:1"),
            (header + " (", "TypeError", "plug.m31:1"),
            ("fn run(n: Int) -> Int: n", "TypeError", "cannot be loaded as"),
            ("fn other(): 1", "TypeError", "run"),
            ('print("at the top")', "TypeError", "only contain definitions"),
            ("import private\n" + header + " s", "TypeError", "private"),
            ("\xff" * 99, "TypeError", "plug.m31"),
            (header + ' host.read("private.m31")', "Denied", "host"),
            (header + " (print(s); s)", "Denied", "print"),
            (header + "\n  while True: None\n  s", "LimitExceeded", "time"),
            (header + " run(s + s)", "LimitExceeded", "memory"),
            (header + ' raise errors.KeyError("k")', "KeyError", "k"),
        ]:
            with self.subTest(text):
                self.write("private.m31", "fn f(): 1")
                self.write("plug.m31", text + "\n")
                done = self.assert_ok(self.code(
                    f'{EMPTY_BOX}try: print({LOAD}("a"))\n'
                    f'catch (e: errors.{kind}): print(e.message)'))
                self.assertIn(said, done.text)

    def test_it_runs_with_the_rights_of_its_sandbox_and_not_its_caller(self):
        self.write("a.txt", "open")
        self.write("b.txt", "private")
        self.write("plug.m31", "fn run(path): shout(host.read(path))\n")
        done = self.code(f"""
box = sandbox({{host: host.only("{self.path("a.txt")}"),
               shout: (s: String) => upper(s)}})
read = {LOAD}
print(read("a.txt"))
print(read("b.txt"))""")
        self.assert_fails(done, "Denied")
        self.assertEqual(done.text, "OPEN\n")

    def test_it_shares_the_modules_of_the_program(self):
        self.write("shapes.m31", "type Shape = Dot() | Line(length: Int)\n"
                   "fn saved(): fs.read(\"/shape\")\n")
        self.write("plug.m31", "import shapes\nfn run(n): shapes.Line(n)\n")
        self.assert_prints(
            f'import shapes\n{EMPTY_BOX}'
            'make = box.load("plug.m31", fn(Int) -> shapes.Shape)\n'
            "print(make(3) == shapes.Line(3))", "True")

    def test_a_stored_text_that_has_changed_is_loaded_anew(self):
        stored = LOAD.replace("plug", "/m31/plug")
        self.assert_prints(EMPTY_BOX + f"""
fs.write("/m31/plug.m31", "fn run(s): upper(s)")
first = {stored}
fs.write("/m31/plug.m31", "fn run(s): s + s")
print(first("a"), {stored}("a"))""", "A aa")

    def test_mistakes(self):
        self.write("plug.m31", "fn run(s): s\n")
        self.assert_fails(self.code(EMPTY_BOX + LOAD.replace("plug", "no")),
                          "NotFound", "no.m31")
        self.assert_refused(self.code(EMPTY_BOX + 'box.load("plug.m31", Int)'),
                            "the type of a function")
        self.assert_fails(
            self.code(EMPTY_BOX + LOAD[:-1] + ', name: "run); exit(3")'),
            "ValueError")
        self.assert_fails(self.code(
            "fn inside() -> String:\n  box = sandbox({})\n"
            f'  {LOAD}("a")\nsandbox({{host, fs}}).run(inside)'), "Denied")

    def test_it_runs_on_agents(self):
        self.start_agent()
        self.write("plug.m31", "fn run(n: Int) -> Int: (0..n) | sum\n")
        done = self.on_agents(
            'sumTo = sandbox({}).load("plug.m31", fn(Int) -> Int)\n'
            "print([10, 100] | parallel(n => sumTo(n)))")
        self.assertEqual(self.assert_ok(done).text, "[45, 4950]\n")
        self.assertRegex(done.complaint, r"nodes: [1-9]\d* turns ran")

    def test_it_survives_a_restart_of_its_session_without_its_file(self):
        self.start_agent()
        self.write("plug.m31", "fn run(s): upper(s)\n")
        self.output(EMPTY_BOX + "shout = " + LOAD)
        self.write("plug.m31", "gone")
        self.kill_session()
        self.assertEqual(self.output('print(shout("a"))'), "A")


if __name__ == "__main__":
    unittest.main()
