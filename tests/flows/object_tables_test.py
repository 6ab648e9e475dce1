#!/usr/bin/python3
"""Tables in a bucket: interrupted and competing saves, and what is fetched."""
import gzip
import itertools
import json
import pathlib
import threading
import unittest

from memory_bucket import BucketTest, key_of, query_of
from object_servers import Answer, shell

READS = 'http.files("s3://b/t.csv")', 'http.files("s3://b/t.csv/*/*.csv")'
REPLACE = "parts: True, replace: True"
WAIT_S = 30 * shell.PATIENCE


def save(version, options="parts: True", path="t.csv"):
    """A version has as many rows and keys as its number says."""
    return (f"0..{version} | map(k => {{k, v: {version}}})"
            f' | http.save("s3://b/{path}", by: .k, {options})')


def update(version, keys, replace=False):
    return (f"{keys} | map(k => {{k, v: {version}}})"
            ' | http.save("s3://b/t.csv/rows.csv", by: .k,'
            f" replace: {replace})")


class Saves(BucketTest):
    page_size = 3

    def version(self, source=READS[0]):
        """Returns the version that is read, or else the error."""
        done = self.code(source + " | csv | map(.v)")
        rows = done.text.split()
        if done.status != 0:
            return done.complaint
        self.assertEqual(rows, [str(len(rows))] * len(rows))
        return len(rows)

    def states_during(self, code):
        """Returns each state in which a kill could leave the bucket."""
        states, lock = [], threading.Lock()

        def record(request):
            with lock:
                answer = self.usual(request)
                if states[-1:] != [self.objects]:
                    states.append(self.objects.copy())
            return answer
        self.server.answer = record
        self.assert_ok(self.code(code))
        self.server.answer = self.usual
        return states

    def assert_only_holds(self, version):
        self.assertEqual(self.version(), version)
        self.assertEqual(sum("part-" in key for key in self.objects), version)
        self.assertEqual(len(self.objects), version + 2, self.objects)

    def test_a_first_save_is_refused_until_it_is_complete(self):
        for options in "parts: True", REPLACE:
            self.objects = {}
            for self.objects in self.states_during(save(3, options))[2:]:
                is_whole = any("_SUCCESS" in key or "_VERSION" in key
                               for key in self.objects)
                for source in READS:
                    self.assertRegex(str(self.version(source)),
                                     "^3$" if is_whole else "is incomplete")
                self.assert_fails(self.code(save(2)), "replace: True")
                self.assert_ok(self.code(save(2, REPLACE)))
                self.assert_only_holds(2)

    def test_a_replaced_table_stays_readable(self):
        self.assert_ok(self.code(save(2)))
        for _ in "first", "later":
            seen = []
            for self.objects in self.states_during(save(3, REPLACE)):
                seen += map(self.version, READS)
                self.assert_ok(self.code(save(2, REPLACE)))
                self.assert_only_holds(2)
            self.assertEqual([each for each, _ in itertools.groupby(seen)],
                             [2, 3])

    def interrupt_at(self, number, action):
        """Runs the action before that request. Returns a list, which then
        has its result."""
        requests, results = itertools.count(), []

        def answer(request):
            if next(requests) == number:
                results.append(action())
            return self.usual(request)
        self.server.answer = answer
        return results

    def test_a_replacement_may_come_at_any_step_of_a_read(self):
        states = self.states_during(save(4))[-1:]
        states += self.states_during(save(3, REPLACE))
        for later in shell.one_in(3, states):
            for step in itertools.count():
                self.objects = states[0]
                was_hit = self.interrupt_at(
                    step, lambda: setattr(self, "objects", later))
                self.assertRegex(str(self.version()),
                                 "^[34]$|run the flow again")
                if not was_hit:
                    break

    def test_a_second_save_may_come_at_any_step_of_the_first(self):
        for options in "parts: True", REPLACE:
            for step in itertools.count(0, 2 if shell.SHORT else 1):
                self.objects = {}
                second = self.interrupt_at(
                    step, lambda: self.code(save(2, options)))
                first = self.code(save(3, options))
                self.server.answer = self.usual
                if not second:
                    break
                winners = [version for version, done in [
                    (3, first), (2, second[0])] if done.status == 0]
                self.assertEqual(len(winners), 1 + (options == REPLACE))
                self.assertIn(self.version(), winners)
                self.assertEqual(sum("part-" in key for key in self.objects),
                                 self.version())

    def assert_repaired(self, version):
        """Only the files and one list of the revoked updates are left."""
        self.assertEqual(self.version(), version)
        self.assertEqual(sum("/_M31_REVOKED_" in key
                             for key in self.objects), 1)
        self.assertEqual(len(self.objects), version + 1)

    def test_files_with_keys_are_refused_while_only_some_are_new(self):
        code = save(2, "replace: False", "t.csv/rows.csv")
        self.objects = self.states_during(code)[2]
        self.assertIn("only some of the files rows.csv", self.version())
        self.assert_ok(self.code(code))
        self.assert_repaired(2)
        self.server.answer = lambda it: (
            Answer(403) if it.method == "DELETE" else self.usual(it))
        self.assert_ok(self.code(code))
        self.assertEqual(self.version('http.files("s3://b/t.csv/**")'), 2)
        self.interrupt_at(4, lambda: self.code(code))
        self.assert_fails(self.code(code), "at the same time")
        self.assertTrue(any("_UPDATING_" in key for key in self.objects))

    def test_other_keys_are_only_kept_or_removed_on_request(self):
        save = ('[{k: 1, v: 1}] | http.save("s3://b/t.csv/rows.csv", by: .k%s)'
                f"\n{READS[0]} | csv | sumBy(.v)")
        self.assert_ok(self.code(update(3, [1, 2, 3])))
        self.assert_fails(self.code(save % ""), "k=2/", "`replace: True`")
        self.assertEqual(self.version(), 3)
        self.assert_prints(save % ", replace: False", "7")
        self.assert_prints(save % ", replace: True", "1")
        self.assertEqual(list(self.objects), ["t.csv/k=1/rows.csv"])

    def test_an_interrupted_removal_of_keys_is_no_mixture(self):
        self.assert_ok(self.code(update(3, [1, 2, 3])))
        for state in self.states_during(update(1, [1], replace=True)):
            self.objects = state
            self.assertRegex(str(self.version()), "^[13]$|only some of the")
            self.assert_ok(self.code(update(1, [1], replace=True)))
            self.assertEqual(self.version(), 1)

    def test_the_folder_that_minio_leaves_of_a_mark_is_ignored(self):
        mark, = {key for state in self.states_during(update(2, [1, 2]))
                 for key in state if "_UPDATING_" in key}
        self.objects[mark + "/"] = b""
        self.assertEqual(self.version(), 2)

    def overtake_update(self, code):
        """Runs the code while the second file of an update is in transit.
        Returns the update's result, and what a kill would have left."""
        self.objects, self.server.answer = {}, self.usual
        self.assert_ok(self.code(update(7, [1, 2])))
        has_first, killed = threading.Event(), {}

        def answer(request):
            is_late = request.body == b"v\n8\n" and "k=2" in key_of(request)
            if is_late and not killed:
                has_first.wait(WAIT_S)
                self.assert_ok(self.code(code))
            result = self.usual(request)
            if is_late and not killed:
                killed.update(self.objects)
            if request.body == b"v\n8\n":
                has_first.set()
            return result
        self.server.answer = answer
        return self.code(update(8, [1, 2])), killed

    def test_an_overtaken_update_leaves_no_mixture(self):
        for keys in [1, 2], [0, 1, 2]:
            with self.subTest(keys):
                done, self.objects = self.overtake_update(
                    update(len(keys), keys))
                self.assertEqual(self.version(), len(keys))
                self.assert_fails(done, "at the same time")

    def write_in_transit(self):
        """Returns a request of an update that has ended without sending any
        later one, and has been replaced by an update with the old rows."""
        self.assert_ok(self.code(update(2, [1, 2])))
        held = []

        def answer(request):
            if request.method == "PUT" and "k=2" in key_of(request):
                held.append(request)
            return Answer(400) if held else self.usual(request)
        self.server.answer = answer
        self.assertNotEqual(self.code(update(8, [1, 2])).status, 0)
        self.server.answer = self.usual
        self.assert_ok(self.code(update(2, [1, 2])))
        return held[0]

    def test_a_late_write_of_a_killed_update_is_refused(self):
        late = self.write_in_transit()
        for keys in [1, 2], [1, 2, 3], [1, 2, 3, 4]:
            self.usual(late)
            for source in READS:
                self.assertRegex(self.version(source), "delayed write.*k=2/")
            self.assert_ok(self.code(update(len(keys), keys)))
            self.assert_repaired(len(keys))
            late.headers.pop("if-match", None)  # Some servers ignore it.

    def test_other_writes_are_not_taken_for_late_ones(self):
        self.write_in_transit()
        self.assert_ok(self.code(update(5, [2, 3])))
        self.server.requests.clear()
        self.assert_prints(READS[1] + " | csv | map(.v)", "2\n5\n5")
        self.assertNotIn("HEAD", [it.method for it in self.server.requests])
        self.assert_ok(self.code(update(6, [2])))
        self.assert_prints(READS[1] + " | csv | map(.v)", "2\n6\n5")

    def test_an_update_of_some_keys_does_not_complete_another(self):
        _, self.objects = self.overtake_update(update(9, [1, 3]))
        self.assertIn("only some of the files", self.version())
        self.assert_ok(self.code(update(4, [0, 1, 2, 3])))
        self.assert_repaired(4)

    def test_updates_of_disjoint_keys_may_overlap(self):
        self.assert_ok(self.overtake_update(update(9, [0, 3]))[0])
        self.assert_prints(READS[0] + " | csv | map(.v)", "9\n8\n8\n9")

    def test_an_update_is_repeated_with_few_rights_or_features(self):
        for status, is_refused in [
                (501, lambda it: "if-match" in it.headers),
                (403, lambda it: it.method in ("GET", "HEAD")),
                (403, lambda it: it.method in ("GET", "HEAD") and key_of(it))]:
            for broken in "k=2", "nothing":
                self.server.answer = lambda it: (
                    Answer(400) if broken in key_of(it) else
                    Answer(status) if is_refused(it) else self.usual(it))
                self.assertEqual(self.code(update(2, [1, 2])).status,
                                 broken == "k=2")
            self.server.answer = self.usual
            self.assertEqual(self.version(), 2)

    def test_an_update_may_end_at_any_step_of_a_read(self):
        *_, half, _, whole = self.states_during(update(2, [1, 2]))
        for step in range(4):
            self.objects = half
            self.interrupt_at(step, lambda: setattr(self, "objects", whole))
            self.assertEqual(self.version(), 2)

    def test_the_folder_of_one_key_is_replaced_or_refused(self):
        one_key = ('[{v: 9}] | http.save("s3://b/t.csv/k=1", format: "csv", '
                   f"{REPLACE})")
        self.assert_ok(self.code(f"{save(2)}\n{one_key}"))
        self.assert_prints(READS[0] + " | csv | map(.v)", "2\n9")
        self.objects = {}
        self.assert_fails(self.code(f"{save(2, REPLACE)}\n{one_key}"),
                          "only be replaced as a whole")
        self.assert_only_holds(2)

    def test_objects_of_others_are_read_in_silence_and_never_replaced(self):
        for key in "t.csv", "t.csv/k=0/data.csv":
            self.objects = {key: b"v\n1\n"}
            self.assert_fails(self.code(save(2, REPLACE)), "s3://b/t.csv/")
            done = self.code(READS[0] + " | csv | sumBy(.v)")
            self.assertEqual((done.text, done.complaint), ("1\n", ""))


class Requests(BucketTest):
    page_size = 20

    def test_an_exact_key_comes_before_a_pattern(self):
        self.objects = {"r[1]": b"a", "r1": b"b", "w?": b"c", "ws": b"d"}
        self.assert_prints('http.files("s3://b/r[1]")', "a")
        self.assert_prints('http.files("s3://b/w?")', "c")

    def test_an_empty_object_may_mark_a_folder(self):
        self.objects = {"t": b"", "t/part-0.csv": b"n\n1\n2\n", "empty": b""}
        self.assert_prints('http.files("s3://b/t") | csv | count', "2")
        self.assert_prints('http.files("s3://b/empty") | csv | count', "0")

    def test_only_the_folders_that_can_match_are_listed(self):
        keys = [f"t/{site}/d{day}/{name}" for site in ("e", "w", ".h", "[x]")
                for day in range(100) for name in ("a", "b/c")]
        self.objects = {key: key.encode() for key in keys}
        for pattern, expected in [
                ("*/d7/*", ["[x]/d7/a", "e/d7/a", "w/d7/a"]),
                ("{e,n}/d77/**", ["e/d77/a", "e/d77/b/c"]),
                ("?/d99/a", ["e/d99/a", "w/d99/a"]),
                ("[x]/d70/a", ["[x]/d70/a"])]:
            self.server.requests.clear()
            self.assert_prints(f'http.files("s3://b/t/{pattern}")',
                               "\n".join("t/" + key for key in expected))
            self.assertLessEqual(sum("list-type" in query_of(it)
                                     for it in self.server.requests), 6)

    def test_only_the_levels_with_keys_are_listed_twice(self):
        for site, listings in ("", 2), ("site=", 4):
            self.objects = {f"t/{site}{name}/day={day}/a": b"x"
                            for name in "ew" for day in range(100)}
            self.server.requests.clear()
            self.assert_prints('http.files("s3://b/t/*/day=7/*")', "x\nx")
            self.assertEqual(sum(query_of(it).get("prefix") == "t/"
                                 for it in self.server.requests), listings)

    def require_overlap(self, method, days):
        meeting = threading.Barrier(len(days), timeout=WAIT_S)

        def answer(request):
            if request.method == method and any(
                    f"={day}/" in key_of(request) for day in days):
                meeting.wait()
            return self.usual(request)
        self.server.answer = answer

    @unittest.skipUnless(shell.HAS_DUCKDB, "needs duckdb")
    def test_small_objects_overlap(self):
        self.require_overlap("PUT", range(4, 8))
        self.assert_ok(self.code(save(9, path="t.parquet")))
        self.require_overlap("GET", range(4, 8))
        self.assert_prints(
            'http.files("s3://b/t.parquet") | parquet | sumBy(.v)', "81")

    @unittest.skipUnless(shell.HAS_DUCKDB, "needs duckdb")
    def test_a_filter_on_a_key_fetches_only_its_folder(self):
        self.assert_ok(self.code('[{n: 1}, {n: 2}] | host.save("p.parquet")'))
        data = pathlib.Path(self.path("p.parquet")).read_bytes()
        self.objects = {f"t/day={day}/p.parquet": data for day in range(100)}
        for end, answer in [
                ("filter(r => r.day == 70) | sumBy(.n)", "3"),
                ("filter(r => r.day in [70, 700]) | map(.n)", "1\n2"),
                ("filter(r => r.n > 1 and r.day > 69 and r.day < 71) | count",
                 "1")]:
            self.assert_prints(f'http.files("s3://b/t/") | parquet | {end}',
                               answer)
            self.assertEqual(self.take_fetched(), {"t/day=70/p.parquet"})

    @unittest.skipUnless(shell.HAS_DUCKDB, "needs duckdb")
    def test_whole_rows_of_one_version_need_no_other_footer(self):
        self.assert_ok(self.code(save(9, REPLACE, "t.parquet")))
        self.assert_prints('print(http.files("s3://b/t.parquet/") | parquet'
                           " | filter(r => r.k == 7) | list)",
                           "[{v: 9, k: 7}]")
        self.assertEqual(len(self.take_fetched()), 1)

    @unittest.skipUnless(shell.HAS_DUCKDB, "needs duckdb")
    def test_a_parquet_column_in_another_folder_is_still_checked(self):
        for save_to, files, folder in [("host", "files", "t"),
                                       ("fs", "fs.files", "/t")]:
            self.assert_prints(f"""
0..50 | map(k => {{k, n: 1}}) | {save_to}.save("{folder}/p.parquet", by: .k)
{save_to}.write("{folder}/k=30/p.parquet", "damaged")
print({files}("{folder}") | parquet | filter(r => r.k == 7) | sumBy(.n))
[{{k: 7, n: 10}}] | {save_to}.save("{folder}/k=30/p.parquet")
try: {files}("{folder}") | parquet | filter(r => r.k == 7) | sumBy(.n)
catch (e: BadData): print("contradicts the key" in e.message)
None""", "1\nTrue")
        self.write("t/k=3/p.parquet", "damaged")
        self.assert_fails(self.code('files("t") | parquet'
                                    " | filter(r => r.k == 7) | count"), "k=3")

    def assert_filters(self, reader, test, expected):
        for key, data in self.objects.items():
            pathlib.Path(self.path(key)).parent.mkdir(0o777, True, True)
            self.write(key, data)
        for source in 'files("t")', 'http.files("s3://b/t/")':
            self.assert_prints(f"print({source} | {reader} | withKeys"
                               f" | filter(r => {test}) | list | toJson)",
                               json.dumps(expected, separators=",:"))

    def test_text_files_are_skipped_by_their_keys(self):
        for reader, data in [("csv({n: Int?})", b"m,n\r\n0,1\r\n"),
                             ("tsv({n: Int})", gzip.compress(b"n\n1\n")),
                             ("json({n: Int})", b'{"n": 1, "k": 5}\n')]:
            with self.subTest(reader):
                self.objects = {f"t/k={k:02}/a": data for k in range(100)}
                self.take_fetched()
                self.assert_filters(reader, "r.k == 70", [{"n": 1, "k": "70"}])
                self.assertEqual(self.take_fetched(), {"t/k=70/a"})
                self.assert_prints(
                    f'http.files("s3://b/t/") | {reader} | withKeys'
                    " | filter(r => r.k in [20, 90]) | sumBy(.n)", "2")
                self.assertEqual(len(self.take_fetched()), 2)
                self.assert_filters(reader, "r.k == 700", [])

    def test_text_files_that_affect_the_answer_are_not_skipped(self):
        for reader, first, second, row in [
                ("csv", b"n\n01001\n", b"n\n12345\n", {"n": "12345"}),
                ("csv({n: Int})", b"n\n1\n", b"5\n", {"n": 5}),
                ("csv({k: Int})", b"k\n2\n", b"k\n1\n", {}),
                ("json", b'{"k": 2}\n', b'{"k": 1}\n', {})]:
            with self.subTest(reader):
                self.objects = {"t/k=1/a": first, "t/k=2/a": second}
                self.assert_filters(reader, "r.k == 2", [row | {"k": 2}])

    def test_a_json_field_in_another_folder_still_hides_the_key(self):
        self.objects = {"t/k=1/a": b'{"k": 2}\n', "t/k=2/a": b'{"n": 1}\n'}
        self.assert_prints('http.files("s3://b/t/") | json | withKeys'
                           " | filter(r => r.k == 2) | count", "2")


if __name__ == "__main__":
    unittest.main()
