"""Runs scripts/check/layers on small source trees with and without forbidden includes."""

import pathlib
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
GOOD = {
    "core/base/clock.h": "#include <cstdint>\n",
    "core/local/message/envelope.h": '#include "core/base/clock.h"\n#include "core/base/trace/context.h"\n',
    "core/base/message_types.h": "constexpr TypeId cluster_state = 16;\n",
    "core/features/router/router.h": "// in a cluster\n",
    "core/base/trace/context.h": '#include "core/base/clock.h"\n',
    "core/base/trace/export.cpp": (
        '#include <spdlog/spdlog.h>\n#include "core/base/trace/context.h"\n#include "context.h"\n'
    ),
    "capi/src/actor.cpp": '#include "core/local/message/envelope.h"\n#include <motet/actor.h>\n',
    "capi/include/motet/actor.h": "#include <motet/message.h>\n",
    "bindings/cpp/include/motet/actor.hpp": "#include <motet/actor.h>\n#include <motet/ref.hpp>\n",
    "examples/actors/cluster/cpp/backend.cpp": "#include <motet/motet.hpp>\n",
    "tests/unit/base/clock_test.cpp": '#include "core/base/clock.h"\n#include "capi/src/handles.h"\n',
    "tests/capi/life_test.c": "#include <motet/motet.h>\n",
}
PACKAGE = "bindings/python/src/motet"
PYTHON = {
    f"{PACKAGE}/__init__.py": "from motet._system.system import System\n",
    f"{PACKAGE}/_base/codes.py": "",
    f"{PACKAGE}/_base/errors.py": "from motet._base.codes import Code\n",
    f"{PACKAGE}/_system/system.py": "from motet._base import errors\n",
}


def check(files):
    """Runs the script on a tree of these files. Returns its exit code and its output."""
    with tempfile.TemporaryDirectory() as folder:
        root = pathlib.Path(folder)
        table = {"docs/architecture.md": (ROOT / "docs/architecture.md").read_text()}
        for name, text in {**table, **files}.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
        run = subprocess.run([ROOT / "scripts/check/layers", root], capture_output=True, text=True)
        return run.returncode, run.stdout


class CheckLayers(unittest.TestCase):
    def test_accepts_includes_of_lower_layers(self):
        self.assertEqual(check(GOOD), (0, "layers: 16 includes, all allowed\n"))

    def test_accepts_this_repository(self):
        run = subprocess.run([ROOT / "scripts/check/layers"], capture_output=True, text=True)
        self.assertEqual(run.returncode, 0, run.stdout)

    def test_reports_every_forbidden_include(self):
        planted = [
            ("core/base/bad.h", '#include "core/base/../local/actor/cell.h"\n', "layer 0 may not include layer 4"),
            (
                "core/local/actor/mailbox/bad.h",
                '#include "core/local/actor/ask/call.h"\n',
                "core/local/actor/mailbox/ may not include core/local/actor/ask/",
            ),
            ("core/local/actor/ask/bad.h", "PostStop\nbool is_task;\n", "bad.h:2: task: only higher modules"),
            (
                "core/durable/step/bad.h",
                '#include "core/sharding/handover/handover.h"\n',
                "layer 17 may not include layer 25",
            ),
            (
                "core/local/actor/turn.cpp",
                "void end_step();\n",
                "turn.cpp:1: step: the loop of the actor must not know this feature",
            ),
            (
                "core/base/bad.h",
                '#include "core/local/actor/cell.h"\n',
                "bad.h:1: core/local/actor/cell.h: layer 0 may not include layer 4",
            ),
            (
                "core/local/actor/bad.cpp",
                "\n#include <motet/actor.h>\n",
                "bad.cpp:2: motet/actor.h: layer 4 may not include layer 35",
            ),
            (
                "core/base/trace/bad.cpp",
                '#  include "core/base/config/settings.h"\n',
                "another module of the same layer, 1",
            ),
            (
                "core/features/topic/bad.cpp",
                '#include "core/features/map/entries.h"\n',
                "another module of the same layer, 13",
            ),
            (
                "core/remote/keys/bad.h",
                '#include "core/remote/transport/io_loop.h"\n',
                "layer 5 may not include layer 6",
            ),
            (
                "core/cluster/driver/bad.h",
                '#include "core/features/map/entries.h"\n',
                "layer 12 may not include layer 13",
            ),
            ("capi/src/bad.cpp", "#include <motet/motet.hpp>\n", "layer 35 may not include layer 36"),
            ("bindings/cpp/include/motet/bad.hpp", '#include "core/base/clock.h"\n', "may include only <motet/...>"),
            ("bindings/cpp/include/motet/bad.hpp", '#include "capi/src/handles.h"\n', "may include only <motet/...>"),
            (
                "examples/actors/cluster/c/bad.c",
                '#include "../../../../core/base/clock.h"\n',
                "may include only <motet/...>",
            ),
            (
                "swig/bad.i",
                '%{\n#include "core/base/clock.h"\n%}\n',
                "bad.i:2: core/base/clock.h: may include only <motet/...>",
            ),
            ("tests/capi/bad.c", '#include "core/base/clock.h"\n', "this test may include only <motet/...>"),
            ("core/base/bad.h", "#include <spdlog/spdlog.h>\n", "include this large header only in a .cpp file"),
            (
                "core/local/actor/bad.h",
                "\nclass SingletonProvider;\n",
                "bad.h:2: Singleton: only higher modules may name this",
            ),
            (
                "core/local/actor/bad.def",
                'MOTET_PROPERTY(placement, "partitions")\n',
                "bad.def:1: partition: only higher modules",
            ),
            (
                "core/local/message/bad.cpp",
                "// for the cluster\n",
                "bad.cpp:1: cluster: only higher modules may name this",
            ),
            ("core/features/map/bad.cpp", "\nmsgpack::unpack(data, size);\n", "bad.cpp:2: msgpack::unpack: read a"),
            ("core/features/map/bad.cpp", "Scanner scanner(body);\n", "bad.cpp:1: Scanner: read a message with"),
            ("core/attic/bad.h", "#include <cstdint>\n", "core/attic/bad.h: its module is not in the table"),
            ("core/base/bad.cpp", '#include "core/attic/bad.h"\n', "core/attic/bad.h: its module is not in the table"),
        ]
        for name, text, expected in planted:
            with self.subTest(file=name, text=text):
                code, output = check({**GOOD, name: text})
                self.assertEqual(code, 1)
                self.assertIn(expected, output)
                self.assertEqual(len(output.splitlines()), 1, output)

    def test_reports_a_cycle_of_includes(self):
        ring = {
            f"core/base/{name}.h": f'#include "{included}"\n'
            for name, included in (("a", "core/base/b.h"), ("b", "c.h"), ("c", "a.h"))
        }
        code, output = check({**GOOD, **ring})
        self.assertEqual(
            (code, output),
            (1, "core/base/a.h: includes itself: core/base/a.h -> core/base/b.h -> core/base/c.h -> core/base/a.h\n"),
        )

    def test_accepts_python_imports_that_only_type_checkers_follow(self):
        text = "import motet\nif TYPE_CHECKING:\n    from motet._system import system\ndef f() -> motet.System: ...\n"
        self.assertEqual(check({**GOOD, **PYTHON, f"{PACKAGE}/_base/errors.py": text})[0], 0)

    def test_reports_every_forbidden_python_import(self):
        planted = [
            ("_base/bad.py", "from motet._system.system import System", "bad.py:1: motet._system.system: _base may"),
            ("_base/bad.py", "def f():\n    from .._system import system", "bad.py:2: motet._system.system: _base may"),
            ("_base/bad.py", "import motet\nmotet.System()", "bad.py:2: motet: _base may import only lower layers"),
            ("_load.py", "import motet._base.codes", "_load may import only lower layers"),
            ("_base/codes.py", "from motet._base import errors", "imports itself: motet._base."),
            ("attic.py", "", "attic is not in PYTHON_LAYERS"),
        ]
        for name, text, expected in planted:
            with self.subTest(file=name, text=text):
                code, output = check({**GOOD, **PYTHON, f"{PACKAGE}/{name}": text})
                self.assertEqual((code, len(output.splitlines())), (1, 1), output)
                self.assertIn(expected, output)

    def test_rejects_a_page_without_a_table(self):
        code, output = check({**GOOD, "docs/architecture.md": "# Architecture\n"})
        self.assertEqual((code, output.startswith("docs/architecture.md: no table of layers")), (1, True))


if __name__ == "__main__":
    unittest.main()
