#!/usr/bin/python3
"""The checker accepts linearizable histories, and rejects the others."""
import unittest

import agents  # noqa: F401 (It puts tests/support on the path.)
import linearizable
import seeds
from linearizable import CONFLICT, OK, REFUSED, UNKNOWN, Operation


def write(began, ended, id, version, expected=None):
    return Operation("k", began, ended, OK, id, expected, version, id)


def failed(began, ended, id, outcome, expected=None, version=None):
    return Operation("k", began, ended, outcome, id, expected, version)


def read(began, ended, version, writer=None):
    return Operation("k", began, ended, version=version, writer=writer)


def random_history(rng):
    """Runs operations on one record, each at a point within its interval."""
    history, version, writer = [], 0, None
    for now in range(200):
        began, ended = now - rng.uniform(0, 5), now + rng.uniform(0, 5)
        expected = rng.choice([None, None, version, version - 1])
        outcome = rng.choice([OK, OK, OK, REFUSED, UNKNOWN])
        applies = expected in (None, version) and (
            outcome == OK or outcome == UNKNOWN and rng.random() < 0.5)
        if rng.random() < 0.3:
            history.append(read(began, ended, version, writer))
            continue
        if applies:
            version, writer = version + 1, now
        if outcome != OK:
            history.append(failed(began, began, now, outcome, expected))
        elif applies:
            history.append(write(began, ended, now, version, expected))
        else:
            history.append(failed(began, ended, now, CONFLICT, expected,
                                  version))
    rng.shuffle(history)
    return history, version, writer


class Checker(unittest.TestCase):
    def rejects(self, why, *history):
        with self.assertRaisesRegex(linearizable.Violation, why):
            linearizable.check(history)

    def test_random_histories_with_and_without_a_stale_read(self):
        for number in range(100):
            history, version, writer = random_history(seeds.generator(number))
            history.append(read(300, 301, version, writer))
            linearizable.check(history)
            self.rejects("stale", *history, read(302, 303, version - 1))

    def test_concurrent_operations_take_effect_in_any_order(self):
        linearizable.check([write(0, 9, 1, 2), write(1, 8, 2, 1),
                            read(2, 7, 0), read(3, 4, 2, 1)])

    def test_keys_are_independent(self):
        linearizable.check([write(0, 1, 1, 1),
                            read(2, 3, 0)._replace(key="other")])

    def test_an_unknown_write_takes_effect_late_or_never(self):
        history = [failed(0, 1, 1, UNKNOWN), read(2, 3, 0)]
        linearizable.check(history)
        linearizable.check([*history, read(4, 5, 1, 1)])
        linearizable.check([*history, write(4, 5, 2, 2)])

    def test_a_stale_read(self):
        self.rejects("stale", write(0, 1, 1, 1), write(2, 3, 2, 2),
                     read(4, 5, 1, 1))
        self.rejects("stale", write(0, 9, 1, 1), read(1, 2, 1, 1),
                     read(3, 4, 0))

    def test_a_lost_write(self):
        self.rejects("lost", write(0, 1, 1, 1), read(2, 3, 0))
        self.rejects("lost", write(0, 3, 1, 1), write(1, 2, 2, 1))

    def test_a_write_that_is_applied_twice(self):
        self.rejects("twice", write(0, 1, 1, 1), read(2, 3, 2, 1))
        self.rejects("twice", write(0, 1, 1, 2))
        self.rejects("twice", failed(0, 1, 1, UNKNOWN), write(2, 3, 2, 3))

    def test_a_refused_write_that_takes_effect(self):
        for refused in (failed(0, 1, 1, REFUSED),
                        failed(0, 1, 1, CONFLICT, expected=5, version=0)):
            self.rejects("refused", refused, read(2, 3, 1, 1))
            self.rejects("refused", refused, write(2, 3, 2, 2))

    def test_an_unknown_write_explains_only_what_it_could_have_done(self):
        self.rejects("explains", write(0, 1, 1, 2), failed(2, 3, 2, UNKNOWN))
        self.rejects("explains", failed(0, 1, 1, UNKNOWN, expected=7),
                     write(2, 3, 2, 2))

    def test_conditions(self):
        self.rejects("ignored", write(0, 1, 1, 1), write(2, 3, 2, 2, 0))
        self.rejects("cause", failed(0, 1, 1, CONFLICT, 0, 0))
        self.rejects("stale", write(0, 1, 1, 1),
                     failed(2, 3, 2, CONFLICT, expected=1, version=0))

    def test_records_from_nowhere(self):
        self.rejects("never written", read(0, 1, 1, 7))
        self.rejects("before its write", read(0, 1, 1, 1), write(2, 3, 1, 1))
        self.rejects("its own", write(0, 1, 1, 1)._replace(writer=2))


if __name__ == "__main__":
    unittest.main()
