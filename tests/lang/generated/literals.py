"""Random constants, and documents for `json`."""
from . import types

WORDS = ("p", "q", "r")
JSON_KINDS = ("Int", "Float", "String", "Bool", "Any", "List", "optional")


def scalar(chance, type_):
    if type_ == types.STRING:
        return chance.choice(WORDS)
    if type_ == types.BOOL:
        return chance.random() < 0.5
    return chance.randrange(10) + (0.5 if type_ == types.FLOAT else 0)


def keys(type_):
    """There are few keys, so that most lookups succeed."""
    return WORDS[:2] if type_ == types.STRING else (0, 1)


def document(chance, type_, depth=2):
    """Returns a value of a type that consists of JSON_KINDS."""
    if type_ == types.ANY:
        kinds = [types.INT, types.INT, types.STRING, types.FLOAT, types.BOOL,
                 types.NONE]
        if depth > 0:
            kinds += [types.list_of(type_), types.map_of(types.STRING, type_)]
        type_ = chance.choice(kinds)
    type_ = chance.choice(types.members(type_))
    if type_.parts:
        items = [document(chance, type_.parts[-1], depth - 1)
                 for _ in range(chance.randrange(3))]
        return items if type_.kind == "List" else dict(zip(WORDS, items))
    return None if type_ == types.NONE else scalar(chance, type_)
