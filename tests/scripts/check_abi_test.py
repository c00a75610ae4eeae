"""scripts/check/abi with changed interfaces: it must report all that programs notice, and nothing else."""

import pathlib
import runpy
import unittest

CHECK = runpy.run_path(str(pathlib.Path(__file__).resolve().parents[2] / "scripts/check/abi"))


class CheckAbi(unittest.TestCase):
    def report(self, old, new):
        now = CHECK["interface"]()
        self.assertIn(old, now)
        return CHECK["difference"](now, now.replace(old, new))

    def test_reports_changes(self):
        for old, new, expected in (
            ("int32_t motet_ref_interrupted(const motet_ref_t *actor);\n", "", "1 Removed function"),
            (
                "int32_t motet_ref_interrupted(",
                "void motet_new(void);\nint32_t motet_ref_interrupted(",
                "1 Added function",
            ),
            ("int32_t motet_ref_interrupted(", "int64_t motet_ref_interrupted(", "return type changed"),
            (
                "motet_ref_interrupted(const motet_ref_t *actor)",
                "motet_ref_interrupted(const motet_ref_t *actor, int32_t now)",
                "parameter 2",
            ),
            (
                "typedef void (*motet_destroy_fn)(void *state)",
                "typedef void (*motet_destroy_fn)(void)",
                "motet_props_state",
            ),
            ("    int32_t index;", "    int64_t index;", "'uint32_t arrival' offset changed"),
            ("MOTET_E_TIMEOUT = (-8)", "MOTET_E_TIMEOUT = (-108)", "from value '-8' to '-108'"),
            ("    MOTET_E_TIMEOUT = (-8),\n", "", "1 enumerator deletion"),
            (
                "    MOTET_E_TIMEOUT = (-8),\n",
                "    MOTET_E_TIMEOUT = (-8),\n    MOTET_E_NEW = (-108),\n",
                "1 enumerator insertion",
            ),
        ):
            with self.subTest(old, new=new):
                self.assertIn(expected, self.report(old, new))

    def test_accepts_another_name_of_a_parameter(self):
        self.assertEqual(
            self.report(
                "motet_ref_interrupted(const motet_ref_t *actor)", "motet_ref_interrupted(const motet_ref_t *other)"
            ),
            "",
        )


if __name__ == "__main__":
    unittest.main()
