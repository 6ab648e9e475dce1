"""The values of the model. None of them is ever changed, so an assignment
needs no copy: a change to a part builds a new whole."""
import json


class Record(dict):
    pass


class Set(list):
    pass


class Missing(Exception):
    """An IndexError or a KeyError. They are not distinguished, because the
    manual does not specify which of two failing lookups raises first."""
    names = ("IndexError", "KeyError")


class Invalid(Exception):
    names = ("ValueError",)


class Unusable(Exception):
    """The result is too large or is not specified, so the code is dropped."""


RAISED = (Missing, Invalid)
KINDS = {int: "Int", float: "Float", str: "String", bool: "Bool",
         type(None): "None", list: "List", dict: "Map", Set: "Set",
         tuple: "tuple", Record: "record"}
MAX_LENGTH = 40


def kind_of(value):
    return KINDS[type(value)]


def bounded(value):
    """Stops the growth of a number, a string or a list in nested loops."""
    is_number = isinstance(value, (int, float))
    if abs(value) > 10 ** 6 if is_number else len(value) > MAX_LENGTH:
        raise Unusable
    return value


def part_of(whole, key):
    try:
        return whole[key]
    except LookupError:
        raise Missing from None


def replaced(whole, keys, part):
    if not keys:
        return part
    if len(keys) > 1 or isinstance(whole, list):
        part = replaced(part_of(whole, keys[0]), keys[1:], part)
    copy = type(whole)(whole)
    copy[keys[0]] = part
    return copy


def shown(value):
    """Returns what `show` does, which is also a literal for the value."""
    kind = kind_of(value)
    if kind == "String":
        return json.dumps(value)
    if kind == "record":
        return "{" + ", ".join(f"{name}: {shown(part)}"
                               for name, part in value.items()) + "}"
    if kind == "Map":
        return "[" + (", ".join(f"{shown(key)}: {shown(part)}"
                                for key, part in value.items()) or ":") + "]"
    if kind in ("List", "Set", "tuple"):
        form = {"List": "[{}]", "Set": "Set([{}])", "tuple": "({})"}[kind]
        return form.format(", ".join(map(shown, value)))
    return repr(value)


def printed(value):
    return value if isinstance(value, str) else shown(value)
