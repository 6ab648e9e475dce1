"""Generates whole programs."""
import collections
import re

from . import blocks, model
from .scopes import whole
from .statements import Statements, guarded, printing

# A program is the top level of a script, the body of a function, or a series
# of cells. Cells only fill lists, and never give a variable another type.
LAYOUTS = ("script",) * 5 + ("function",) * 4 + ("cells",)
CELL_FORMS = ("list_addition", "list_addition", "printing")
MAX_OUTPUT = 4000


class Program(collections.namedtuple("Program",
                                     "number layout functions body")):
    """`functions` maps the text after the name of a function to that name."""

    def source(self):
        lines = list(blocks.lines_of(self.body))
        if self.layout == "function":
            lines = [f"fn main_{self.number}():",
                     *("  " + line for line in [*lines, "None"]),
                     f"main_{self.number}()"]
        text = "".join(line + "\n" for line in lines)
        used = set(re.findall(r"\bf\d\w+", text))
        for rest, name in reversed(self.functions.items()):
            if name in used:
                text = f"fn {name}{rest}\n{text}"
                used.update(re.findall(r"\bf\d\w+", rest))
        return text

    def expected(self):
        output = []
        blocks.run(self.body, {}, output)
        return "".join(line + "\n" for line in output)

    def reductions(self):
        """Yields smaller programs that the model can still run."""
        for body in blocks.reductions(self.body):
            smaller = self._replace(body=body)
            try:
                smaller.expected()
            except (*model.RAISED, model.Unusable, KeyError, TypeError):
                continue
            yield smaller


class Builder:
    """Runs each statement as it is generated, and rejects most that raise."""

    def __init__(self, writer, may_raise):
        self.writer, self.may_raise = writer, may_raise
        self.scope, self.values, self.body = [], {}, []

    def add(self, forms=None):
        while True:
            before = [(each, each.known) for each in self.scope]
            statement = self.writer.statement(self.scope, 2, forms)
            if self.accepts(statement, len(self.scope) > len(before)):
                return
            del self.scope[len(before):]
            for variable, known in before:
                variable.known = known

    def accepts(self, statement, declares):
        values, output = dict(self.values), []
        try:
            blocks.run([statement], values, output)
        except model.Unusable:
            return False
        except model.RAISED as error:
            share = 0.15 if isinstance(error, model.Missing) else 1
            if declares or not (self.may_raise
                                and self.writer.sometimes(share)):
                return False
            statement = guarded([statement])
        if sum(map(len, output)) > MAX_OUTPUT:
            return False
        self.values = values
        self.body.append(statement)
        return True


def generate(chance, number):
    layout = chance.choice(LAYOUTS)
    is_cells = layout == "cells"
    writer = Statements(chance, f"_{number}", only_lists_have_holes=is_cells)
    builder = Builder(writer, may_raise=not is_cells)
    for _ in range(chance.randint(1, 3)):
        builder.add(("declaration",))
    for _ in range(chance.randint(2, 5)):
        builder.add(CELL_FORMS if is_cells else None)
    results = [printing(writer.reading(whole(each))) for each in builder.scope]
    return Program(number, layout, writer.functions, builder.body + results)
