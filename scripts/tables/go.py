"""The messages of the engine in Go: signals_gen.go."""

import re
from dataclasses import replace

from tables import types
from tables.text import aligned, go_camel, go_columns, lower_first, mark, wrap

#: The type of a field, and what stands for none.
TYPES = {
    "text": ("string", ""),
    "optional_text": ("string", '""'),
    "prefix": ("string", ""),
    "boolean": ("bool", ""),
    "integer": ("int64", ""),
    "weight": ("int64", ""),
    "id": ("uint64", ""),
    "code": ("Code", ""),
    "duration": ("time.Duration", ""),
    "text_list": ("[]string", ""),
    "text_map": ("map[string]string", ""),
    "integer_map": ("map[string]int64", ""),
    "text_list_map": ("map[string][]string", ""),
    "consistency": ("Consistency", ""),
    "member_list": ("[]Member", ""),
    "entry_list": ("[]Entry", ""),
    "sender": ("*Ref", ""),
    "optional_sender": ("*Ref", "nil"),
    "any": ("any", ""),
    "ref": ("*Ref", ""),
    "ref_list": ("[]*Ref", ""),
    "key": ("any", ""),
    "message": ("any", ""),
    "optional_message": ("any", "nil"),
}

VERBS = {"command": "", "request": "", "reply": "is "}


def type_name(message):
    return f"{lower_first(message.name)}Message" if message.is_hidden else message.name


def go_name(field):
    return go_camel(field.name)


def field_lines(field):
    kind, none = TYPES[field.type]
    meaning = re.sub(r"\bnone\b", none, field.meaning) if none else field.typed_meaning
    verb = "reports" if meaning.startswith("whether") else "are" if kind.startswith(("[]", "map")) else "is"
    key = "-" if field.type in types.OUTSIDE or field.type in types.INNER else field.name
    options = ",nullable" if field.type == "optional_text" else ""
    return (
        wrap(f"{go_name(field)} {verb} {meaning}.", "\t// ", width=117)
        + f'\n\t{go_name(field)} {kind} `msgpack:"{key}{options}"`\n'
    )


def struct(name, heading, fields):
    comment = wrap(heading, "// ")
    return (
        f"{comment}\ntype {name} struct {{\n{''.join(map(field_lines, fields))}}}\n"
        if fields
        else f"{comment}\ntype {name} struct{{}}\n"
    )


def declaration(message):
    heading = f"{message.name} {VERBS.get(message.group, 'reports that ')}{lower_first(message.meaning)}"
    if message.struct:
        return f"{wrap(heading, '// ')}\ntype {message.name} struct{{ {embedded(message.struct.name)} }}\n"
    return struct(message.name, heading, message.own_fields)


def embedded(name):
    return "RemotingDetails" if name == "RemotingEvent" else name


def consistency():
    members = "".join(
        f"\t// Consistency{go_camel(word)} is {lower_first(meaning)}\n"
        f'\tConsistency{go_camel(word)} Consistency = "{word}"\n'
        for word, meaning in types.CONSISTENCIES.items()
    )
    heading = wrap(f"Consistency is {lower_first(types.CONSISTENCY)} The zero value is ConsistencyLocal.", "// ")
    return f"{heading}\ntype Consistency string\n\nconst (\n{members})\n"


def mapping(rows):
    return go_columns([(f"{key}:", f"{value},") for key, value in rows])


def wrapper(message, number):
    """The case of openWrapper() for one message."""
    inner = next(field for field in message.fields if field.type in types.INNER)
    others = ", ".join(f'"{field.name}": message.{go_name(field)}' for field in message.fields if field is not inner)
    wrapping = f"\t\tfields, err = s.wrap(message.{go_name(inner)}, fields)\n"
    if inner.type == "optional_message":
        wrapping = f"\t\tif message.{go_name(inner)} != nil {{\n\t{wrapping}\t\t}}\n"
    return f"\tcase {message.name}:\n\t\tnumber, fields = {number}, map[string]any{{{others}}}\n{wrapping}"


def source(messages, structs):
    # A Failure is an *Error, and hooks are methods of an actor.
    messages = [
        message
        for message in messages
        if not message.internal and message.group != "hook" and message.name != "Failure"
    ]
    number = {type_name(message): f"raw.TYPE_{message.constant.upper()}" for message in messages}
    messages = [replace(message, name=type_name(message)) for message in messages]
    received = mapping(
        (number[message.name], f"reflect.TypeFor[{message.name}]()")
        for message in messages
        if message.group not in ("command", "request")
    )
    sent = mapping(
        (f"reflect.TypeFor[{message.name}]()", number[message.name]) for message in messages if message.is_sent
    )
    markers = aligned(
        [(f"func ({message.name}) clusterEvent()", "{}") for message in messages if message.module == "cluster"]
    )
    wrappers = "".join(
        wrapper(message, number[message.name])
        for message in messages
        if message.is_sent and any(field.type in types.INNER for field in message.fields)
    )
    return f"""// Code {mark("the tables of the modules in core").split(";")[0]}. DO NOT EDIT.

package motet

import (
	"reflect"
	"slices"
	"time"

	"motet.dev/motet/internal/raw"
)

{struct("Member", "Member is a node of the cluster.", structs["Member"].fields)}
// openWrapper does the work of open for the messages that contain another one. It returns the number 0 for all others.
func (s *System) openWrapper(message any) (number int, fields map[string]any, err error) {{
	switch message := message.(type) {{
{wrappers}	}}
	return number, fields, err
}}

// HasRole returns whether the member has a role.
func (m Member) HasRole(role string) bool {{ return slices.Contains(m.Roles, role) }}

// ClusterEvent is an event for subscribers of "cluster". They first receive a ClusterState, then a value for each
// change.
type ClusterEvent interface{{ clusterEvent() }}

// MemberEvent is a change of the status or reachability of one member. Subscribers of "members" receive these events.
type MemberEvent interface {{
	ClusterEvent
	// Details returns the member.
	Details() Member
}}

// Details returns the member of a MemberEvent.
func (m Member) Details() Member {{ return m }}

// RemotingEvent is an event for subscribers of "remoting".
type RemotingEvent interface {{
	// Details returns the fields of the event.
	Details() RemotingDetails
}}

{struct("RemotingDetails", "RemotingDetails are the fields of every RemotingEvent.", structs["RemotingEvent"].fields)}
// Details returns the fields of the event.
func (d RemotingDetails) Details() RemotingDetails {{ return d }}

{consistency()}
{"\n".join(map(declaration, messages))}
{markers}

// received has the Go types of received messages by their type numbers.
var received = map[int]reflect.Type{{
{received}
}}

// sent has the type numbers of messages that programs send.
var sent = map[reflect.Type]int{{
{sent}
}}
"""


def outputs():
    return {"bindings/go/signals_gen.go": source(*types.read())}
