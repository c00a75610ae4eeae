#!/usr/bin/env python3
"""The texts of the engine reach programs in every language, so none of them may name a function of the C interface."""

import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
FOLDERS = ("core", "capi/src", "capi/plugins", "bindings/python/native")
# Comments and characters come first, so that a quote in one of them does not begin a text.
TOKENS = re.compile(r"""//.*|/\*(?s:.*?)\*/|(?<!\w)'(?:\\.|[^'])'|R"(\w*)\((?s:.*?)\)\1"|(?:"(?:\\.|[^"\\\n])*"\s*)+""")


def names_in_texts(code):
    """Returns the words of string literals that begin with motet_. Adjacent literals count as one."""
    texts = [token[0] for token in TOKENS.finditer(code) if token[0][0] in 'R"']
    return {name for text in texts for name in re.findall(r"\bmotet_\w+", re.sub(r'"\s*"', "", text))}


class ErrorTexts(unittest.TestCase):
    def test_the_search_finds_only_texts(self):
        code = """call(motet_a(), '"', "use motet_b() or motet_"\n "c"); // "motet_d" """
        self.assertEqual(names_in_texts(code), {"motet_b", "motet_c"})

    def test_no_text_of_the_engine_names_a_c_function(self):
        functions = set(re.findall(r"\b(motet_\w+)\(", (ROOT / "capi/abi.h").read_text()))
        self.assertIn("motet_dispatcher_close", functions)
        sources = [path for folder in FOLDERS for path in (ROOT / folder).rglob("*")]
        sources = [path for path in sources if path.parent != ROOT / "core/classes"]  # which only C programs use
        found = {
            str(path.relative_to(ROOT)): names
            for path in sources
            if path.suffix in (".cpp", ".h", ".def") and (names := names_in_texts(path.read_text()) & functions)
        }
        self.assertEqual(found, {})


if __name__ == "__main__":
    unittest.main()
