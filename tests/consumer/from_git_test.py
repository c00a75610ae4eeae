"""Installs Motet from a Git URL in each language, with the commands of README.md, and runs an actor.

The URL leads to a local repository with the files of this checkout. The engine is compiled only once: with Makefiles,
and a build folder two levels below each clone, all builds have the same commands for ccache.
"""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
HELLO = ROOT / "examples/actors/hello"
GREETING = "Hello, world!\n"
HOST = "git.invalid"
VERSION = re.search(r"^project\(motet VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text(), re.MULTILINE)[1]
OF_A_CHECKOUT = ("PYTHONPATH", "CLASSPATH", "PKG_CONFIG_PATH", "LD_LIBRARY_PATH", "CGO_LDFLAGS", "GOWORK")

JAVA_PROJECT = f"""<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>outside</groupId><artifactId>hello</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>dev.motet</groupId><artifactId>motet</artifactId><version>{VERSION}</version></dependency>
  </dependencies>
</project>"""


def told(language):
    """Returns the code that README.md has for a language."""
    section = (ROOT / "README.md").read_text().partition("\n## Install\n")[2]
    code = re.search(rf"^\*\*{re.escape(language)}\*\*.*?^```\w+\n(.*?)^```", section, re.DOTALL | re.MULTILINE)[1]
    return code.replace("HOST", HOST)


class FromGit(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.host = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="motet-host-")))
        repository = cls.host / "motet"
        listed = subprocess.check_output(["git", "ls-files", "-zco", "--exclude-standard"], cwd=ROOT, text=True)
        for name in listed.split("\0")[:-1]:
            if (ROOT / name).exists():
                (repository / name).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(ROOT / name, repository / name, follow_symlinks=False)
        (cls.host / "motet.git").symlink_to("motet")  # Go asks for it without the suffix
        (cls.host / "config").write_text(
            f'[url "file://{cls.host}/"]\ninsteadOf = https://{HOST}/\n'
            '[protocol]\nallow = never\n[protocol "file"]\nallow = always\n'
            f"[user]\nname = test\nemail = test@{HOST}\n"
        )
        cls.common = {name: value for name, value in os.environ.items() if name not in OF_A_CHECKOUT} | {
            "GIT_CONFIG_GLOBAL": str(cls.host / "config"),
            "CMAKE_GENERATOR": "Unix Makefiles",
            "CMAKE_BUILD_PARALLEL_LEVEL": str(os.process_cpu_count()),
        }
        script = "git init -qb main && git add -Af && git commit -qm snapshot"
        subprocess.run(script, shell=True, cwd=repository, env=cls.common, check=True)

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="motet-user-")))
        self.environment = dict(self.common)

    def shell(self, script):
        done = subprocess.run(
            ["bash", "-ec", script], cwd=self.folder, env=self.environment, capture_output=True, text=True
        )
        self.assertEqual(done.returncode, 0, f"{script}\n{done.stdout}{done.stderr}")
        return done.stdout

    def test_python(self):
        shutil.copy(HELLO / "hello.py", self.folder)
        self.shell(f"{sys.executable} -m venv venv\n. venv/bin/activate\n{told('Python')}")
        self.assertEqual(self.shell("venv/bin/python3 hello.py"), GREETING)
        self.assertIn(VERSION, self.shell("venv/bin/motet --version"))
        self.assertEqual(self.shell("venv/bin/pip list --format freeze | grep motet"), f"motet=={VERSION}\n")
        (package,) = self.folder.glob("venv/lib/*/site-packages/motet")
        self.assertEqual([file.name for file in package.rglob("libmotet*")], ["libmotet.so.0"])
        self.assertTrue((package / "py.typed").exists() and (package / "_c_api.pyi").exists())

    def build_with_cmake(self, language, source):
        lines = told("C and C++").replace("GIT_TAG", "BINARY_DIR ${CMAKE_BINARY_DIR}/_deps/motet-src/build/sub GIT_TAG")
        shutil.copy(source, self.folder)
        (self.folder / "CMakeLists.txt").write_text(
            f"cmake_minimum_required(VERSION 4.4)\nproject(outside {language})\n"
            f"add_executable(hello {source.name})\n{lines}"
            "set_target_properties(hello PROPERTIES INSTALL_RPATH $ORIGIN/../lib)\ninstall(TARGETS hello)\n"
        )
        self.shell("cmake -B build -D CMAKE_INSTALL_LIBDIR=lib\ncmake --build build")
        output = self.shell("build/hello")
        self.shell("cmake --install build --prefix installed\nrm -rf build")
        self.assertEqual(self.shell("installed/bin/hello"), output)
        return output

    def test_c(self):
        output = self.build_with_cmake("C", ROOT / "tests/consumer/outside/ask.c")
        self.assertEqual(output, f"motet {VERSION}: hello from outside\n")

    def test_cpp(self):
        self.assertEqual(self.build_with_cmake("CXX", HELLO / "hello.cpp"), GREETING)

    def test_java(self):
        self.environment["MAVEN_ARGS"] = (  # the user's own repository is only read
            f"--batch-mode -Dmaven.repo.local={self.folder}/repository "
            f"-Dmaven.repo.local.tail={pathlib.Path.home()}/.m2/repository"
        )
        self.shell(told("Java") + "rm -rf motet")
        shutil.copy(HELLO / "Hello.java", self.folder)
        (self.folder / "pom.xml").write_text(JAVA_PROJECT)
        self.shell("mvn dependency:3.11.0:copy-dependencies -DoutputDirectory=lib")
        self.assertEqual(self.shell("java --enable-native-access=ALL-UNNAMED -cp 'lib/*' Hello.java"), GREETING)

    def test_go(self):
        self.environment |= {"GOMODCACHE": f"{self.folder}/modules", "GOFLAGS": "-modcacherw"}
        library, module = told("Go").replace("~", str(self.folder)).split("\n\n")
        (self.folder / "hello").mkdir()
        shutil.copy(HELLO / "hello.go", self.folder / "hello")
        self.shell(f"{library}\nrm -rf motet\ncd hello\ngo mod init hello\n{module}go build")
        self.assertEqual(self.shell("hello/hello"), GREETING)
        self.assertIn(VERSION, self.shell(".local/bin/motet --version"))


if __name__ == "__main__":
    unittest.main()
