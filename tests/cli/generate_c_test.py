"""`motet types --generate c` writes tables from which a program in C derives the original schemas.

generate_c_test.py BUILD
"""

import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

BUILD = pathlib.Path(sys.argv.pop(1)).resolve()
ENVIRONMENT = os.environ | {"PKG_CONFIG_PATH": f"{BUILD}/pkgconfig", "LD_LIBRARY_PATH": f"{BUILD}/lib"}
MEMBERS = [
    "record Line(text: text, at: time, answer: optional Line)",
    "lines: row-list of Line",
    'say(line was text: Line, color: enum(dark_red, green) = "green", note: text = "a \\"b\\"") -> i64',
    "count(by_day: map of date to set of u8) -> stream of list of optional uuid",
    "clear_all()",
]
PROGRAM = """
#include "tables.h"
#include <motet/motet.h>
#include <stdio.h>

int main(void) {
    motet_system_t *system = NULL;
    motet_bytes_t *schemas = NULL;
    motet_error_t *error = motet_system_start(NULL, &system);
    error = error ? error : motet_system_declare_class(system, "chats", chats_members, sizeof *chats_members, NULL);
    error = error ? error : motet_system_schemas(system, &schemas);
    fputs(error ? motet_error_message(error) : (const char *)motet_bytes_data(schemas), error ? stderr : stdout);
    motet_system_free(system);
    return error != NULL;
}
"""


class Tables(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="motet-")))

    def execute(self, *command):
        return subprocess.check_output(command, cwd=self.folder, env=ENVIRONMENT, text=True, timeout=600)

    def schemas_of(self, header):
        (self.folder / "tables.h").write_text(header)
        (self.folder / "main.c").write_text(PROGRAM)
        flags = self.execute("pkg-config", "--cflags", "--libs", "motet").split()
        self.execute("cc", "-std=c23", "-Wall", "-Wextra", "-Werror", "main.c", "-o", "main", *flags)
        return self.execute("./main")

    def generate(self, schemas):
        (self.folder / "types.json").write_text(schemas)
        return self.execute(BUILD / "cli/motet", "types", "--generate", "c", "types.json")

    def test_a_generated_table_has_the_schemas_of_its_host(self):
        rows = "".join(f"{{.declaration = {json.dumps(member)}}}, " for member in MEMBERS)
        original = self.schemas_of(
            f"#include <motet/method.h>\nconst motet_member_t chats_members[] = {{{rows}{{0}}}};\n"
        )
        self.assertEqual(json.loads(self.schemas_of(self.generate(original))), json.loads(original))

    def test_a_type_that_c_lacks_becomes_the_most_similar_one(self):
        fields = [{"name": "lastPair", "type": {"tuple": ["i32", "text"]}}, {"name": "n", "type": {"enum": [1, 2]}}]
        call = {"name": "chats.put", "method": "Chat.put", "reply": "chats.put.reply"}
        types = [
            call | {"type": {"record": "R"}, "records": {"R": fields}},
            {"name": "chats.put.reply", "type": {"record": "R"}, "records": {"R": []}},
        ]
        header = self.generate(json.dumps({"types": types}))
        self.assertIn('"put(last_pair: any, n: int)"', header)
        self.schemas_of(header)


if __name__ == "__main__":
    unittest.main()
