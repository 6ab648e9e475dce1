"""The types of generated programs.

The generator chooses a *target* type for each variable and expression. The
checker may infer that type with *holes*: Never for the items of an empty
collection, and None for an optional or an Any. Later statements can fill them.
"""
import collections

# The parts of a map are its key and its value. Only a record has names.
Type = collections.namedtuple("Type", "kind parts names", defaults=((), ()))

INT, FLOAT, STRING, BOOL, NONE, ANY, NEVER = map(
    Type, ("Int", "Float", "String", "Bool", "None", "Any", "Never"))
KEYS = (STRING, STRING, INT)
FIELDS = ("a", "b", "c", "d")


def list_of(item):
    return Type("List", (item,))


def map_of(key, value):
    return Type("Map", (key, value))


def optional(inner):
    return Type("optional", (inner,))


def can_be_none(type_):
    return type_.kind in ("optional", "Any", "None")


def members(type_):
    """Returns the alternatives of a union or an optional."""
    if type_.kind == "optional":
        return (*members(type_.parts[0]), NONE)
    return type_.parts if type_.kind == "union" else (type_,)


def consists_of(type_, kinds):
    return type_.kind in kinds and all(consists_of(part, kinds)
                                       for part in type_.parts)


def spelled(type_):
    parts = [spelled(part) for part in type_.parts]
    if type_.kind == "optional":
        is_union = type_.parts[0].kind == "union"
        return parts[0] + (" | None" if is_union else "?")
    if type_.kind == "union":
        return " | ".join(parts)
    if type_.kind == "tuple":
        return f"({', '.join(parts)})"
    if type_.kind == "record":
        return "{" + ", ".join(map("{}: {}".format, type_.names, parts)) + "}"
    return type_.kind + (f"[{', '.join(parts)}]" if parts else "")


def joined(old, new):
    """Fills the holes of `old` from `new`. Both have the same target."""
    if old == new or new == NEVER:
        return old
    if old == NEVER or new == ANY:
        return new
    if NONE in (old, new):
        other = new if old == NONE else old
        return other if can_be_none(other) else optional(other)
    if old.kind == "optional" and new.kind != "optional":
        new = optional(new)
    return old._replace(parts=tuple(map(joined, old.parts, new.parts)))


def joined_at(whole, path, new):
    """Fills the holes of the part that a sequence of positions selects."""
    if not path:
        return joined(whole, new)
    parts = list(whole.parts)
    parts[path[0]] = joined_at(parts[path[0]], path[1:], new)
    return whole._replace(parts=tuple(parts))


def needs_conversion(known, wanted):
    """Returns whether a part of `known` is None and that of `wanted` is not.
    Only a literal converts: a List[None] is not a List[Int?]."""
    if known.kind != wanted.kind:
        is_inner = wanted.kind == "optional" and known != NONE
        return is_inner and needs_conversion(known, wanted.parts[0])
    return any(mine == NONE and theirs not in (NONE, NEVER)
               or needs_conversion(mine, theirs)
               for mine, theirs in zip(known.parts, wanted.parts))


def random_type(chance, depth):
    if depth <= 0 or chance.random() < 0.15:
        return chance.choice((INT, INT, INT, STRING, STRING, FLOAT, BOOL, ANY,
                              ANY))
    kind = chance.choice(("List",) * 6 + ("Map", "record", "optional") * 3
                         + ("tuple", "union") * 2 + ("Set",))
    if kind == "Set":
        return Type(kind, (chance.choice(KEYS),))
    if kind == "union":
        return random_union(chance, depth)
    inner = random_type(chance, depth - 1)
    if kind == "List":
        return list_of(inner)
    if kind == "Map":
        return map_of(chance.choice(KEYS), inner)
    if kind == "optional":
        return inner if can_be_none(inner) else optional(inner)
    parts = [inner] + [random_type(chance, depth - chance.randint(1, 2))
                       for _ in range(chance.randint(kind == "tuple", 2))]
    chance.shuffle(parts)
    names = FIELDS[:len(parts)] if kind == "record" else ()
    return Type(kind, tuple(parts), names)


def random_union(chance, depth):
    """The members have different kinds, so a value identifies its member."""
    choices = [INT, STRING, BOOL]
    if depth > 1:
        choices += [list_of(chance.choice(KEYS)),
                    Type("record", (chance.choice(KEYS),), FIELDS[:1])]
    taken = chance.sample(choices, chance.choice((2, 2, 3)))
    return Type("union", tuple(sorted(taken)))
