#!/usr/bin/python3
"""The include table: who may include whom, and where each third-party header lives (docs/internals/architecture.md).

Dependencies run downwards only: kernel <- store <- runtime <- shell, jupyter, agent; these three never meet. A third-party
header that is in no row of HOMES is refused: adding a dependency means adding a row.
"""
import os
import re
import sys
import unittest

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import tree  # noqa: E402

MAY_INCLUDE = {
    "kernel": {"kernel"},
    "store": {"kernel", "store"},
    "runtime": {"kernel", "store", "runtime"},
    "shell": {"kernel", "store", "runtime", "shell"},
    "agent": {"kernel", "store", "runtime", "agent"},
    "jupyter": {"kernel", "store", "runtime", "jupyter"},
}

# The layers of the runtime, from the bottom up, and the folders of each. No include runs upwards from one layer to another.
RUNTIME_LAYERS = {
    "base": ["concurrency", "addresses", "io", "processes", "machine"],
    "isolation": ["sandbox", "recording", "secrets"],
    "sidecars": ["parse", "jail", "plugins/db", "plugins/duck", "plugins/http", "plugins/json", "serve"],
    "drivers": ["", "tables", "sources", "http", "objects", "sh", "tasks", "lineage", "python", "store", "parquet", "saving", "publish"],
    "cluster": ["launchers", "wire", "offload", "constellation"],
    "shared_store": ["protocol", "shards", "placement", "queries", "client", "replica/raft", "replica/disk", "replica/host", "replica/shards", "replica", "replica/process"],
    "execution": ["depots", "depots/agent", "depots/coordinator", "mappers", "mappers/agent", "mappers/coordinator", "imports", "services", "channels", "lineage", "turns", "fibrils", "fault_injection", "liveness", "groups",
                  "scheduler", "node", "inspect", "top"],
    "sessions": ["durable", "services", "session", "remote"],
}
# The folders of each part, as its README lists them: a file includes only its own folder and those before it. "" is the part's top.
ORDER = {
    "kernel": ["base", "syntax", "types", "calendar", "data", "quoting", "code", "code/flows", "code/typed", "vm", "jit", "words/text", "words/streams", "words/regex",
               "words/csv", "words/json", "statistics", "formats/csv", "formats/json", "formats/saving", "formats/parquet/file", "formats/parquet", "formats/python", "formats/segments", "formats/records", "formats/columns", "formats",
               "dataflow/programs", "dataflow/splits", "dataflow/keyed", "dataflow/typed", "dataflow/exchange", "dataflow/sorting", "dataflow/sums", "dataflow/partitions",
               "dataflow/shards", "dataflow/part_files", "dataflow/kept", "words/outline", "words",
               "checker", "checker/infer", "checker/flows", "checker/calls", "checker/advice", "shipping", "assist"],
    "runtime": ["", *(f"{layer}/{folder}".rstrip("/") for layer, folders in RUNTIME_LAYERS.items() for folder in folders)],
    "shell": ["editor", "", "prompt", "top", "tools", "lsp"],
}
# But for these sources, never headers, which call into a folder that calls them back. An entry that nothing needs must go.
SOURCES_MAY_ALSO_INCLUDE = {
    "kernel/types": {"data"},
    "kernel/calendar": {"vm"},
    "kernel/code": {"code/flows", "code/typed", "vm", "checker"},
    "kernel/code/typed": {"vm"},
    "kernel/vm": {"jit"},
    "kernel/checker": {"checker/infer", "checker/advice"},
    "kernel/checker/infer": {"checker/flows", "checker/calls", "checker/advice"},
    "kernel/checker/flows": {"checker/calls"},
    "kernel/checker/calls": {"checker/advice"},
    "runtime/drivers": {"drivers/sources", "drivers/lineage"},
    "runtime/execution/fibrils": {"execution/scheduler", "execution/node", "execution/inspect", "execution/top"},
    "runtime/execution/fault_injection": {"execution/scheduler"},
    "runtime/execution/groups": {"execution/scheduler"},
    "runtime/execution/liveness": {"execution/scheduler", "execution/inspect"},
    "runtime/execution/scheduler": {"execution/inspect"},
    "shell": {"prompt", "tools"},
}

# Third-party header (regex) -> files that may include it (regex). None of them but json_fwd.hpp is for headers of ours.
HOMES = [
    (r"lmdb\.h", r"store/lmdb/lmdb\.cc"),
    (r"boost/context/fiber\.hpp", r"runtime/base/io/native_fibril\.(h|cc)"),
    (r"boost/(math|multiprecision)/.*", r"kernel/statistics/.*"),
    (r"asmjit/.*", r"kernel/jit/emitter\.h"),
    (r"curl/.*", r"runtime/sidecars/plugins/http/.*\.cc"),
    (r"(libpq-fe|errmsg|mysql|mysqld_error)\.h", r"runtime/sidecars/plugins/db/.*\.cc"),
    (r"sqlite3\.h", r"runtime/sidecars/(parse|plugins/db)/.*\.cc"),
    (r"(zip|gumbo|expat|md4c-html|xlsxwriter|yaml|archive|archive_entry)\.h", r"runtime/sidecars/parse/.*\.cc"),
    (r"toml\+\+/.*", r"runtime/sidecars/parse/toml_library\.h"),
    (r"zlib\.h", r"(kernel/words/text/codecs|kernel/data/file_compression|kernel/formats/parquet/file/page_codecs)\.cc"),
    (r"(zstd_errors|lzma|bzlib)\.h", r"kernel/(words/text/codecs|data/file_compression)\.cc"),
    (r"zstd\.h", r"kernel/(words/text/codecs|data/(file_)?compression|formats/parquet/file/page_codecs)\.cc"),
    (r"(snappy-c|lz4)\.h", r"kernel/formats/parquet/file/page_codecs\.cc"),
    (r"microhttpd\.h|gnutls/.*", r"runtime/sidecars/serve/.*\.cc"),
    (r"brotli/.*", r"(runtime/sidecars/plugins/http/content_decoder|kernel/formats/parquet/file/page_codecs)\.cc"),
    (r"rapidjson/.*", r"kernel/data/json_events\.cc"),
    (r"simdjson\.h", r"runtime/sidecars/plugins/json/.*\.cc"),
    (r"utf8proc\.h", r"(kernel|shell|runtime/sidecars/parse)/.*\.cc"),
    (r"xxhash\.h", r"(kernel|store|runtime)/.*\.cc"),
    (r"md5\.h", r"runtime/drivers/objects/s3_checksum\.cc"),
    (r"sodium/.*", r"(kernel/(data|words|formats/parquet/file)|store/sessions|runtime/(cluster/(wire|constellation)|drivers/(lineage|objects|publish|sources)|sidecars/serve|sessions/durable))/.*\.cc"),
    (r"re2/re2\.h", r"kernel/words/regex/regex_cache\.h|(kernel/words/.*|runtime/sessions/session/(data_completion|typed_lines|unix_commands))\.cc"),
    (r"re2/stringpiece\.h", r"kernel/words/regex/regex_search\.h"),
    (r"re2/filtered_re2\.h", r"kernel/words/regex/simple_pattern\.cc"),
    (r"CLI/.*", r"(shell|agent)/.*\.cc"),
    (r"nlohmann/.*", r"(shell/.*\.cc|agent/kubernetes/.*\.cc|jupyter/.*|runtime/drivers/tables/delta_replay\.cc)"),
    (r"xeus/.*", r"jupyter/.*"),
    (r"openssl/.*", r"jupyter/message_codec\.cc"),
    (r"zmq(_addon)?\.hpp", r"jupyter/[a-z_]+\.cc"),
    (r"zmq\.h", r"runtime/cluster/wire/zmq_[a-z]+\.cc"),
    (r"fmt/.*", r".*\.cc"),
    (r"catch2/catch\.hpp", r"tests/.*"),
]
ONE_FILE_ONLY = [r"lmdb\.h", r"boost/context/.*"]

# The kernel has no thread, no socket and no file; headers stay light.
KERNEL_NEVER = re.compile(r"(thread|condition_variable|future|semaphore|fstream|filesystem|pthread\.h|"
                          r"sys/(socket|epoll|eventfd|stat)\.h|netinet/.*|fcntl\.h|poll\.h|dlfcn\.h)")
HEADER_NEVER = re.compile(r"(regex|iostream|fmt/.*)")

INCLUDE = re.compile(r'^[ \t]*#[ \t]*include[ \t]+([<"])([^>"]+)[>"]', re.MULTILINE)
SYSTEM = re.compile(
    r"[a-z0-9_]+|c?(assert|errno|limits|math|signal|stddef|stdint|stdio|stdlib|string|time)\.h|[a-z0-9]*intrin\.h|arm_neon\.h|cxxabi\.h|"
    r"(dirent|dlfcn|endian|execinfo|fcntl|fnmatch|getopt|glob|grp|iconv|ifaddrs|langinfo|link|locale|malloc|netdb|poll|pthread|pwd|sched|"
    r"spawn|strings|syslog|termios|ucontext|unistd|wchar|wctype)\.h|(sys|linux|net|netinet|arpa|sanitizer)/[a-z0-9_]+\.h")


def part_and_folder(path):
    """Returns ("runtime", "drivers/sh") for runtime/drivers/sh/a.h."""
    part, _, folder = os.path.dirname(path).partition("/")
    return part, folder


def order_complaints(path, text):
    """What is against the order of the folders of a part."""
    part, own = part_and_folder(path)
    if part not in ORDER:
        return []
    if own not in ORDER[part] or (part, own) == ("runtime", "") and path != "runtime/session.h":
        return ["is in no folder of ORDER"]
    later = set(ORDER[part][ORDER[part].index(own) + 1:])
    if path.endswith(".cc") or path == "kernel/code/call_site.h":   # Only this header shares the exception of its folder.
        later -= SOURCES_MAY_ALSO_INCLUDE.get(os.path.dirname(path), set())
    return [f'"{name}" comes after {os.path.dirname(path)} in ORDER' for _, name in INCLUDE.findall(text)
            if part_and_folder(name) in {(part, folder) for folder in later}]


def complaints(path, text):
    """What is wrong with the includes of one C++ file."""
    folder = path.split("/")[0]
    is_header = path.endswith(".h")
    wrong = order_complaints(path, text)
    if is_header and "#pragma once" not in text:
        wrong.append("no #pragma once")
    if is_header and not text.lstrip().startswith(("//", "/*")):
        wrong.append("does not open with what it is")
    for kind, name in INCLUDE.findall(text):
        if kind == '"':
            target = name.split("/")[0]
            if not os.path.isfile(os.path.join(tree.ROOT, name)):
                wrong.append(f'"{name}" is no path from the root of the repository')
            elif folder in MAY_INCLUDE and target not in MAY_INCLUDE[folder]:
                wrong.append(f'{folder}/ must not include "{name}"')
            elif folder == "tests" and len(path.split("/")) > 2 and path.split("/")[1] in MAY_INCLUDE:
                area = path.split("/")[1]
                if target != "tests" and target not in MAY_INCLUDE[area]:
                    wrong.append(f'tests of {area}/ must not include "{name}"')
            continue
        homes = [home for header, home in HOMES if re.fullmatch(header, name)]
        if homes:
            if not any(re.fullmatch(home, path) for home in homes) and not path.startswith("tests/"):
                wrong.append(f"<{name}> lives in {homes[0]}")
        elif not SYSTEM.fullmatch(name):
            wrong.append(f"<{name}> is in no row of HOMES")
        if folder == "kernel" and KERNEL_NEVER.fullmatch(name):
            wrong.append(f"the kernel has no <{name}>")
        if is_header and HEADER_NEVER.fullmatch(name):
            wrong.append(f"<{name}> is too heavy for a header")
    return wrong


def sources():
    return [(path, text) for path, text in tree.text_files() if path.endswith((".h", ".cc", ".def", ".inc"))]


class IncludeTable(unittest.TestCase):
    def test_every_include_is_allowed(self):
        wrong = [f"{path}: {what}" for path, text in sources() if not path.endswith((".def", ".inc"))
                 for what in complaints(path, text)]
        self.assertEqual(wrong, [], "\n" + "\n".join(wrong))

    def test_a_header_with_one_home_has_one(self):
        for header in ONE_FILE_ONLY:
            users = [path for path, text in sources() if not path.startswith("tests/")
                     and any(re.fullmatch(header, name) for _, name in INCLUDE.findall(text))]
            self.assertLessEqual(len(users), 1, f"{header}: {users}")

    def test_every_exception_to_the_order_is_needed(self):
        used = {(os.path.dirname(path), part_and_folder(name)[1]) for path, text in sources() for _, name in INCLUDE.findall(text)}
        allowed = {(own, other) for own, others in SOURCES_MAY_ALSO_INCLUDE.items() for other in others}
        self.assertEqual(allowed - used, set())

    def test_no_exception_leaves_a_layer_of_the_runtime(self):
        for own, others in SOURCES_MAY_ALSO_INCLUDE.items():
            if own.startswith("runtime/"):
                self.assertEqual({other.split("/")[0] for other in others}, {own.split("/")[1]})

    def test_the_rules_can_fail(self):
        heading = "// What it is.\n#pragma once\n"
        for path, text, said in [
            ("kernel/a.h", "// What.\n", "pragma"),
            ("kernel/a.h", "#pragma once\n", "open"),
            ("kernel/a.cc", '#include "CMakeLists.txt"\n', "must not"),
            ("kernel/a.cc", '#include "a.h"\n', "no path"),
            ("kernel/a.cc", "#include <thread>\n", "kernel has no"),
            ("kernel/a.cc", "#include <lmdb.h>\n", "lives in"),
            ("runtime/execution/fibrils/a.h", heading + '#include "runtime/execution/scheduler/processor.h"\n', "comes after"),
            ("runtime/execution/channels/a.cc", '#include "runtime/execution/scheduler/processor.h"\n', "comes after"),
            ("runtime/execution/scheduler/a.cc", '#include "runtime/execution/node/node.h"\n', "comes after"),
            ("runtime/session.h", heading + '#include "runtime/base/io/io_thread.h"\n', "comes after"),
            ("runtime/drivers/a.cc", '#include "runtime/cluster/wire/link.h"\n', "comes after"),
            ("runtime/base/a.cc", "", "no folder"),
            ("runtime/a.cc", "", "no folder"),
            ("runtime/drivers/ftp/a.cc", "", "no folder"),
            ("runtime/drivers/a.cc", '#include "runtime/drivers/store/fs.h"\n', "comes after"),
            ("kernel/words/text/a.cc", '#include "kernel/formats/csv/table_form.h"\n', "comes after"),
            ("kernel/words/a.cc", '#include "kernel/checker/program.h"\n', "comes after"),
            ("kernel/checker/a.h", heading + '#include "kernel/checker/infer/inference.h"\n', "comes after"),
            ("shell/editor/a.cc", '#include "shell/tools/tools.h"\n', "comes after"),
            ("shell/a.cc", "#include <zmq/zmq.hpp>\n", "no row"),
            ("shell/a.cc", "#include <uv.h>\n", "no row"),
            ("shell/a.h", heading + "#include <iostream>\n", "too heavy"),
            ("shell/a.h", heading + "#include <fmt/format.h>\n", "too heavy"),
        ]:
            found = complaints(path, text)
            self.assertTrue(any(said in what for what in found), (path, text, found))
        self.assertEqual(complaints("store/a.cc", "#include <vector>\n#include <sys/mman.h>\n"), [])


if __name__ == "__main__":
    unittest.main()
