#!/usr/bin/python3
"""What an earlier cell has made is never misread after its type changes."""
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

    def test_a_variable_whose_assignment_raised_has_no_value(self):
        fail = ('fn fail(): raise ValueError("no")', "x = fail()")
        for use in ("print(x)", "x += 1", "x.a = 1"):
            self.assertIn("x is read before it has a value",
                          self.prints("", *fail, use))

    def test_an_optional_function_is_called_after_a_test(self):
        self.prints("2", "f: (fn(Int) -> Int)? = x => x + 1",
                    "if f != None: print(f(1))")

    def test_a_failed_call_keeps_its_change(self):
        self.prints("2", "fn attempt(var r): (r.n += 1; 1 // 0)", "r = {n: 0}",
                    "attempt(r)", "attempt(r)", "print(r.n)")


if __name__ == "__main__":
    unittest.main()
