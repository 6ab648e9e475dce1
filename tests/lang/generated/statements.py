"""Generates statements, with their effect on the model.

Each method of `FORMS` returns None if it does not apply to the scope. A
declaration adds its variable to the scope."""
from . import blocks, literals, model, types
from .blocks import Statement, simple
from .expressions import (EXACT, FITS, HOLES, Expressions, applied, from_json,
                          select_arm)
from .scopes import Access, Place, Variable, whole, without
from .types import BOOL, INT, NEVER, STRING, spelled

SIMPLE_FORMS = (("assignment",) * 5 + ("addition",) * 6 + ("printing",) * 3
                + ("declaration", "copy", "unpacking", "update", "removal"))
FORMS = SIMPLE_FORMS + ("call",) * 4 + ("loop",) * 2 + (
    "branch", "narrowing", "match", "attempt")
DEPTH = 2


def declaring(head, name, value):
    return simple(f"{head} = {value.code}",
                  lambda values, _: values.update({name: value.run(values)}))


def changing(code, access, function, *operands):
    def step(values, _):
        arguments = [each.run(values) for each in operands]
        access.write(values, function(access.read(values), *arguments))
    return simple(access.code + code.format(*(x.code for x in operands)), step)


def printing(*operands):
    return simple(
        f"print({', '.join(each.code for each in operands)})",
        lambda values, output: output.append(
            " ".join([model.printed(each.run(values)) for each in operands])))


def guarded(body, last=None):
    """Catches all errors that the model knows. `last` is a `finally` block."""
    def step(values, output, run_body, *others):
        try:
            run_body(values)
        except model.RAISED as error:
            output.append(type(error).__name__)
        finally:
            if last is not None:
                others[0](values)
    clauses = [f'catch (e: {name}): print("{kind.__name__}")'
               for kind in model.RAISED for name in kind.names]
    if last is None:
        return Statement(("try:", *clauses), step, [body])
    return Statement(("try:", "\n".join([*clauses, "finally:"])), step,
                     [body, last])


def raising(test):
    def step(values, _):
        if test.run(values):
            raise model.Invalid
    return simple(f'if {test.code}: raise ValueError("no")', step)


def resolved(access, values):
    """Returns the variable and the keys of a place, without negative ones."""
    value, keys = values[access.name], []
    for key in access.keys_in(values):
        keys.append(key + len(value) if isinstance(value, list) and key < 0
                    else key)
        value = model.part_of(value, key)
    return [access.name, *keys]


def calling(name, parameters, accesses, body):
    """A change to a `var` argument is kept even if the call raises."""
    def step(values, output):
        try:
            paths = [resolved(each, values) for each in accesses]
        except model.Missing:
            # A missing place may also overlap, and either error is correct.
            is_shared = len({each.name for each in accesses}) < len(accesses)
            raise model.Unusable if is_shared else model.Missing from None
        if len(paths) == 2 and all(a == b for a, b in zip(*paths)):
            raise model.Invalid
        inner = {parameter.name: access.read(values)
                 for parameter, access in zip(parameters, accesses)}
        try:
            blocks.run(body, inner, output)
        finally:
            for parameter, access in zip(parameters, accesses):
                access.write(values, inner[parameter.name])
    return simple(f"{name}({', '.join(x.code for x in accesses)})", step)


class Statements(Expressions):
    def statement(self, scope, depth, forms=None):
        forms = forms or (FORMS if depth > 0 else SIMPLE_FORMS)
        while True:
            if made := getattr(self, self.chance.choice(forms))(scope,
                                                                depth - 1):
                return made

    def block(self, scope, depth, may_raise=False):
        scope = list(scope)
        made = [self.statement(scope, depth)
                for _ in range(self.chance.randint(1, 2))]
        if may_raise and self.sometimes(0.5):
            made.insert(self.chance.randint(1, len(made)),
                        raising(self.make(BOOL, [], 0)))
        return made

    def value(self, target, scope, mode):
        return self.make(target, scope, self.chance.randint(0, DEPTH), mode)

    def declaration(self, scope, _depth):
        name = head = self.name("v")
        if scope and self.sometimes(0.3):
            target = self.place(scope, bool).target
        else:
            target = self.type(self.chance.choice((1, 2, 2, 3)))
        if self.sometimes(0.2):
            head, known = f"{name}: {spelled(target)}", target
            value = self.stored(Place(None, target, target), scope)
        else:
            value = self.initial(target, scope)
            known = value.known
        scope.append(Variable(name, target, known, is_writable=True))
        return declaring(head, name, value)

    def initial(self, target, scope):
        """Prefers a value with a hole inside it, which is otherwise rare."""
        for _ in range(self.chance.choice((1, 4))):
            value = self.value(target, scope, HOLES)
            if value.known != target and NEVER not in value.known.parts:
                break
        return value

    def copy(self, scope, _depth):
        if not (place := self.place(scope, lambda p: not p.is_narrowed)):
            return None
        name, value = self.name("v"), self.reading(place)
        scope.append(Variable(name, place.target, place.known, True))
        return declaring(name, name, value)

    def stored(self, place, scope):
        """Returns a value for a place, and fills the holes that it closes."""
        target = place.target
        if place.is_exact:
            if (types.consists_of(target, literals.JSON_KINDS)
                    and self.sometimes(0.1)):
                return from_json(literals.document(self.chance, target))
            return self.value(target, scope, FITS)
        if (target.kind == "optional" and place.known != NEVER
                and self.sometimes(0.6)):
            target = target.parts[0]
        return self.filling(place, target, scope)

    def filling(self, place, target, scope):
        value = self.value(target, scope, self.chance.choice((EXACT, HOLES)))
        if types.needs_conversion(value.known, place.known):
            value = self.value(target, scope, EXACT)
        place.fill(value.known)
        return value

    def assignment(self, scope, _depth):
        if not (place := self.place(scope, bool, for_writing=True)):
            return None
        access, value = self.access(place), self.stored(place, scope)
        if "[" not in access.code:
            place.note_assignment(value.known)
        return simple(
            f"{access.code} = {value.code}",
            lambda values, _: access.write(values, value.run(values)))

    def unpacking(self, scope, _depth):
        roots = [each for each in scope if each.is_writable]
        if len(roots) < 2:
            return None
        roots = self.chance.sample(roots, 2)
        pair = [self.filling(whole(x), x.target, scope) for x in roots]
        for root, value in zip(roots, pair):
            whole(root).note_assignment(value.known)

        def step(values, _):
            for root, value in zip(roots, [x.run(values) for x in pair]):
                Access(root.name, root.name, []).write(values, value)
        return simple(f"{roots[0].name}, {roots[1].name} = "
                      f"{pair[0].code}, {pair[1].code}", step)

    def addition(self, scope, _depth, kinds=("List", "Map", "Set")):
        needs_hole = self.sometimes(0.4)
        place = self.place(scope, lambda p: p.target.kind in kinds
                           and not (needs_hole and p.is_exact), True)
        if not place:
            return None
        access, target = self.access(place), place.target
        if target.kind == "List" and self.sometimes(0.2):
            more = self.filling(place, target, scope)
            return changing(self.chance.choice((".extend({})", " += {}")),
                            access, lambda a, b: model.bounded(a + b), more)
        if target.kind == "List" and self.sometimes(0.15):
            return self.generic_addition(place, scope)
        last = len(target.parts) - 1
        item = self.stored(Place(place.root, target.parts[last],
                                 place.known.parts[last], (*place.path, last)),
                           scope)
        if target.kind == "Map":
            place.fill(types.map_of(target.parts[0], NEVER))
            return changing("[{}] = {}", access,
                            lambda m, key, x: {**m, key: x},
                            self.key(target.parts[0]), item)
        if target.kind == "Set":
            return changing(".add({})", access, lambda xs, x: model.Set(
                dict.fromkeys([*xs, x])), item)
        if self.sometimes(0.2):
            return changing(".insert(0, {})", access,
                            lambda xs, x: model.bounded([x, *xs]), item)
        return changing(".append({})", access,
                        lambda xs, x: model.bounded([*xs, x]), item)

    def generic_addition(self, place, scope):
        head = self.chance.choice(("[T](var xs: List[T], x: T)",
                                   "(var xs, x)"))
        name, access = self.define(head + ": xs.append(x)"), self.access(place)
        item = self.value(place.target.parts[0], scope, EXACT)
        place.fill(place.target)
        made = changing("", access, lambda xs, x: model.bounded([*xs, x]),
                        item)
        return made._replace(lines=(f"{name}({access.code}, {item.code})",))

    def list_addition(self, scope, depth):
        return self.addition(scope, depth, ("List",))

    def update(self, scope, _depth):
        place = self.place(
            scope, lambda p: p.target in (INT, STRING, types.FLOAT), True)
        return place and changing(
            " += {}", self.access(place), lambda a, b: model.bounded(a + b),
            self.value(place.target, scope, EXACT))

    def removal(self, scope, _depth):
        def rest(items):
            model.part_of(items, -1)
            return items[:-1]

        place = self.place(scope, lambda p: p.target.kind == "List", True)
        if not place:
            return None
        made = changing(".pop()", self.access(place), rest)
        return made._replace(lines=("_ = " + made.lines[0],))

    def printing(self, scope, _depth):
        place = self.place(scope, bool)
        if place and self.sometimes(0.6):
            return printing(self.reading(place))
        return printing(self.value(place.target if place else self.type(2),
                                   scope, HOLES))

    def branch(self, scope, depth):
        test = self.value(BOOL, scope, EXACT)
        return Statement(
            (f"if {test.code}:", "else:"),
            lambda values, _, yes, no: (yes if test.run(values)
                                        else no)(values),
            [self.block(scope, depth), self.block(scope, depth)])

    def narrowing(self, scope, depth):
        """Tests a variable for None, and uses it with the narrower type."""
        place = self.place(scope, lambda p: not p.path and p.is_exact
                           and not p.is_narrowed
                           and p.target.kind == "optional")
        if not place:
            return None
        name, inner = place.root.name, place.target.parts[0]
        body = self.block([*without(scope, place.root),
                           Variable(name, inner, inner)], depth)
        if place.root.is_writable and inner.kind in ("List", "Map", "Set"):
            body += filter(None, [self.addition(
                [Variable(name, inner, inner, True)], depth)])
        if place.root.is_writable and self.sometimes(0.5):
            body.append(self.call_with([place], [self.access(place)], depth,
                                       declares_types=True))
        return Statement(
            (f"if {name} != None:",),
            lambda values, _, run: values[name] is None or run(values), [body])

    def match(self, scope, depth):
        subject, scope = self.operand(scope, 1, ("optional", "union", "Any"))
        arms = self.patterns(subject.known)
        lines = [f"  {pattern} =>" for pattern, _, _ in arms]
        lines[0] = f"match {subject.code}:\n{lines[0]}"
        return Statement(
            lines,
            lambda values, _, *bodies: bodies[select_arm(arms, subject,
                                                         values)](values),
            [self.block(scope + bound, depth) for _, _, bound in arms])

    def loop(self, scope, depth):
        items, _ = self.operand(scope, 1, ("List", "Set"))
        name, item = self.name("x"), items.known.parts[0]

        def step(values, _, body):
            for values[name] in items.run(values):
                body(values)
        before = [each.narrowed for each in scope]
        body = self.block([*scope, Variable(name, item, item)], depth)
        for variable, narrowed in zip(scope, before):
            variable.narrowed = narrowed
        return Statement((f"for {name} in {items.code}:",), step, [body])

    def attempt(self, scope, depth):
        return guarded(self.block(scope, depth, may_raise=True),
                       self.block(scope, 0) if self.sometimes(0.4) else None)

    def hidden_index(self, collection):
        """Returns an index whose value the checker cannot see."""
        index = self.index(collection)
        parameter = self.name("p")
        name = self.define(f"({parameter}): {parameter}")
        return applied(name + "({})", index.known, lambda x: x, index)

    def call(self, scope, depth):
        """Passes one or two places as `var` arguments. If they can overlap,
        that depends on their indices."""
        def is_distinct(other):
            if other.root is not first.root:
                return self.sometimes(0.3)
            type_ = first.root.target
            for mine, theirs in zip(first.path, other.path):
                if mine != theirs or type_.kind != "record":
                    return True
                type_ = type_.parts[mine]
            return False

        if not (first := self.place(scope, bool, for_writing=True)):
            return None
        second = self.sometimes(0.5) and self.place(scope, is_distinct, True)
        places = [first, second] if second else [first]
        shares_root = second and second.root is first.root
        accesses = [self.access(each, shares_root and self.hidden_index)
                    for each in places]
        return self.call_with(places, accesses, depth)

    def call_with(self, places, accesses, depth, declares_types=False):
        parameters, heads = [], []
        for place in places:
            name = self.name("p")
            parameters.append(Variable(name, place.target, place.target, True))
            is_declared = (declares_types or not place.is_exact
                           or place.is_narrowed or self.sometimes(0.7))
            heads.append(f"var {name}"
                         + f": {spelled(place.target)}" * is_declared)
            place.fill(place.target)
        body = self.block(parameters, depth, may_raise=True)
        lines = [f"({', '.join(heads)}):", *blocks.lines_of(body), "None"]
        return calling(self.define("\n  ".join(lines)), parameters, accesses,
                       body)
