"""What a user's CMake would build, and what it says if something is missing. Nothing is compiled."""

import json
import os
import pathlib
import re
import subprocess
import tempfile
import tomllib
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
LIBRARIES = """libzmq3-dev cppzmq-dev libsodium-dev libmicrohttpd-dev libsqlite3-dev libpq-dev libcurl4-openssl-dev
    libcctz-dev libspdlog-dev nlohmann-json3-dev libtomlplusplus-dev libmsgpack-cxx-dev libprotozero-dev
    libcli11-dev""".split()


class Configure(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="motet-configure-")))
        self.build = self.folder / "build"
        self.environment = {name: value for name, value in os.environ.items() if not re.match("CMAKE_|CC$|CXX", name)}

    def hide(self, programs):
        """Takes the programs whose names match out of PATH."""
        tools = self.folder / "tools"
        tools.mkdir()
        found = {tool.name: tool for each in reversed(os.get_exec_path()) for tool in pathlib.Path(each).glob("*")}
        for name, tool in found.items():
            if not re.fullmatch(programs, name):
                (tools / name).symlink_to(tool)
        self.environment["PATH"] = str(tools)

    def attempt(self, *command):
        return subprocess.run(command, env=self.environment, capture_output=True, text=True)

    def configure(self, source, *options):
        """Returns the names of the targets, and the compiler's commands for the engine."""
        done = self.attempt("cmake", "-S", source, "-B", self.build, "-DCMAKE_EXPORT_COMPILE_COMMANDS=ON", *options)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        targets = set(re.findall(r"([^/]+)\.dir$", (self.build / "CMakeFiles/TargetDirectories.txt").read_text(), re.M))
        units = json.loads((self.build / "compile_commands.json").read_text())
        engine = [unit["command"] for unit in units if "motet_core.dir" in unit["output"]]
        self.assertTrue(engine)
        return {name for name in targets if not re.match("local|strip|.*install|.*_cache", name)}, engine

    def parent(self):
        (self.folder / "CMakeLists.txt").write_text(
            f"cmake_minimum_required(VERSION 4.4)\nproject(outside C)\nadd_subdirectory({ROOT} motet)\n"
        )
        return self.folder

    def refusal(self, *command):
        done = self.attempt(*command)
        self.assertNotEqual(done.returncode, 0)
        self.assertEqual(done.stderr.count("Motet cannot be built"), 1, done.stderr)
        return done.stderr

    def check_only_the_optimized_engine(self, source):
        targets, engine = self.configure(source)
        self.assertEqual(targets, {"motet", "motet-command", "motet_core", "motet_capi", "motet_capi_generated"})
        for command in engine:
            self.assertEqual(re.findall(r" (-O\w*|-DNDEBUG|-DMOTET_ASSERTIONS|-Werror)", command), ["-O2", "-DNDEBUG"])
        cache = (self.build / "CMakeCache.txt").read_text()
        self.assertNotRegex(cache, r"(?im)^\w*(python|swig|maven|gtest)\w*:")
        self.assertIn("\nCMAKE_BUILD_TYPE:STRING=\n", cache)

    def test_plain_cmake_builds_only_the_optimized_engine(self):
        self.check_only_the_optimized_engine(ROOT)

    def test_a_subproject_builds_only_the_optimized_engine(self):
        self.check_only_the_optimized_engine(self.parent())

    def test_the_build_type_of_a_parent_holds(self):
        for command in self.configure(self.parent(), "-DCMAKE_BUILD_TYPE=Debug")[1]:
            self.assertNotIn(" -O", command)

    def test_a_build_folder_behind_a_link_finds_the_sources(self):
        (self.folder / "other/disk").mkdir(parents=True)
        self.build.symlink_to("other/disk")
        self.configure(ROOT)
        unit = self.build / "core/units/node.cpp"
        self.assertTrue((unit.parent / unit.read_text().split('"')[1]).exists())

    def test_all_missing_libraries_and_tools_are_named(self):
        self.hide("swig.*")
        self.environment |= {"PKG_CONFIG_LIBDIR": str(self.folder), "PKG_CONFIG_PATH": ""}
        nowhere = [f"-DCMAKE_FIND_ROOT_PATH_MODE_{kind}=ONLY" for kind in ("INCLUDE", "LIBRARY", "PACKAGE")]
        options = "-DMOTET_PACKAGE=java", f"-DCMAKE_FIND_ROOT_PATH={self.folder}", *nowhere
        message = self.refusal("cmake", "-S", ROOT, "-B", self.build, *options)
        self.assertEqual(re.search("sudo apt install (.*)", message)[1].split(), LIBRARIES)
        self.assertIn("pip install swig\n", message)

    def test_tools_are_named_that_cmake_itself_needs(self):
        self.hide(r"(c|g|clang)\+\+|g?make|pkg-config")
        message = self.refusal("cmake", "-S", ROOT, "-B", self.build)
        self.assertIn("GCC 16", message)
        self.assertIn("sudo apt install make pkg-config\n", message)

    def test_maven_names_them_without_cmake(self):
        self.hide("cmake|swig.*|pkg-config")
        self.environment |= {"JAVA_HOME": str(self.folder), "MAVEN_VERSION": "3.9.11"}
        message = self.refusal(ROOT / "bindings/java/build-native")
        for part in "pip install cmake swig\n", "sudo apt install pkg-config\n", "Maven 3.10":
            self.assertIn(part, message)

    def test_both_python_projects_describe_the_same_package(self):
        whole, alone = (tomllib.loads((ROOT / f / "pyproject.toml").read_text()) for f in (".", "bindings/python"))
        for project in whole, alone:
            for key in "version", "dynamic", "readme":
                project["project"].pop(key, None)
            del project["tool"]
        self.assertEqual(whole, alone)


if __name__ == "__main__":
    unittest.main()
