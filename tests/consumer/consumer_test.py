"""The installed library as other programs use it: through pkg-config, through CMake, and as headers and symbols.

consumer_test.py BUILD_FOLDER
"""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

HERE = pathlib.Path(__file__).resolve().parent
STRICT = ["-Wall", "-Wextra", "-pedantic", "-Werror"]
VERSION = re.search(r"^project\(motet VERSION (\S+)", (HERE / "../../CMakeLists.txt").read_text(), re.MULTILINE)[1]
ANSWER = f"motet {VERSION}: hello from outside\n"


def run(*command, **options):
    done = subprocess.run([str(part) for part in command], capture_output=True, text=True, **options)
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(map(str, command))}\n{done.stdout}{done.stderr}")
    return done.stdout


class InstalledTree(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.scratch = pathlib.Path(tempfile.mkdtemp(prefix="motet-consumer-"))
        cls.addClassCleanup(shutil.rmtree, cls.scratch)
        # The tree is moved after the installation. No file in it may contain its original path.
        run("cmake", "--install", sys.build, "--prefix", cls.scratch / "made")
        cls.prefix = (cls.scratch / "made").rename(cls.scratch / "moved")
        cls.library = next(cls.prefix.rglob("libmotet.so"))
        cls.headers = cls.installed("*.h")
        cls.environment = {
            **os.environ,
            "PKG_CONFIG_PATH": str(next(cls.prefix.rglob("motet.pc")).parent),
            "LD_LIBRARY_PATH": str(cls.library.parent),
        }

    @classmethod
    def installed(cls, pattern):
        """Returns headers by the names with which a program includes them."""
        return sorted(header.relative_to(cls.prefix / "include") for header in (cls.prefix / "include").rglob(pattern))

    def pkg_config(self):
        return run("pkg-config", "--cflags", "--libs", "motet", env=self.environment).split()

    def preprocessed(self):
        """Returns the declarations of all headers as the compiler sees them, without system headers."""
        everything = self.scratch / "everything.c"
        everything.write_text("".join(f"#include <{header}>\n" for header in self.headers))
        return run("cc", "-std=c23", "-E", "-P", "-I", self.prefix / "include", everything)

    def declared(self):
        """Returns all functions that the headers declare, and those that are marked for export."""
        exported = r'__attribute__\(\(visibility\("default"\)\)\)[^;]*?\b(motet_\w+)\('
        text = self.preprocessed()
        return set(re.findall(r"\b(motet_\w+)\(", text)), set(re.findall(exported, text))

    def test_a_c_program_through_pkg_config(self):
        program = self.scratch / "ask"
        run("cc", "-std=c23", *STRICT, HERE / "outside/ask.c", "-o", program, *self.pkg_config())
        self.assertEqual(run(program, env=self.environment), ANSWER)

    def test_a_cpp_program_through_pkg_config(self):
        program = self.scratch / "ask++"
        run("c++", "-std=c++23", *STRICT, HERE / "outside/ask.cpp", "-o", program, *self.pkg_config())
        self.assertEqual(run(program, env=self.environment), ANSWER)

    def test_both_through_the_cmake_package(self):
        build = self.scratch / "cmake"
        run("cmake", "-G", "Ninja", "-S", HERE / "outside", "-B", build, f"-DCMAKE_PREFIX_PATH={self.prefix}")
        run("cmake", "--build", build)
        for program in ("outside_c", "outside_cpp"):
            self.assertEqual(run(build / program, env=self.environment), ANSWER)

    def test_a_version_that_is_too_new_is_refused(self):
        major, minor, _ = VERSION.split(".")
        for version, code in (VERSION, 0), (f"{major}.{int(minor) + 1}", 1):
            asked = subprocess.run(["pkg-config", f"--atleast-version={version}", "motet"], env=self.environment)
            self.assertEqual(asked.returncode, code, version)

    def test_each_header_compiles_alone(self):
        layer = self.installed("*.hpp")
        self.assertGreater(len(self.headers), 10)
        self.assertGreater(len(layer), 0)
        for compiler, standard, headers in (
            ("cc", "c23", self.headers),  # every build also compiles them as C99 and C++11, see tests/capi
            ("c++", "c++23", [*self.headers, *layer]),
        ):
            for header in headers:
                with self.subTest(header=header, standard=standard):
                    source = self.scratch / f"alone.{'c' if compiler == 'cc' else 'cpp'}"
                    source.write_text(f"#include <{header}>\n#include <{header}>\nextern int alone;\n")
                    run(compiler, f"-std={standard}", *STRICT, "-fsyntax-only", "-I", self.prefix / "include", source)

    def test_exported_symbols_are_the_declared_functions(self):
        declared, marked = self.declared()
        self.assertGreater(len(declared), 90)
        self.assertEqual(declared, marked, "declared without MOTET_API")
        symbols = run("nm", "-D", "--defined-only", self.library).splitlines()
        exported = {line.split()[-1].split("@")[0] for line in symbols if line.split()[-2] != "A"}
        self.assertEqual(exported, declared)


if __name__ == "__main__":
    sys.build = pathlib.Path(sys.argv.pop(1)).resolve()
    unittest.main()
