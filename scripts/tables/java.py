"""The messages of the engine in Java: a record for each, in the package of its feature, and SignalTable with their
numbers."""

import re

from tables import types
from tables.documents import MODULES
from tables.text import camel, lower_first, mark, upper_first, wrap

FOLDER = "bindings/java/src/generated/java/dev/motet/"
MARK = upper_first(mark("the tables of the modules in core"))

TYPES = {
    "text": "String",
    "optional_text": "@Nullable String",
    "prefix": "String",
    "boolean": "boolean",
    "integer": "long",
    "weight": "long",
    "id": "long",
    "code": "Code",
    "failure_code": "Code",
    "duration": "Duration",
    "text_list": "List<String>",
    "text_map": "Map<String, String>",
    "integer_map": "Map<String, Long>",
    "text_list_map": "Map<String, List<String>>",
    "consistency": "Consistency",
    "member": "Member",
    "member_list": "List<Member>",
    "entry_list": "List<Entry>",
    "sender": "ActorRef",
    "optional_sender": "@Nullable ActorRef",
    "any": "Object",
    "ref": "ActorRef",
    "ref_list": "List<ActorRef>",
    "key": "Object",
    "message": "Object",
    "optional_message": "Object",
}

#: The classes of dev.motet that the packages of features import.
OWN = ("ActorRef", "Code", "Field", "Nullable", "Signal")
IMPORTS = {"Duration": "java.time.Duration", "List": "java.util.List", "Map": "java.util.Map"}

MEMBER = types.Field("member", "member", "the member")

HAS_ROLE = """ {
    /** Returns whether the member has a role. */
    public boolean hasRole(String role) {
        return roles.contains(role);
    }
}"""

IS_REFUSAL = """

    /** Returns whether a method has refused with a class of this simple name. */
    public boolean isRefusal(Class<? extends Refusal> refusal) {
        return code == Code.REFUSAL && error.split(": ", 2)[0].equals(refusal.getSimpleName());
    }"""


def component(name):
    return lower_first(camel(name))


def meaning_of(field):
    if field.type == "id":
        return f"{field.meaning}; 64 bits without a sign"
    return field.meaning.replace("none", "null") if field.type.startswith("optional") else field.typed_meaning


def linked(text, names):
    """Links the names of other messages."""
    return re.sub(rf"(?<!\w)({'|'.join(names)})(?!\w)", r"{@link \1}", text)


def javadoc(text, parameters=(), indent=""):
    text = re.sub(r"`([^`]*)`", r"{@code \1}", text)
    if not parameters and len(indent + text) < 110:
        return f"{indent}/** {text} */"
    lines = [wrap(text, f"{indent} * ")]
    if parameters:
        lines.append(f"{indent} *")
        lines += [
            wrap(re.sub(r"`([^`]*)`", r"{@code \1}", f"@param {name} {meaning}"), f"{indent} * ")
            for name, meaning in parameters
        ]
    return "\n".join([f"{indent}/**", *lines, f"{indent} */"])


def record(name, meaning, fields, interface, body=" {}"):
    """A record with its documentation."""
    parameters = [(component(field.name), meaning_of(field)) for field in fields]
    components = [f"{TYPES[field.type]} {component(field.name)}" for field in fields]
    heading = f"public record {name}({', '.join(components)}){interface}"
    if len(heading + body.partition("\n")[0]) > 120:
        last = f"\n       {interface}" if interface else ""
        listed = ",\n        ".join(components)
        heading = f"public record {name}(\n        {listed}){last}"
    return f"{javadoc(meaning, parameters)}\n{heading}{body}\n"


def shorter_constructor(message):
    """A constructor without the code of a failure, or without a last switch, consistency, optional text or outcome."""
    fields = message.own_fields
    if fields and fields[0].type == "failure_code":
        given, values, meaning = (
            fields[1:],
            ["Code.FAILED", *(component(field.name) for field in fields[1:])],
            "A failure with the code FAILED.",
        )
    elif message.is_sent and len(fields) > 1 and fields[-1].type == "optional_text":
        given, values = fields[:-1], [*(component(field.name) for field in fields[:-1]), "null"]
        meaning = f"The same without a {component(fields[-1].name)}."
    elif message.is_sent and len(fields) > 1 and fields[-1].type == "boolean":
        given, values = fields[:-1], [*(component(field.name) for field in fields[:-1]), "false"]
        meaning = f"The same with {component(fields[-1].name)} = false."
    elif message.is_sent and [field.name for field in fields[1:]] == ["error", "attributes"]:
        given, values = fields[:1], [component(fields[0].name), '""', "Map.of()"]
        meaning = "The same without an error and without attributes."
    elif fields and fields[-1].type == "consistency":
        given, values = fields[:-1], [*(component(field.name) for field in fields[:-1]), "Consistency.LOCAL"]
        meaning = "The same with the consistency LOCAL."
    else:
        return " {}"
    parameters = ", ".join(f"{TYPES[field.type]} {component(field.name)}" for field in given)
    more = IS_REFUSAL if message.name == "Failure" else ""
    return f""" {{
    /** {meaning} */
    public {message.name}({parameters}) {{
        this({", ".join(values)});
    }}{more}
}}"""


def package(namespace):
    return f"dev.motet.{namespace}" if namespace else "dev.motet"


def source(namespace, text):
    code = re.sub(r"/\*\*.*?\*/", "", text, flags=re.DOTALL)
    known = {word: f"dev.motet.{word}" for word in OWN if namespace} | IMPORTS
    imports = "".join(f"import {name};\n" for word, name in known.items() if re.search(rf"\b{word}\b", code))
    return f"package {package(namespace)};\n\n{imports}{'\n' if imports else ''}// {MARK}.\n\n{text}"


def sealed(name, base, meaning, permitted, fields=()):
    """The interface of a family of events."""
    accessors = "".join(
        f"\n{javadoc(f'Returns {meaning_of(field)}.', indent='    ')}\n    {TYPES[field.type]} "
        f"{component(field.name)}();\n"
        for field in fields
    )
    listed = ",\n                ".join(permitted)
    return (
        f"{javadoc(meaning)}\npublic sealed interface {name} extends {base}\n        permits {listed} {{{accessors}}}\n"
    )


def consistency():
    members = ",\n".join(
        f'{javadoc(meaning, indent="    ")}\n    @Field(name = "{word}")\n    {word.upper()}'
        for word, meaning in types.CONSISTENCIES.items()
    )
    return f"{javadoc(types.CONSISTENCY)}\npublic enum Consistency {{\n{members}\n}}\n"


def interface_of(message):
    if message.group in ("command", "request"):
        return ""
    if message.struct:
        return "MemberEvent" if message.struct.name == "Member" else message.struct.name
    return "ClusterEvent" if message.module == "cluster" else "Signal"


def declaration(message, names):
    interface = interface_of(message)
    fields = [MEMBER] if interface == "MemberEvent" else message.fields
    meaning = linked(message.meaning, names - {message.name})
    text = record(message.name, meaning, fields, interface and f" implements {interface}", shorter_constructor(message))
    return text.replace("public ", "") if message.is_hidden else text


def shared_types(messages, structs):
    """Returns the types that are not messages, by their namespaces and names."""

    def of(interface):
        return [message.name for message in messages if interface_of(message) == interface]

    member, event = structs["Member"], structs["RemotingEvent"]
    cluster = (
        'An event for subscribers of "cluster". They first receive a {@link ClusterState}, then one event for '
        "each change."
    )
    change = 'A change of the status or reachability of one member. Subscribers of "members" receive these events.'
    return {
        ("cluster", "Member"): record("Member", member.meaning, member.fields, "", HAS_ROLE),
        ("cluster", "ClusterEvent"): sealed("ClusterEvent", "Signal", cluster, ["MemberEvent", *of("ClusterEvent")]),
        ("cluster", "MemberEvent"): sealed("MemberEvent", "ClusterEvent", change, of("MemberEvent"), [MEMBER]),
        ("map", "Consistency"): consistency(),
        ("remoting", "RemotingEvent"): sealed(
            "RemotingEvent", "Signal", event.meaning, of("RemotingEvent"), event.fields
        ),
    }


def class_of(message):
    is_beside = not message.namespace or message.is_hidden
    return message.name if is_beside else f"{package(message.namespace)}.{message.name}"


def spelled(message):
    """The case of SignalTable.fieldsOf() for one message."""
    lines = []
    for field in message.fields:
        value = f"each.{component(field.name)}()"
        if field.type == "optional_message":
            lines.append(f"if ({value} != null) fields.putAll(wrap.apply({value}));")
        elif field.type == "message":
            lines.append(f"fields.putAll(wrap.apply({value}));")
        else:
            lines.append(f'fields.put("{field.name}", {value});')
    body = "".join(f"            {line}\n" for line in lines)
    return f"if (message instanceof {class_of(message)} each) {{\n{body}        }} else "


def table(messages):
    def entries(rows):
        return ",\n".join(f"            Map.entry({key}, {value})" for key, value in rows)

    number = {message.name: f"Motet.TYPE_{message.constant.upper()}" for message in messages}
    received = entries(
        (number[message.name], f"{class_of(message)}.class")
        for message in messages
        if message.group not in ("command", "request")
    )
    sent = entries((f"{class_of(message)}.class", number[message.name]) for message in messages if message.is_sent)
    cases = "".join(
        spelled(message)
        for message in messages
        if message.is_sent and any(field.type in types.INNER or "_" in field.name for field in message.fields)
    )
    return f"""package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

// {MARK}.

/** The records of the messages of the engine, and their type numbers. */
final class SignalTable {{
    /** The records of received messages. */
    static final Map<Integer, Class<? extends Signal>> RECEIVED = Map.ofEntries(
{received});

    /** The numbers of messages that programs send. */
    static final Map<Class<?>, Integer> SENT = Map.ofEntries(
{sent});

    private SignalTable() {{}}

    /**
     * Returns the payload of a message whose keys are not the components of its record, and null for all others.
     * Unlike a program, the engine reads a key only in its own spelling.
     *
     * @param wrap returns the keys that stand for a message inside this one
     */
    static Map<String, Object> fieldsOf(Object message, Function<Object, Map<String, Object>> wrap) {{
        Map<String, Object> fields = new HashMap<>();
        {cases}{{
            return null;
        }}
        return fields;
    }}
}}
"""


def outputs():
    messages, structs = types.read()
    messages = [
        message for message in messages if not message.internal and message.group != "hook"
    ]  # hooks are methods of an actor
    declared = shared_types(messages, structs)
    files = {("", "SignalTable"): table(messages)}
    for namespace, own in types.by_namespace(messages).items():
        names = {message.name for message in own}
        namespace = "" if namespace == types.HIDDEN else namespace
        declared |= {(namespace, message.name): declaration(message, names) for message in own}
        if namespace:
            files[namespace, "package-info"] = (
                f"// {MARK}.\n\n{javadoc('. '.join(MODULES[own[0].module]))}\npackage {package(namespace)};\n"
            )
    files |= {(namespace, name): source(namespace, text) for (namespace, name), text in declared.items()}
    return {
        f"{FOLDER}{namespace}{'/' if namespace else ''}{name}.java": text for (namespace, name), text in files.items()
    }
