"""The messages of the engine: the rows of core/<module>/{signals,events,messages}.def, and the types of their
fields."""

import re
from dataclasses import dataclass, field

from tables.text import ROOT, snake

#: The sender is not in the payload. A field of the type any is the whole payload.
OUTSIDE = ("sender", "optional_sender", "any")
#: A message within the payload.
INNER = ("message", "optional_message")

MODULES = "message cluster remote router map topic load ticket partition durable client contract console".split()
#: The namespaces in C++, Python and Java that do not have the name of their module. Empty: that of Motet itself.
NAMESPACES = {"message": "", "remote": "remoting", "contract": "", "durable": "store"}
#: The namespace of the hidden messages, which each language replaces by its own way to keep a type private.
HIDDEN = "_binding"

CONSISTENCY = "How many copies of a replicated map take part in a request before it has a reply."
#: The words of a field of the type consistency. The first one is the default.
CONSISTENCIES = {
    "local": "Only the copy that receives the request.",
    "majority": "More than half of the copies.",
    "all": "All copies.",
}


@dataclass
class Field:
    name: str
    type: str
    meaning: str

    @property
    def typed_meaning(self):
        """The meaning without the accepted words, which are an enum in C++, Python, Java and Go."""
        return self.meaning.partition(": ")[0] if self.type == "consistency" else self.meaning


@dataclass
class Struct:
    """Fields that several messages share."""

    name: str
    meaning: str
    fields: list = field(default_factory=list)


@dataclass
class Message:
    module: str
    number: int
    name: str
    wire_name: str
    group: str
    sender: str
    meaning: str
    internal: bool
    #: Bindings have a private type for it, which programs do not see.
    is_hidden: bool
    own_fields: list = field(default_factory=list)
    struct: Struct = None
    wrapper: str = ""

    @property
    def fields(self):
        return self.struct.fields if self.struct else self.own_fields

    @property
    def keys(self):
        """The names of the keys of the payload. A message within it has two."""
        fields = [field for field in self.fields if field.type not in OUTSIDE]
        return [key for field in fields for key in (["type", "payload"] if field.type in INNER else [field.name])]

    @property
    def is_signal(self):
        """Whether the engine sends it to actors."""
        return self.group in ("hook", "signal", "event") and not self.internal

    @property
    def is_sent(self):
        """Whether programs send it."""
        return self.group in ("command", "request", "reply") or any(
            field.type == "failure_code" for field in self.fields
        )

    @property
    def namespace(self):
        return HIDDEN if self.is_hidden else NAMESPACES.get(self.module, self.module)

    @property
    def constant(self):
        return snake(self.name)


def by_namespace(messages):
    """Returns the messages of each namespace, in the order of the tables."""
    return {
        name: [message for message in messages if message.namespace == name]
        for name in dict.fromkeys(message.namespace for message in messages)
    }


def structs_of(messages):
    """Returns the structs that these messages share."""
    return list({message.struct.name: message.struct for message in messages if message.struct}.values())


def arguments(text):
    """Splits the arguments of a macro."""
    return [
        re.sub(r"\\(.)", r"\1", quoted) if quoted else plain
        for quoted, plain in re.findall(r'"((?:[^"\\]|\\.)*)"|([^\s,"]+)', text)
    ]


def tables_of(module):
    return [path for name in ("events", "messages", "signals") for path in ROOT.glob(f"core/**/{module}/**/{name}.def")]


def topics():
    """Returns the name of each topic, and the names of its first and last event."""
    text = "".join(path.read_text() for module in MODULES for path in tables_of(module))
    return [
        row[1:] for row in sorted(arguments(row) for row in re.findall(r"^MOTET_TOPIC\((.*)\)$", text, re.MULTILINE))
    ]


def read():
    """Returns all messages in the order of the tables, and all structs by their names."""
    messages, structs = [], {}
    for module in MODULES:
        for path in tables_of(module):
            fields = None
            for macro, text in re.findall(r"^MOTET_(\w+)\((.*)\)$", path.read_text(), re.MULTILINE):
                row = arguments(text)
                if macro == "STRUCT":
                    structs[row[0]] = Struct(*row)
                    fields = structs[row[0]].fields
                elif macro == "FIELDS_OF":
                    messages[-1].struct = structs[row[0]]
                elif macro == "WRAPPER":
                    messages[-1].wrapper = row[0]
                elif macro == "FIELD":
                    fields.append(Field(*row))
                elif macro != "TOPIC":
                    messages.append(Message(module, int(row[0]), *row[1:], macro == "INTERNAL", macro == "BINDING"))
                    fields = messages[-1].own_fields
    return messages, structs
