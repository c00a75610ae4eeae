"""`motet types --generate` writes classes that compile, and whose schemas have the fingerprints of the original ones.

generate_test.py BUILD LANGUAGE
"""

import ctypes
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD, LANGUAGE = pathlib.Path(sys.argv.pop(1)).resolve(), sys.argv.pop(1)


def schema(name, fields, records=None, **more):
    """fields and the values of records: for each name its type, or a list of its type and what else it has."""

    def described(each):
        return [
            {"name": key, **({"type": value[0], **value[1]} if isinstance(value, list) else {"type": value})}
            for key, value in each.items()
        ]

    own = name.partition("+")[0].rpartition(".")[2]
    records = {key: described(each) for key, each in ({own: fields} | (records or {})).items()}
    return {"name": name, "type": {"record": own}, "records": records, **more}


def method(name, spelled, parameters, result=None, records=None, **more):
    """Returns the schemas of the call and the reply of a method of the class with this name."""
    call = f"{name}.{spelled.rpartition('.')[2].lower().replace('_', '')}"
    return [
        schema(call, parameters, records, method=spelled, reply=f"{call}.reply", **more),
        schema(f"{call}.reply", {"value": result} if result else {}, records),
    ]


def default(of, value):
    return [of, {"default": value}]


def record(name):
    return {"record": name}


def union(*names, **more):
    return {"union": {name: record(name) for name in names}, **more}


WORDS = """class def func type import package default new int long string None self wait toString hashCode errno unix
    list str datetime motet std java motet_tag lambda namespace record range""".split()
POINT = {"Point": {"x": "i32", "y": default("f64", 0.5)}}
SHAPES = {"Circle": {"radius": "f32"}, "Blank": {}}

# All languages can declare these exactly.
EXACT = [
    *(json.loads(line.split("\t")[1]) for line in (ROOT / "tests/vectors/schemas.tsv").read_text().splitlines()[1:]),
    schema(
        "a.Scalars", {kind: kind for kind in "bool i8 i16 i32 i64 f32 f64 text bytes time duration ref any".split()}
    ),
    schema("a.Words", dict.fromkeys(WORDS, default("text", "")) | {"last": {"list": "text"}}),
    schema("a.Members", {"word": {"enum": WORDS, "fallback": "class"}, "size": {"enum": ["2d", "X-LARGE"]}}),
    schema(
        "a.Spellings",
        {"2nd": "i32", "a.b": "i32", "a b": "i32", "größe": "i32", "大": "i32", "userID": "i32", 'q"`\\': "i32"},
    ),
    schema("a.Empty", {}, was=["a.Void", "a.Nothing"]),
    schema("a.Buy+json", {"at": record("Point"), "command": "text"}, POINT),
    schema("a.Echo", {}),
    {"name": "a.Line+utf8", "type": "text"},
    {"name": "a.Blob+raw", "type": "bytes"},
    # Names that collide with each other, and with those of the languages and bindings.
    schema("b.Empty", {}),
    schema("b.Holder", {"at": record("Point"), "empty": record("Empty")}, {"Point": {"z": "text"}, "Empty": {}}),
    schema("b.Keys", {"a": record("x.Y$Page<x.Item>"), "b": record("#1")}, {"x.Y$Page<x.Item>": {}, "#1": {"n": "i8"}}),
    schema("b.Colors", {"color": {"enum": ["blue"]}, "other": {"enum": ["red", "green"]}, "point": {"enum": ["a"]}}),
    *(
        schema(f"c.{name}", {"names": {"list": "text"}})
        for name in "String List Config None Any EOF ColorRed Entity Stream Account AccountClient AsyncIterator".split()
    ),
    schema("c.Tag", {"one": {"union": {"in": record("Deposit")}}}, {"Deposit": {}}),
    schema(
        "c.Wrapper",
        {"inner": {"union": {"a.Echo": record("Echo"), "Blank": record("Blank")}}},
        {"Echo": {}, "Blank": {}},
    ),
    schema(
        "d.Optionals",
        {
            name: {"optional": of}
            for name, of in {
                "number": "i32",
                "ref": "ref",
                "any": "any",
                "point": record("Point"),
                "list": {"list": {"optional": "ref"}},
                "shape": union("Circle", "Blank"),
                "array": {"array": "any"},
                "image": {"array": "bf16", "rank": 3},
            }.items()
        }
        | {
            "nested": {"map": ["i64", {"list": {"map": [{"enum": ["k"]}, {"optional": union("Circle")}]}}]},
            "flags": {"list": "bool"},
        },
        POINT | SHAPES,
    ),
    schema(
        "d.Tree",
        {
            "next": {"optional": record("Tree")},
            "children": {"list": record("Tree")},
            "named": {"map": ["text", record("Tree")]},
        },
    ),
    schema("d.Hen", {"egg": {"optional": record("Egg")}}, {"Egg": {"hen": record("Hen")}}),
    schema("d.Folder", {"entries": {"list": union("Folder", "File")}}, {"File": {"size": "i64"}}),
    schema(
        "d.Defaults",
        {
            "flag": default("bool", True),
            "least": default("i64", -(2**63)),
            "ratio": default("f32", 0.1),
            "whole": default("f64", 2),
            "text": default("text", 'a "b" \\u0041 `c`\n\té😀'),
            "wait": default("duration", 1_500_000),
            "color": default({"enum": ["red", "green"]}, "GREEN"),
            "some": default({"optional": "i32"}, 4),
            "none": default({"optional": "text"}, None),
            "empty": default({"list": "text"}, []),
            "names": default({"list": "text"}, ["a", "b"]),
            "counts": default({"map": ["text", "i32"]}, {}),
            "at": default(record("Point"), {"x": 1, "y": 2.5}),
            "shape": default(union("Circle", "Blank"), {"$type": "Circle", "radius": 1.5}),
            "required": ["text", {"was": ["old", "older"]}],
        },
        POINT | SHAPES,
    ),
]

# Each kind of field is a parameter too.
FIELDS = {each["name"]: each["records"][each["type"]["record"]] for each in EXACT if "records" in each}
MUTABLE = "names", "at", "shape"


def parameters_like(name, but=()):
    return {each["name"]: [each["type"], each] for each in FIELDS[name] if each["name"] not in but}


CALL_WITH_MUTABLE_DEFAULTS, ITS_REPLY = method(
    "f.kinds", "Kinds.mutable", parameters_like("d.Defaults"), None, POINT | SHAPES
)
EXACT += [
    CALL_WITH_MUTABLE_DEFAULTS,
    ITS_REPLY,
    *method("accounts", "Account.deposit", {"amount": ["i64", {"was": ["cents"]}], "note": default("text", "")}, "i64"),
    *method("accounts", "Account.get_balance", {}, "i64"),
    *method("accounts", "Account.moveTo", {"at": record("Point"), "echo": record("Echo")}, None, POINT | {"Echo": {}}),
    *method("accounts", "Account.History", {"limit": "i32"}, "text", stream=True),
    *method("accounts", "Account.shapes", {}, union("Circle", "Blank"), SHAPES, stream=True),
    *method("accounts", "Account.status", {}, {"enum": ["open", "frozen"]}),
    *method("accounts", "Account.find", {}, {"optional": record("Found")}, {"Found": {"when": "time"}}),
    *method("accounts", "Account.owner", {}, {"optional": "ref"}),
    *method("accounts", "Account.image", {}, {"array": "f32"})[:1],  # its reply is in SIMILAR
    *method("f.kinds", "Kinds.scalars", parameters_like("a.Scalars"), "any"),
    *method("f.kinds", "Kinds.spellings", parameters_like("a.Spellings"), "bytes"),
    *method("f.kinds", "Kinds.optionals", parameters_like("d.Optionals"), None, POINT | SHAPES),
    *method("f.kinds", "Kinds.defaults", parameters_like("d.Defaults", but=MUTABLE), "duration"),
    *method("f.kinds", "Kinds.words", dict.fromkeys("self ctx client err motet class func time error".split(), "time")),
    *(
        each
        for name in "delete wait equals list import context receive entity_ref ref words".split()
        for each in method("words", f"main.Words.{name}", {"words": {"list": "text"}}, "bool")
    ),
]
# These get no class: a state, rows, and methods that not all languages can declare. Only the value of a row gets one.
LEFT_OUT = [
    schema("accounts.entries.row", {"value": record("Booking")}, {"Booking": {"cents": "i64"}}),
    schema("accounts.marks.row", {"value": {"enum": ["good", "bad"]}}),
    schema("accounts", {"secret": record("Hidden")}, {"Hidden": {}}),
    *method("accounts", "Account.2nd", {}),
    *method("accounts", "Account.no_reply", {})[:1],
    *method("accounts", "Account.post_stop", {}),
]

# Some languages have only a similar type for these. The fingerprints differ in the languages that are listed.
SIMILAR = {
    "cpp go java": [schema("e.Int", {"n": "int"}), schema("e.Octets", {"list": {"list": "u8"}})],
    "java": [
        schema("e.Unsigned", {kind: kind for kind in ("u8", "u16", "u32")} | {"u64": default("u64", 2**64 - 1)}),
        schema("e.Numbers", {"level": default({"enum": [-1, 0, 7], "fallback": 0}, 7)}),
    ],
    "cpp go": [
        schema(
            "e.Texts",
            {kind: kind for kind in ("date", "localtime", "localdatetime", "decimal")}
            | {"id": default("uuid", "00000000-0000-0000-0000-000000000001")},
        ),
    ],
    "go java": [
        schema("e.Tuple", {"pair": default({"tuple": ["i32", "text"]}, [1, "a"])}),
        schema(
            "e.Either",
            {"value": default({"either": ["i64", "text", {"list": "f64"}, union("Circle", "Blank")]}, "x")},
            SHAPES,
        ),
    ],
    "go": [
        schema("e.Set", {"tags": default({"set": "text"}, ["a"])}),
        schema("accounts.image.reply", {"value": {"array": "f32", "rank": 2}}),
    ],
    "cpp go python": [
        schema("e.Keys", {"set": {"set": record("Point")}, "map": {"map": [record("Point"), "i32"]}}, POINT)
    ],
    "cpp": [
        schema("e.Phrases", {"state": {"enum": ["in progress", "done"]}}),
        schema("e.Rank", {"values": {"array": "any", "rank": 2}}),
        schema("e.Sum", {"left": union("Sum", "Leaf")}, {"Leaf": {}}),
    ],
    "python": [
        schema("e.Prices", {"prices": default({"map": ["text", "f64"]}, {"tea": 1.5})}),
    ],
    "cpp go java python": [
        schema("e.Computed", {"id": ["text", {"computed-default": True}]}),
        schema(
            "e.Tags",
            {
                "one": {"union": {"round": record("Circle")}},
                "two": union("Circle", "Blank", fallback="Blank"),
                "three": union("Circle", "Blank"),
            },
            SHAPES,
        ),
        schema("e.Inbound", {}, **{"receive-only": True}),
    ],
}
ALL = EXACT + [each for some in SIMILAR.values() for each in some]

# For each language: the generated file, a program that prints its schemas, and the commands that build and run it. Each
# program also calls methods, which compiles only if they have the right signatures.
PROGRAMS = {
    "python": (
        "messages.py",
        "main.py",
        """import inspect, motet, messages
assert list(inspect.signature(messages.Account.deposit).parameters) == ["self", "amount", "note"]
assert issubclass(messages.Words, motet.Tasks)
with motet.System({"remote.enabled": False, "log.level": "off"}) as system:
    print(system.schemas())
""",
        f"PYTHONPATH={BUILD}/python python3 -B main.py",
    ),
    "go": (
        "messages.go",
        "main.go",
        """package main

import (
	"context"
	"fmt"

	"motet.dev/motet"
)

func use(ctx context.Context, ada AccountClient_) (int64, error) {
	var _ func(context.Context, int32) (*motet.Items[string], error) = ada.History
	var _ func(context.Context, BuyPoint, Echo) error = ada.MoveTo
	var _ *motet.Tasks[Words] = WordsTasks
	return ada.Deposit(ctx, 10, "rent")
}

func main() {
	system, err := motet.Start(context.Background(), motet.Config{Environment: true})
	if err != nil {
		panic(err)
	}
	schemas, _ := system.Schemas()
	fmt.Println(schemas)
}
""",
        f"""gofmt -d messages.go >&2 && test -z "$(gofmt -l .)" &&
        printf 'go 1.27\\n\\nuse {ROOT}/bindings/go\\n' >go.work &&
        CGO_LDFLAGS='-g -O2 -Wl,-rpath,{BUILD}/lib' go run main.go messages.go""",
    ),
    "java": (
        "Types.java",
        "Main.java",
        """import dev.motet.*;
import shop.Types;

class Main {
    static long use(Types.Account ada) {
        ada.history(3).forEach(String::strip);
        return ada.deposit(10, "rent") + ada.getBalance();
    }

    public static void main(String[] arguments) {
        try (ActorSystem system = ActorSystem.start(Types.register(new Config().loadEnvironment()))) {
            System.out.writeBytes(system.schemas().getBytes(java.nio.charset.StandardCharsets.UTF_8));
            System.out.flush();
        }
    }
}
""",
        f"""javac -Xlint:all,-path -Werror -encoding ascii -cp '{BUILD}/java/lib/*' -d . *.java &&
        java -cp '{BUILD}/java/lib/*:.' Main""",
    ),
    "cpp": (
        "messages.hpp",
        "main.cpp",
        """#include "messages.hpp"

#include <iostream>

std::int64_t use(motet::RefTo<messages::Account> ada) {
    const std::optional<std::string> line = ada.call<&messages::Account::history>(3).stream().next().get();
    return ada.call<&messages::Account::deposit>(10).ask().get();
}

motet::TaskCall describe() { return motet::task<&messages::Words::list>(std::vector<std::string>()); }

template <class T> void send_and_receive(motet::System &system) {
    motet::detail::encode_message(T{}, [&](motet::Bytes payload) {
        motet::detail::decode_message<T>(system.get(), payload);
        return 0;
    });
}

int main() {
    motet::System system(motet::Config().load_environment());
    send_and_receive<messages::Optionals>(system);
    send_and_receive<messages::Tree>(system);
    send_and_receive<messages::Sum>(system);
    std::cout << system.schemas();
}
""",
        f"""c++ -std=c++23 -Wall -Wextra -Wshadow -Werror main.cpp $(pkg-config --cflags --libs motet) \\
        -Wl,-rpath,{BUILD}/lib && ./a.out""",
    ),
}


class Generated(unittest.TestCase):
    def run_in_folder(self, command):
        environment = os.environ | {
            "PATH": f"{BUILD}/cli:{os.environ['PATH']}",
            "PKG_CONFIG_PATH": f"{BUILD}/pkgconfig",
            "MOTET_REMOTE__ENABLED": "off",
            "MOTET_LOG__LEVEL": "off",
        }
        done = subprocess.run(
            command, shell=True, cwd=self.folder, env=environment, capture_output=True, encoding="utf-8"
        )
        self.assertEqual(done.returncode, 0, done.stderr[:8000] + done.stdout[:8000])
        return done.stdout

    def test_classes_have_the_schemas_that_they_were_generated_from(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        generated, program, source, command = PROGRAMS[LANGUAGE]
        option = {"go": "--name main", "java": "--name shop.Types"}.get(LANGUAGE, "")
        (self.folder / "old.json").write_text(json.dumps({"types": ALL}))
        (self.folder / "more.json").write_text(json.dumps({"types": LEFT_OUT}))
        (self.folder / program).write_text(source)
        self.run_in_folder(f"motet types --generate {LANGUAGE} --tasks words old.json more.json {option} >{generated}")
        text = (self.folder / generated).read_text()
        self.assertEqual(
            re.findall(r"(\S+) has no method", text), ["accounts.2nd", "accounts.noreply", "accounts.poststop"]
        )
        self.assertNotIn("Hidden", text)
        self.assertRegex(text, r"(class|struct|record|type) Booking\b")
        self.run_in_folder(f"{command} >new.json")
        made = {each["name"]: each for each in json.loads((self.folder / "new.json").read_bytes())["types"]}
        self.assertEqual(sorted(made), sorted(each["name"] for each in ALL))
        self.assertEqual(
            {each["name"] for each in ALL if not have_one_fingerprint(each, made[each["name"]])},
            {each["name"] for languages, some in SIMILAR.items() if LANGUAGE in languages.split() for each in some},
        )
        for each in filter(lambda each: "method" in each, ALL):  # the fingerprint has neither
            self.assertEqual(form_of_call(made[each["name"]]), form_of_call(each))
        self.run_in_folder("motet types --strict --check old.json new.json")


def form_of_call(call):
    parameters = call["records"][call["type"]["record"]]
    return call.get("stream", False), [re.sub("[_-]", "", each["name"].lower()) for each in parameters]


def have_one_fingerprint(first, second):
    """The engine accepts a second schema for a name only if the canonical form, and so the fingerprint, is equal."""
    library = ctypes.CDLL(str(BUILD / "lib/libmotet.so"))
    library.motet_config_new.restype = library.motet_config_declare.restype = ctypes.c_void_p
    config = ctypes.c_void_p(library.motet_config_new())
    assert library.motet_config_declare(config, json.dumps(first).encode()) is None
    return library.motet_config_declare(config, json.dumps(second).encode()) is None


if __name__ == "__main__":
    unittest.main()
