#!/usr/bin/python3
"""What an earlier cell has made is never misread or lost when types change."""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

ITEM = "type Item = {name: String, price: %s}"
ORDER = "type Order = {id: Int, items: List[Item]}"
BOX = "type Box[T] = {label: T, order: Order}"
PRICE = 'print(Box(1, Order(1, [Item("pen", %s)])).order.items[0].price)'


class EarlierCells(shell.ShellTest):
    def cells(self, *cells):
        done = self.run_shell("--no-config", "-i",
                              stdin="\n\n".join(cells + ("",)).encode())
        self.assertEqual(done.status, 0, done.complaint)
        self.assertNotIn("internal error", done.complaint)
        text = done.text.replace("m31> ", "").replace("...> ", "")
        return text.split(), done.complaint

    def prints(self, expected, *cells):
        printed, errors = self.cells(*cells)
        self.assertEqual(printed, expected.split(), errors)
        return errors

    def test_a_type_follows_the_types_that_it_names(self):
        first = (ITEM % "Int", ORDER, BOX, PRICE % 2)
        self.prints("2 2.5", *first, ITEM % "Float", ORDER, BOX, PRICE % 2.5)
        self.prints("2 2.5", *first, ITEM % "Float", PRICE % 2.5)

    def test_an_edited_alias_or_sum_type(self):
        self.prints("1 a", "type Id = Int", "type R = {id: Id}",
                    "print(R(1).id)", "type Id = String", 'print(R("a").id)')
        self.prints("Red() Red()", "type Colour = Red() | Green()",
                    "type Pen = {c: Colour}", "print(Pen(Red).c)",
                    "type Colour = Blue() | Red() | Green()",
                    "print(Pen(Red).c)")

    def test_a_value_of_the_old_type_keeps_its_fields(self):
        errors = self.prints(
            "2 2", ITEM % "Int", ORDER, 'old = Order(1, [Item("pen", 2)])',
            ITEM % "Float", "fn total(o: Order): o.items[0].price",
            "print(old.items[0].price)", "print(total(old))", ITEM % "Int",
            "print(total(old))")
        self.assertIn("rerun the cell that created it", errors)

    def test_machine_code_reads_variables_after_a_stream_is_kept(self):
        self.environment["M31_JIT"] = "now"
        self.write("a.txt", "a b a\n")
        # The table of variables grows at one of these sizes.
        for count in range(20):
            others = "".join(f"v{i} = {i}; " for i in range(count))
            printed, _ = self.cells(
                f'{others}n = 1; s = files("a.txt"); n += 1',
                "print(n, count(s))")
            self.assertEqual(printed, ["2", "1"])

    def test_a_refused_cell_changes_no_type(self):
        self.prints("2", ITEM % "Int", ORDER, "fn id(o: Order): o.id",
                    "old = Order(2, [])", ITEM % "Float" + "; unknown",
                    "print(id(old))")

    def test_nested_empty_collections_are_filled(self):
        self.prints(
            '1 2 3 4', "x = {xs: [], ys: [[]], m: [:], bs: []}",
            "fn one(xs): 4", "optional: Int? = 2", 'x.xs.append(json("1"))',
            "x.ys[0].append(optional)", 'x.m[json("0")] = 3',
            "x.bs.insert(0, one([]))",
            "print(x.xs[0], x.ys[0][0], x.m[0], x.bs[0])")

    def test_a_stored_function_does_not_misread_a_variable(self):
        for cells in (
                ("xs = []", "f: fn() -> String = () => xs[0]",
                 "xs.append(77)", "print(f())"),
                ("g: fn(Any) -> Int = x => 1",
                 'f: fn() -> Int = () => g("a")',
                 "g: fn(Int?) -> Int = x => x ?? 0", "print(f())")):
            self.assertIn("TypeError", self.prints("", *cells))

    def test_a_name_whose_assignment_has_not_run_is_unknown(self):
        fail = 'fn fail(): raise ValueError("no")'
        for first in ("x = fail()", "x = 1 // 0", "if False: x = 1"):
            for use in ("print(x)", "x += 1", "x.a = 1"):
                self.assertIn("the name `x` is not known",
                              self.prints("", fail, first, use))

    def test_a_variable_is_read_after_a_loop_or_branch_changes_it(self):
        self.prints("6", "total = 0",
                    "(for n in 1..=3: total += n); print(total)")
        self.prints("0.0 3.5", "total = 0", "for order in [[1.5, 2.0], [3.0]]:"
                    " (print(total); total = 0; for x in order: total += x)")
        self.prints("1 a", "x = 1", 'for i in 0..2: (print(x); x = "a")')
        self.prints("1", "x = 1",
                    'try: (_ = 1 // 0; x = "a")\ncatch e: print(x)')
        self.prints("1", 'fn fail(): raise ValueError("no")', "x = 1",
                    "(if x > 1: x = fail()); print(x)")

    def test_a_function_sees_the_type_at_each_call(self):
        self.prints("1 a", "x = 1", "fn f(): x",
                    'print(f()); x = "a"; print(f())')
        self.prints("25.0 20", "rate = 2.5", "fn cost(n: Int): n * rate",
                    "print([10].map(cost)[0]); rate = 2; "
                    "print([10].map(cost)[0])")
        self.prints("1 a", "x = 1", "fn f(): x",
                    'for i in 0..2: (print(f()); x = "a")')

    def test_a_variable_keeps_its_value_if_it_is_not_assigned(self):
        self.prints("3", "t = [{a: 3, b: 0}]",
                    "t = t | map(r => {c: r.a // r.b})", "print(t[0].a)")
        self.prints("2", "f = x => x + 1",
                    "print(1 // 0); f = x => x * 100", "print(f(1))")
        self.prints("100", "f = x => x + 1",
                    "f = x => x * 100; print(1 // 0)", "print(f(1))")
        self.prints("30", "n = 30", 'if n < 0: n = "a"', "print(n + 0)")

    def test_a_failed_cell_widens_only_what_it_has_changed(self):
        self.prints("0 1.5 a", "a = 0; b = 0; xs = []",
                    "b += 1.5; _ = 1 // 0; a += 1.5; xs.append(1)",
                    'xs.append("a")', "print(a, b, xs[0])")

    def test_the_type_after_a_search_does_not_depend_on_the_data(self):
        for limit, found in ((1, "2"), (5, "none")):
            self.prints(found, "best = None",
                        f"for n in [1, 2]: if n > {limit}: best = n",
                        'print(match best: None => "none"; n: Int => show(n))')

    def test_a_declared_type_holds_for_the_values_that_fit(self):
        self.prints("False 6 None", "limit: Int? = None", "limit = 5",
                    "print(limit == None, limit + 1)", "limit = None",
                    "print(limit)")
        self.prints("[1.0] A", "xs: List[Float] = []", "xs = [1]", "print(xs)",
                    'xs = ["a"]', "print(xs[0].upper())")

    def test_a_failed_cell_narrows_nothing(self):
        self.prints("None None", "limit: Int? = None",
                    "_ = 1 // 0; limit = 5", "print(limit)",
                    "limit = 1; limit = None; _ = 1 // 0; limit = 5",
                    "print(limit)")

    def test_reading_an_empty_collection_leaves_its_type_open(self):
        self.prints("none 2", "m = [:]", 'print(m.get("a") ?? "none")',
                    'm["a"] = 1', 'print(m["a"] + 1)')

    def test_undo_skips_a_cell_that_has_changed_nothing(self):
        errors = self.prints("1", "x = 1", "x = 2", "x = show(1 // 0)",
                             ":undo", "print(x)")
        self.assertIn("undid [2]: x", errors)

    def test_an_optional_function_is_called_after_a_test(self):
        self.prints("2", "f: (fn(Int) -> Int)? = x => x + 1",
                    "if f != None: print(f(1))")

    def test_a_failed_call_keeps_its_change(self):
        self.prints("2", "fn attempt(var r): (r.n += 1; 1 // 0)", "r = {n: 0}",
                    "attempt(r)", "attempt(r)", "print(r.n)")


if __name__ == "__main__":
    unittest.main()
