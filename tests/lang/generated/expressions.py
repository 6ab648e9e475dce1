"""Generates an expression of a given type, with its meaning in the model.

Expressions have no effects, but a lookup can raise. Each method of `FORMS`
returns None if it does not apply to the type or to the scope."""
import collections
import json

from . import literals, model, types
from .scopes import Access, Variable, places_in, without
from .types import ANY, BOOL, FLOAT, INT, NEVER, NONE, STRING, spelled

# `known` is the inferred type, and `run` maps the variables to the value.
Expression = collections.namedtuple("Expression", "code known run")

# How an expression's type may differ from its target: not at all, by holes, or
# in any way that converts to a place which already has the target type.
EXACT, HOLES, FITS = range(3)

FORMS = (("constructed",) * 5 + ("read",) * 6 + ("called", "mapped") * 3
         + ("generic",) * 3 + ("computed",) * 2
         + ("chosen", "defaulted", "tested", "matched", "selected"))


def constant(value, known):
    return Expression(model.shown(value), known, lambda _: value)


def from_json(value):
    return Expression(f"json('{json.dumps(value)}')", ANY, lambda _: value)


def applied(form, known, function, *operands):
    return Expression(
        form.format(*(each.code for each in operands)), known,
        lambda values: function(*[each.run(values) for each in operands]))


def listed(form, known, build, items):
    return applied(form.replace("_", ", ".join(["{}"] * len(items))), known,
                   lambda *parts: build(parts), *items)


def conditional(known, test, yes, no):
    return Expression(
        f"(if {test.code}: {yes.code} else: {no.code})", known,
        lambda values: (yes if test.run(values) else no).run(values))


def literal_type(target, parts, mode):
    """A literal takes the type that its place requires, if there is one."""
    return target if mode == FITS else target._replace(parts=tuple(parts))


class Expressions:
    """All names end in `suffix`, so that programs can share a process. With
    `only_lists_have_holes`, the only holes are the items of empty lists."""

    def __init__(self, chance, suffix, only_lists_have_holes=False):
        self.chance, self.suffix = chance, suffix
        self.only_lists_have_holes = only_lists_have_holes
        self.functions, self.names = {}, 0

    def sometimes(self, share):
        return self.chance.random() < share

    def name(self, prefix):
        self.names += 1
        return f"{prefix}{self.names}{self.suffix}"

    def define(self, rest):
        """Adds a function, given the text after its name. Returns the name."""
        if rest not in self.functions:
            self.functions[rest] = self.name("f")
        return self.functions[rest]

    def type(self, depth):
        return types.random_type(self.chance, depth)

    def place(self, scope, is_wanted, for_writing=False):
        found = list(filter(is_wanted, places_in(scope, for_writing)))
        return self.chance.choice(found) if found else None

    def key(self, type_):
        return constant(self.chance.choice(literals.keys(type_)), type_)

    def index(self, collection):
        if collection.kind == "Map":
            return self.key(collection.parts[0])
        return constant(self.chance.choice((0, 0, -1, -1, 1)), INT)

    def access(self, place, index=None):
        code, type_, keys = place.root.name, place.root.target, []
        for position in place.path:
            if type_.kind == "record":
                key = constant(type_.names[position], STRING)
                code += "." + type_.names[position]
            else:
                key = (constant(position, INT) if type_.kind == "tuple"
                       else (index or self.index)(type_))
                code += f"[{key.code}]"
            keys.append(key.run)
            type_ = type_.parts[position]
        return Access(code, place.root.name, keys)

    def reading(self, place):
        access = self.access(place)
        return Expression(access.code, place.known, access.read)

    def make(self, target, scope, depth, mode=EXACT):
        forms = FORMS if depth > 0 else ("constructed", "read")
        while True:
            form = getattr(self, self.chance.choice(forms))
            made = form(target, scope, depth - 1, mode)
            if made and not (mode == FITS
                             and types.needs_conversion(made.known, target)):
                return made

    def operand(self, scope, depth, kinds):
        """Returns an exact expression of one of these kinds, and the scope
        without its variable, which a test of the expression would narrow."""
        place = self.place(scope, lambda p: p.is_exact and not p.is_narrowed
                           and p.target.kind in kinds)
        if place and self.sometimes(0.7):
            return self.reading(place), without(scope, place.root)
        while (type_ := self.type(2)).kind not in kinds:
            pass
        return self.make(type_, [], depth), scope

    def read(self, target, scope, _depth, mode):
        place = self.place(scope, lambda p: p.target == target
                           and (mode == FITS or not p.is_narrowed)
                           and (mode != EXACT or p.is_exact))
        return place and self.reading(place)

    def constructed(self, target, scope, depth, mode):
        kind = target.kind
        may_be_hole = mode == FITS or mode == HOLES and (
            kind == "List" or not self.only_lists_have_holes)
        if may_be_hole and self.sometimes(0.45 if mode == HOLES else 0.2):
            if hole := self.hole(target):
                return hole
        if kind in ("optional", "union"):
            return self.alternative(target, scope, depth, mode)
        if kind in ("tuple", "record"):
            return self.product(target, scope, depth, mode)
        if target.parts:
            return self.collection(target, scope, depth, mode)
        if target == ANY:
            return self.dynamic(scope, depth, mode)
        value = literals.scalar(self.chance, target)
        if mode == FITS and target == FLOAT and self.sometimes(0.3):
            return constant(value - 0.5, FLOAT)._replace(code=str(int(value)))
        return constant(value, target)

    def hole(self, target):
        empty = target._replace(parts=(NEVER,) * len(target.parts))
        if target.kind == "Set":
            return constant(model.Set(), empty)._replace(code="Set()")
        if target.kind in ("List", "Map"):
            return constant([] if target.kind == "List" else {}, empty)
        return constant(None, NONE) if types.can_be_none(target) else None

    def alternative(self, target, scope, depth, mode):
        choices = list(types.members(target))
        self.chance.shuffle(choices)
        branches = [
            constant(None, NONE) if each == NONE else
            self.make(each, scope, depth)
            for each in choices[:1 if mode == FITS else None]]
        made = branches.pop()
        for branch in branches:
            made = conditional(target, self.make(BOOL, scope, 0), branch, made)
        return made

    def product(self, target, scope, depth, mode):
        parts = [self.make(each, scope, depth, mode) for each in target.parts]
        known = literal_type(target, [each.known for each in parts], mode)
        if target.kind == "tuple":
            return listed("(_)", known, tuple, parts)
        fields = [f"{name}: {{{i}}}" for i, name in enumerate(target.names)]
        if mode == FITS and self.sometimes(0.3):
            self.chance.shuffle(fields)
        return applied("{{" + ", ".join(fields) + "}}", known,
                       lambda *all_: model.Record(zip(target.names, all_)),
                       *parts)

    def collection(self, target, scope, depth, mode):
        count = self.chance.choice((1, 2, 2))
        if target.kind == "Set" or mode == HOLES and count > 1:
            mode = EXACT
        items = [self.make(target.parts[-1], scope, depth, mode)
                 for _ in range(count)]
        known = literal_type(target, [*target.parts[:-1], items[0].known],
                             mode)
        if target.kind == "List":
            return listed("[_]", known, list, items)
        if target.kind == "Set":
            return listed("Set([_])", known,
                          lambda all_: model.Set(dict.fromkeys(all_)), items)
        keys = self.chance.sample(literals.keys(target.parts[0]), count)
        form = ", ".join(model.shown(key) + ": {}" for key in keys)
        return applied(f"[{form}]", known,
                       lambda *all_: dict(zip(keys, all_)), *items)

    def dynamic(self, scope, depth, mode):
        if self.sometimes(0.7):
            return from_json(literals.document(self.chance, ANY))
        if mode == FITS:
            return self.make(self.chance.choice(types.KEYS), scope, depth)
        inner = self.make(self.type(1), scope, depth)
        return applied(self.define("(x: Any) -> Any: x") + "({})", ANY,
                       lambda x: x, inner)

    def called(self, target, scope, depth, mode):
        """Calls a new function. Each of its types is declared or inferred."""
        inner, arguments, heads = [], [], []
        for _ in range(self.chance.randrange(3)):
            type_ = self.chance.choice((target, *target.parts, self.type(1)))
            is_declared, name = self.sometimes(0.4), self.name("p")
            given = self.make(type_, scope, depth - 1,
                              FITS if is_declared else HOLES)
            inner.append(Variable(name, type_,
                                  type_ if is_declared else given.known))
            heads.append(name + f": {spelled(type_)}" * is_declared)
            arguments.append(given)
        is_declared = self.sometimes(0.3)
        body = self.make(target, inner, depth,
                         FITS if is_declared else min(mode, HOLES))
        result = f" -> {spelled(target)}" * is_declared
        name = self.define(f"({', '.join(heads)}){result}: {body.code}")
        names = [each.name for each in inner]
        return applied(name + f"({', '.join(['{}'] * len(names))})",
                       target if is_declared else body.known,
                       lambda *all_: body.run(dict(zip(names, all_))),
                       *arguments)

    def generic(self, target, scope, depth, _mode):
        """Calls a function that has a type parameter."""
        first = target.parts[0] if target.parts else None
        choices = [("(x: T) -> T: x", lambda x: x, target),
                   ("(xs: List[T], x: T) -> T: if len(xs) > 1: xs[1] else: x",
                    lambda xs, x: (xs[1:] or [x])[0],
                    types.list_of(target), target)]
        if target.kind == "optional":
            choices = [("(xs: List[T]) -> T?: if len(xs) > 0: xs[-1] "
                        "else: None", lambda xs: xs[-1] if xs else None,
                        types.list_of(first))]
            if first.kind == "List":
                choices.append(("(xs: List[T]) -> List[T]?: if len(xs) > 1: "
                                "xs else: None",
                                lambda xs: xs if len(xs) > 1 else None, first))
        elif target.kind == "List":
            choices.append(("(x: T) -> List[T]: [x, x]", lambda x: [x, x],
                            first))
        elif target.kind == "union" and target.parts[1:] == (STRING,):
            choices = [('(x: T, c: Bool) -> T | String: if c: x else: "p"',
                        lambda x, c: x if c else "p", first, BOOL)]
        text, function, *parameters = self.chance.choice(choices)
        arguments = [self.make(each, scope, depth) for each in parameters]
        form = f"({', '.join(['{}'] * len(arguments))})"
        return applied(self.define("[T]" + text) + form, target, function,
                       *arguments)

    def mapped(self, target, scope, depth, mode):
        """Builds a list or a map by applying a lambda to another one."""
        if target.kind not in ("List", "Map"):
            return None
        forms = (("map", "for", "flatMap") if target.kind == "List"
                 else ("mapValues", "toMap"))
        form = self.chance.choice(forms)
        item = target.parts[0] if form == "toMap" else self.type(1)
        source = self.make(types.map_of(target.parts[0], item)
                           if form == "mapValues" else types.list_of(item),
                           scope, depth - 1)
        name = self.name("x")
        body = self.make(target if form == "flatMap" else target.parts[-1],
                         [*scope, Variable(name, item, item)], depth,
                         min(mode, HOLES))
        code, build = {
            "map": ("({0} | map({1} => {2}))", lambda xs, f: list(map(f, xs))),
            "for": ("[{2} for {1} in {0}]", lambda xs, f: list(map(f, xs))),
            "flatMap": ("({0} | flatMap({1} => {2}))",
                        lambda xs, f: [y for x in xs for y in f(x)]),
            "mapValues": ("({0} | mapValues({1} => {2}))",
                          lambda m, f: {k: f(v) for k, v in m.items()}),
            "toMap": ("({0} | map({1} => ({1}, {2})) | toMap)",
                      lambda xs, f: {x: f(x) for x in xs})}[form]
        return Expression(
            code.format(source.code, name, body.code),
            body.known if form == "flatMap" else
            target._replace(parts=(*target.parts[:-1], body.known)),
            lambda values: model.bounded(build(
                source.run(values), lambda x: body.run({**values, name: x}))))

    def computed(self, target, scope, depth, _mode):
        def two(type_):
            return [self.make(type_, scope, depth) for _ in range(2)]

        if target == INT and self.sometimes(0.5):
            whole, _ = self.operand(scope, depth, ("List", "Map", "Set"))
            return applied("len({})", INT, len, whole)
        if target.kind in ("Int", "Float", "String", "List"):
            return applied("({} + {})", target,
                           lambda a, b: model.bounded(a + b), *two(target))
        if target == BOOL:
            type_ = self.chance.choice((INT, FLOAT, STRING))
            if self.sometimes(0.5):
                return applied("({} < {})", BOOL, lambda a, b: a < b,
                               *two(type_))
            type_ = self.chance.choice((type_, types.list_of(type_)))
            return applied("({} == {})", BOOL, lambda a, b: a == b,
                           *two(type_))
        if target.kind == "optional" and self.sometimes(0.4):
            record = types.Type("record", target.parts, types.FIELDS[:1])
            return applied("{}?.a", target, lambda x: x and x["a"],
                           self.make(types.optional(record), scope, depth))
        if target.kind == "optional":
            key = self.chance.choice(types.KEYS)
            whole = self.make(types.map_of(key, target.parts[0]), scope, depth)
            return applied("{}.get({})", target, dict.get, whole,
                           self.key(key))
        if target.kind == "record":
            i = self.chance.randrange(len(target.names))
            name = target.names[i]
            return applied("{{...{}, " + name + ": {}}}", target,
                           lambda whole, part: model.replaced(whole, [name],
                                                              part),
                           self.make(target, scope, depth),
                           self.make(target.parts[i], scope, depth))
        return None

    def exact_or_empty(self, target, scope, depth):
        """Returns an expression that can be combined with an exact one."""
        if target.kind in ("List", "Map", "optional") and self.sometimes(0.4):
            return self.hole(target)
        return self.make(target, scope, depth)

    def chosen(self, target, scope, depth, _mode):
        branches = [self.make(target, scope, depth),
                    self.exact_or_empty(target, scope, depth)]
        self.chance.shuffle(branches)
        return conditional(target, self.make(BOOL, scope, depth), *branches)

    def defaulted(self, target, scope, depth, _mode):
        if types.can_be_none(target):
            return None
        left = self.make(types.optional(target), scope, depth)
        right = self.exact_or_empty(target, scope, depth)

        def run(values):
            value = left.run(values)
            return right.run(values) if value is None else value
        return Expression(f"({left.code} ?? {right.code})", target, run)

    def tested(self, target, scope, depth, _mode):
        """Calls a function that tests an untyped parameter for None."""
        if types.can_be_none(target):
            return None
        name = self.define("(d, x = None): if x == None: d else: x")
        given = self.chance.choice(((), (target,), (types.optional(target),)))
        arguments = [self.make(each, scope, depth)
                     for each in (target, *given)]
        return applied(name + ("({}, {})" if given else "({})"), target,
                       lambda d, x=None: d if x is None else x, *arguments)

    def patterns(self, type_):
        """Returns the arms of a match. Each has a pattern, the kind of value
        that it accepts (None for all), and the variables that it binds."""
        choices = list((INT, STRING, BOOL, NONE) if type_ == ANY
                       else types.members(type_))
        self.chance.shuffle(choices)
        has_default = type_ == ANY or self.sometimes(0.4)
        arms = []
        for each in choices[:-1] if has_default else choices:
            name = self.name("m")
            arms.append(("None", "None", []) if each == NONE else
                        (f"{name}: {spelled(each)}", each.kind,
                         [Variable(name, each, each)]))
        return arms + [("_", None, [])] * has_default

    def matched(self, target, scope, depth, _mode):
        subject, scope = self.operand(scope, depth,
                                      ("optional", "union", "Any"))
        arms = self.patterns(subject.known)
        bodies = [self.make(target, scope + bound, depth)
                  for _, _, bound in arms]
        code = "; ".join(f"{arm[0]} => {body.code}"
                         for arm, body in zip(arms, bodies))
        return Expression(
            f"(match {subject.code}: {code})", target,
            lambda values: bodies[select_arm(arms, subject, values)].run(
                values))

    def selected(self, target, scope, depth, mode):
        """Takes a part of a tuple or a record that is not in a variable."""
        kind = self.chance.choice(("tuple", "record"))
        names = types.FIELDS[:2] if kind == "record" else ()
        whole = self.make(types.Type(kind, (self.type(1), target), names),
                          scope, depth, min(mode, HOLES))
        form, key = ("({}).b", "b") if names else ("{}[1]", 1)
        return applied(form, whole.known.parts[1], lambda x: x[key], whole)


def select_arm(arms, subject, values):
    """Binds the variable of the first arm that fits, and returns its index."""
    value = subject.run(values)
    for index, (_, kind, bound) in enumerate(arms):
        if kind in (None, model.kind_of(value)):
            values.update((each.name, value) for each in bound)
            return index
    raise model.Unusable
