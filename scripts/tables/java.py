"""The messages of the engine in Java: a record for each, and SignalTable with their numbers."""
import re

from tables import types
from tables.text import camel, lower_first, mark, upper_first, wrap

FOLDER = "bindings/java/src/main/java/dev/motet/"
MARK = upper_first(mark("the tables of the modules in core"))

TYPES = {
    "text": "String",
    "optional_text": "String",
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
    "consistency": "String",
    "member_list": "List<Member>",
    "entry_list": "List<Entry>",
    "sender": "ActorRef",
    "optional_sender": "ActorRef",
    "any": "Object",
    "ref": "ActorRef",
    "ref_list": "List<ActorRef>",
    "key": "Object",
    "message": "Object",
    "optional_message": "Object",
}

IMPORTS = {"Duration": "java.time.Duration", "List": "java.util.List", "Map": "java.util.Map"}

HAS_ROLE = """ {
    /** Returns whether the member has a role. */
    public boolean hasRole(String role) {
        return roles != null && roles.contains(role);
    }
}"""


def component(name):
    return lower_first(camel(name))


def meaning_of(field):
    if field.type == "id":
        return f"{field.meaning}; 64 bits without a sign"
    return field.meaning.replace("none", "null") if field.type.startswith("optional") else field.meaning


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
        lines += [wrap(re.sub(r"`([^`]*)`", r"{@code \1}", f"@param {name} {meaning}"), f"{indent} * ") for name, meaning in parameters]
    return "\n".join([f"{indent}/**", *lines, f"{indent} */"])


def record(name, meaning, fields, interface, body=" {}", indent=""):
    """A record with its documentation; without fields in the documentation if they belong to the interface."""
    parameters = [(component(field.name), meaning_of(field)) for field in fields]
    components = [f"{TYPES[field.type]} {component(field.name)}" for field in fields]
    modifier = "" if indent else "public "
    heading = f"{indent}{modifier}record {name}({', '.join(components)}){interface}{body.partition(chr(10))[0]}"
    if len(heading) > 120:
        last = f"\n{indent}       {interface}" if interface else ""
        listed = f",\n{indent}        ".join(components)
        return f"{javadoc(meaning, parameters, indent)}\n{indent}{modifier}record {name}(\n{indent}        {listed}){last}{body}\n"
    return f"{javadoc(meaning, parameters, indent)}\n{indent}{modifier}record {name}({', '.join(components)}){interface}{body}\n"


def shorter_constructor(message):
    """A constructor without the code of a failure, or without a last switch, consistency, optional text or outcome."""
    fields = message.own_fields
    if fields and fields[0].type == "failure_code":
        given, values, meaning = fields[1:], ["Code.FAILED", *(component(field.name) for field in fields[1:])], "A failure with the code FAILED."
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
        given, values = fields[:-1], [*(component(field.name) for field in fields[:-1]), '"local"']
        meaning = 'The same with consistency = "local".'
    else:
        return " {}"
    parameters = ", ".join(f"{TYPES[field.type]} {component(field.name)}" for field in given)
    return f""" {{
    /** {meaning} */
    public {message.name}({parameters}) {{
        this({', '.join(values)});
    }}
}}"""


def source(text):
    imports = "".join(f"import {name};\n" for word, name in IMPORTS.items() if re.search(rf"\b{word}\b[<. ]", text))
    return f"package dev.motet;\n\n{imports}{chr(10) if imports else ''}// {MARK}.\n\n{text}"


def cluster_event(events, names):
    nested = []
    for event in events:
        fields = event.own_fields or [types.Field("member", "member", "the member")]
        interface = " implements MemberEvent" if event.struct else " implements ClusterEvent"
        nested.append(record(event.name, linked(event.meaning, names - {event.name}), fields, interface, indent="    "))
    permitted = "".join(f",\n                ClusterEvent.{name}" for name in ["MemberEvent", *(event.name for event in events if not event.struct)])
    return f"""{javadoc('An event for subscribers of "cluster". They first receive a {@link ClusterState}, then one event for each change.')}
public sealed interface ClusterEvent extends Signal
        permits ClusterState{permitted} {{
    /** A change of the status or reachability of one member. Subscribers of "members" receive these events. */
    sealed interface MemberEvent extends ClusterEvent {{
        /** Returns the member. */
        Member member();
    }}

{chr(10).join(nested)}}}
"""


def remoting_event(struct, events):
    accessors = "\n".join(f"{javadoc(f'Returns {meaning_of(field)}.', indent='    ')}\n    {TYPES[field.type]} {component(field.name)}();\n" for field in struct.fields)
    components = ", ".join(f"{TYPES[field.type]} {component(field.name)}" for field in struct.fields)
    nested = "\n".join(
        f"{javadoc(event.meaning, indent='    ')}\n    record {event.name}({components})\n            implements RemotingEvent {{}}\n" for event in events
    )
    return f"""{javadoc(struct.meaning)}
public sealed interface RemotingEvent extends Signal {{
{accessors}
{nested}}}
"""


def class_of(message):
    outer = {"Member": "ClusterEvent.", "RemotingEvent": "RemotingEvent."}.get(message.struct.name if message.struct else "", "")
    return f"{outer or ('ClusterEvent.' if message.module == 'cluster' and message.name != 'ClusterState' else '')}{message.name}"


def table(messages):
    def entries(rows):
        return ",\n".join(f"            Map.entry({key}, {value})" for key, value in rows)

    number = {message.name: f"Motet.TYPE_{message.constant.upper()}" for message in messages}
    received = entries((number[message.name], f"{class_of(message)}.class") for message in messages if message.group not in ("command", "request"))
    sent = entries((f"{message.name}.class", number[message.name]) for message in messages if message.is_sent)
    return f"""package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.util.Map;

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
}}
"""


def signal(names):
    permitted = ",\n                ".join([*names, "ClusterEvent", "RemotingEvent"])
    return f"""/**
 * A message that the engine itself sends to an actor. An actor may leave signals unhandled, with one exception: if it
 * watches an actor and does not handle {{@link Terminated}}, it fails.
 */
public sealed interface Signal
        permits {permitted} {{}}
"""


def outputs():
    messages, structs = types.read()
    messages = [message for message in messages if not message.internal and message.group != "hook"]  # hooks are methods of an actor
    TYPES["member"] = "Member"
    alone = [message for message in messages if "." not in class_of(message)]
    names = {message.name for message in alone}
    received = [message.name for message in alone if message.group not in ("command", "request") and message.module != "cluster"]
    files = {
        "Signal": source(signal(received)),
        "Member": source(record("Member", structs["Member"].meaning, structs["Member"].fields, "", HAS_ROLE)),
        "ClusterEvent": source(cluster_event([message for message in messages if class_of(message).startswith("ClusterEvent.")], names)),
        "RemotingEvent": source(remoting_event(structs["RemotingEvent"], [message for message in messages if message.module == "remote"])),
        "SignalTable": table(messages),
    }
    for message in alone:
        interface = "" if message.group in ("command", "request") else " implements ClusterEvent" if message.module == "cluster" else " implements Signal"
        meaning = linked(message.meaning, names - {message.name})
        files[message.name] = source(record(message.name, meaning, message.own_fields, interface, shorter_constructor(message)))
    return {f"{FOLDER}{name}.java": text for name, text in files.items()}
