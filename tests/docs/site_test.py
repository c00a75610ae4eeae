"""Builds the site, which fails for a broken link or anchor of a page, and checks what it contains.

site_test.py BUILD_FOLDER
"""

import json
import pathlib
import re
import subprocess
import sys
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
SITE = ROOT / "build/docs/site"


class Site(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        subprocess.run([ROOT / "scripts/site/make", sys.argv[1], "build", "--strict"], check=True)

    def test_feature_pages_have_four_tabs(self):
        folders = (program.parent for program in ROOT.glob("examples/*/Main.java"))
        for feature in (folder.name for folder in folders if (folder / "main.py").exists()):
            tabs = re.findall(r'<label for="__tabbed_1_\d">(.*?)<', (SITE / f"{feature}.html").read_text())
            self.assertEqual(tabs, ["C++", "Python", "Java", "Go"], feature)

    def test_references_have_names_and_comments(self):
        for page, name in (
            ("c/cluster_8h.html", "motet_cluster_join_seeds"),
            ("cpp/classmotet_1_1Cluster.html", "join_seeds"),
            ("python/motet/cluster.html", "join_seeds"),
            ("java/**/Cluster.html", "joinSeeds"),
            ("go/motet.html", "JoinSeeds"),
        ):
            with self.subTest(page):
                text = "".join(file.read_text() for file in (SITE / "api").glob(page))
                self.assertTrue(name in text and "seed node" in text)

    def test_all_linked_files_exist(self):
        """This includes the references, which MkDocs only copies."""
        links = {
            page.parent / target
            for page in SITE.rglob("*.html")
            for target in re.findall(r'<\w+ [^<>]*?(?:href|src)="([\w.][^":#?$]*)["#?]', page.read_text())
        }
        self.assertGreater(len(links), 1000)
        self.assertEqual([link for link in links if not link.exists()], [])

    def test_search_has_pages_but_no_source_code(self):
        places = {entry["location"] for entry in json.loads((SITE / "search/search_index.json").read_text())["docs"]}
        self.assertLessEqual({"membership.html#fencing", "source/bindings/go/index.html"}, places)
        self.assertEqual([place for place in places if place.startswith("source/core/")], [])


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
