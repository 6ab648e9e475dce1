"""The variables that generated code can use, and the places within them."""
import collections
import dataclasses

from . import model, types


@dataclasses.dataclass
class Variable:
    """`known` is the target type with the holes that are not yet filled.
    `narrowed` has the paths of the unions that an assignment has narrowed."""
    name: str
    target: types.Type
    known: types.Type
    is_writable: bool = False
    narrowed: frozenset = frozenset()


class Place(collections.namedtuple("Place", "root target known path",
                                   defaults=((),))):
    """A variable or a part of it. `path` has the position of each step among
    the parts of its type, so it does not specify indices or keys."""

    @property
    def is_exact(self):
        return self.known == self.target

    @property
    def is_narrowed(self):
        return self.path in self.root.narrowed

    def note_assignment(self, known):
        if self.target.kind in ("optional", "union") and (
                known.kind != self.target.kind):
            self.root.narrowed |= {self.path}

    def fill(self, known):
        self.root.known = types.joined_at(self.root.known, self.path, known)


class Access(collections.namedtuple("Access", "code name keys")):
    """A place with its indices and keys, which are functions of the values of
    all variables."""

    def keys_in(self, values):
        return [key(values) for key in self.keys]

    def read(self, values):
        value = values[self.name]
        for key in self.keys_in(values):
            value = model.part_of(value, key)
        return value

    def write(self, values, value):
        values[self.name] = model.replaced(values[self.name],
                                           self.keys_in(values), value)


def whole(variable):
    return Place(variable, variable.target, variable.known)


def places_in(scope, for_writing=False):
    found = [whole(each) for each in scope
             if each.is_writable or not for_writing]
    for root, target, known, path in found:
        kind = target.kind
        if kind in ("List", "Map", "record") or (kind == "tuple"
                                                 and not for_writing):
            found += [Place(root, target.parts[i], known.parts[i], (*path, i))
                      for i in range(kind == "Map", len(target.parts))
                      if known.parts[i] != types.NEVER]
    return found


def without(scope, variable):
    return [each for each in scope if each is not variable]
