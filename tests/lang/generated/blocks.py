"""Statements as trees, which can be written, run in the model and reduced."""
import collections
import itertools

# Each block follows the string of `lines` with the same index, which can have
# several lines. `step(values, output, *blocks)` runs the statement. It
# receives the blocks as functions, so that it can also run a reduced copy.
Statement = collections.namedtuple("Statement", "lines step blocks",
                                   defaults=((),))


def simple(code, step):
    return Statement((code,), step)


def run(block, values, output):
    for statement in block:
        statement.step(values, output, *[
            lambda values, inner=inner: run(inner, values, output)
            for inner in statement.blocks])


def lines_of(block):
    for statement in block:
        for code, inner in itertools.zip_longest(statement.lines,
                                                 statement.blocks):
            lines = code.split("\n")
            yield from lines
            if inner is not None:
                indent = "    " if lines[-1].startswith(" ") else "  "
                body = lines_of(inner) if inner else ["_ = 0"]
                yield from (indent + line for line in body)


def reductions(block):
    """Yields the block with one statement removed or replaced by its body."""
    for i in reversed(range(len(block))):
        before, statement, after = block[:i], block[i], block[i + 1:]
        yield before + after
        for j, inner in enumerate(statement.blocks):
            yield before + inner + after
            for smaller in reductions(inner):
                blocks = list(statement.blocks)
                blocks[j] = smaller
                yield before + [statement._replace(blocks=blocks)] + after
