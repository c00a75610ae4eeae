#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

#include <gtest/gtest.h>

#include "core/base/config/value.h"

namespace motet {
namespace {

const char *const kPath = "docs/configuration.md";  // tests run in the root of the repository

const char *const kIntroduction = R"(# Configuration

Generated from core/base/config/settings.def by scripts/generate; do not edit.

This page lists all settings of a system. A setting is a key and a value as text. A node takes them from these sources, and
later ones override earlier ones:

| source | settings |
|---|---|
| `motet_config_new()` | the defaults below |
| `motet_config_load_file()` | a TOML file. Tables form keys with dots, and arrays form lists: `[cluster]` with `seed-nodes = ["10.0.0.1:7355"]` sets `cluster.seed-nodes` |
| the environment | variables `MOTET_*`, which every node reads when it starts, except in the test kit. Write a dot as two underscores and a dash as one: `MOTET_CLUSTER__SEED_NODES` sets `cluster.seed-nodes`. Names that you choose become lower case |
| `motet_config_set()` | one key, in the code of the program |

Keys, switches, choices and units can have any letter case. A key or a choice can have `_` for `-`. The properties of actors take the same values.

| value | examples | refused, because it is ambiguous |
|---|---|---|
| switch | `on`, `true`, `yes`, `1`; `off`, `false`, `no`, `0` | |
| choice | `INFO`; `warn` for `warning`; `none`, `false` or `no` for `off` | |
| duration | `500ms`, `1.5s`, `30 s`, `1m30s`, `5 minutes`, `2w`, `PT1M30S` | `30` without a unit; `6M`, which can mean months |
| size | `64MiB`, `64Mi` or `64 MiB` for powers of 1024; `10MB` for powers of 1000; `4096` for bytes | `64M` |
| list | `web, worker`, also with a comma at its end | |
| seed node, contact | `10.0.0.1:7355` or `[::1]:7355`, which get `system.name`; `motet.tcp://shop@10.0.0.1:7355` | |

- In a file, each value except a number, `true` and `false` needs quotes. A file has at most 1 MiB. A key has at most 16 parts, and all keys together 50,000.
- `<name>` in a key stands for a name that you choose. Put it in double quotes if it has other characters than letters, digits, `-`
  and `_`.
- An unknown key and an invalid value are errors. So is a variable with an evident typo, such as `MOTET_CLUSTER_URL` or
  `MOTET_CLUSTER__ULR`, and an empty `MOTET_CLUSTER__URL` or `MOTET_STORE__URL`.
- Any other variable `MOTET_*` that is not a setting only causes a warning, because other software can set such names, as Kubernetes does
  with `MOTET_PORT`. `MOTET_TEST_*` is ignored.
- `motet_config_load_environment()` reads the variables at once. They then replace what the code has set so far, and an unknown one is an
  error. Use it for defaults of your own that an operator may override.

| key | default | accepted | meaning |
|---|---|---|---|
)";

std::string escaped(std::string_view text) {
    std::string result;
    for (char c : text) {
        result += c == '|' ? std::string("\\|") : std::string(1, c);
    }
    return result;
}

std::string document() {
    std::string text = kIntroduction;
    for (const Setting &setting : kSettings) {
        std::string standard = setting.standard.empty() ? "(empty)" : "`" + std::string(setting.standard) + "`";
        text += "| `" + std::string(setting.key) + "` | " + standard + " | " + escaped(describe_accepted(setting)) +
                " | " + escaped(setting.meaning) + " |\n";
    }
    return text;
}

// With MOTET_TEST_WRITE set, this writes the page first. scripts/generate uses that.
TEST(Documentation, ListsTheTableOfSettings) {
    if (std::getenv("MOTET_TEST_WRITE") != nullptr) {
        std::ofstream(kPath) << document();
    }
    std::ostringstream committed;
    committed << std::ifstream(kPath).rdbuf();
    EXPECT_EQ(committed.str(), document()) << "docs/configuration.md is out of date, run scripts/generate";
}

// Returns the text of all source files of the library.
std::string engine_sources() {
    std::ostringstream text;
    for (const char *folder : {"core", "capi/src", "capi/plugins"}) {
        for (const auto &entry : std::filesystem::recursive_directory_iterator(folder)) {
            if (entry.path().extension() == ".cpp" || entry.path().extension() == ".h") {
                text << std::ifstream(entry.path()).rdbuf();
            }
        }
    }
    return text.str();
}

TEST(Settings, EachIsReadByTheEngine) {
    const std::string sources = engine_sources();
    for (const Setting &setting : kSettings) {
        EXPECT_NE(sources.find('"' + std::string(setting.key) + '"'), std::string::npos) << setting.key;
    }
}

}  // namespace
}  // namespace motet
