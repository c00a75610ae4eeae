"""Packages libmotet for Conan 2, from the archive motet-VERSION-linux-PROCESSOR.tar.gz in the folder above this one."""

import pathlib

from conan import ConanFile
from conan.errors import ConanException, ConanInvalidConfiguration
from conan.tools.files import copy, save, unzip

PROCESSORS = {"x86_64": "x86_64", "armv8": "aarch64"}  # names of Conan and of the archives
STANDARD = "lib/cmake/standard.cmake"  # CMake compiles programs for the C++ headers, whatever the profile says


class Motet(ConanFile):
    name = "motet"
    description = "Actors that form a cluster, in C, C++, Python, Java and Go"
    homepage = "https://motet.dev"
    license = "Apache-2.0"  # scripts/package adds those of the bundled libraries
    topics = "actors", "cluster", "distributed"
    package_type = "library"
    settings = "os", "arch"  # the library has a C interface, which fits every compiler
    options = {"shared": [True, False]}
    default_options = {"shared": False, "msgpack-cxx/*:use_boost": False}

    def archives(self):
        return list(pathlib.Path(self.recipe_folder).parent.glob("motet-*-linux-*.tar.gz"))

    def set_version(self):
        if not self.archives():
            raise ConanException(
                "the folder above the recipe has no motet-VERSION-linux-PROCESSOR.tar.gz; download it with the recipe"
            )
        self.version = self.archives()[0].name.split("-")[1]

    def export_sources(self):
        for archive in self.archives():
            copy(self, archive.name, archive.parent, self.export_sources_folder)

    def requirements(self):
        self.requires("msgpack-cxx/[>=4.1.3 <8]", transitive_headers=True)  # for motet/msgpack.hpp

    def validate(self):
        if self.settings.os != "Linux" or str(self.settings.arch) not in PROCESSORS:
            raise ConanInvalidConfiguration(
                f"there is no package for {self.settings.os} on {self.settings.arch}, "
                f"only for Linux on {' and '.join(PROCESSORS)}"
            )

    def build(self):
        unzip(self, f"motet-{self.version}-linux-{PROCESSORS[str(self.settings.arch)]}.tar.gz", strip_root=True)

    def package(self):
        library = "libmotet.so*" if self.options.shared else "libmotet.a"
        for pattern, folder in (("*", "include"), (library, "lib")):
            copy(self, pattern, f"{self.build_folder}/{folder}", f"{self.package_folder}/{folder}")
        copy(self, "*", f"{self.build_folder}/share/doc/motet", f"{self.package_folder}/licenses")
        save(self, f"{self.package_folder}/{STANDARD}", "target_compile_features(motet::motet INTERFACE cxx_std_23)\n")

    def package_info(self):
        self.cpp_info.libs = ["motet"]
        self.cpp_info.set_property("cmake_build_modules", [STANDARD])
        if not self.options.shared:
            self.cpp_info.system_libs = ["resolv", "pthread", "dl", "m"]
