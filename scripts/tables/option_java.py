"""The typed options of actors in Java: a class for each feature, and the annotation with those of a class."""

from tables import options
from tables.text import camel, lower_first, wrap

FOLDER = "bindings/java/src/generated/java/dev/motet"
CLASSES = {"Partition": "Partitions", "Entity": "Entities", "Host": "HostOptions", "Serve": "ServeOptions"}
TYPES = {
    "boolean": "boolean",
    "integer": "int",
    "real": "double",
    "duration": "Duration",
    "text": "String",
    "list": "String...",
    "numbers": "int...",
}
#: The parameters of the method that adds one entry.
ENTRIES = {"directives": ("Code code, Directive directive", "code.name()", "directive")}
#: The types that differ in an annotation, which cannot hold a Duration.
ELEMENTS = {"duration": "String", "list": "String[]"}


def javadoc(text, indent=""):
    text = text.replace("<", "&lt;").replace(">", "&gt;")
    return (
        f"{indent}/** {text} */"
        if len(indent + text) < 110
        else f"{indent}/**\n{wrap(text, f'{indent} * ')}\n{indent} */"
    )


def source(body):
    imports = "".join(
        f"import java.{package}.{name};\n" for package, name in (("time", "Duration"), ("util", "Map")) if name in body
    )
    return f"package dev.motet;\n\n{imports}{'\n' * bool(imports)}// {options.MARK}.\n\n{body}"


def enum(of):
    constants = ",\n".join(f"    {options.constant(word).upper()}" for word in of.words)
    return f"{javadoc(of.meaning)}\npublic enum {of.name} {{\n{constants}\n}}\n"


def method(name, option):
    variable = lower_first(camel(option.name))
    if option.type in ENTRIES:
        parameters, end, value = ENTRIES[option.type]
        key = f'"{option.key}" + PropertyText.of({end})'
    else:
        parameters, key, value = f"{TYPES.get(option.type, option.type)} {variable}", f'"{option.key}"', variable
    if option.type == "boolean" and option.default == "off":
        return f"""{javadoc(f"Switches on {option.key}: {option.meaning}.", "    ")}
    public {name} {variable}() {{
        return new {name}(PropertyText.added(settings, {key}, true));
    }}
"""
    return f"""{javadoc(f"Sets {option.key.rstrip('.')}: {option.description}.", "    ")}
    public {name} {variable}({parameters}) {{
        return new {name}(PropertyText.added(settings, {key}, {value}));
    }}
"""


def feature(name, of):
    parameter, first, meaning = "", f'Map.of("{of.switch}", "on")' if of.switch else "Map.of()", ""
    for option in of.required:
        parameter = f"{TYPES[option.type]} {option.name}"
        first = f'Map.of("{option.key}", PropertyText.of({option.name}))'
        meaning = f" {{@code {option.name}}} is {option.description}."
    owner = "ActorSystem" if of.is_hosted else "Props"
    heading = (
        f"The options of {{@link {owner}#{lower_first(camel(of.function))}}}. Immutable: each method returns a "
        "copy. The values are checked when"
        " the actor is spawned. One that is out of range or has no effect is an error with the code BAD_VALUE."
    )
    return f"""{javadoc(heading)}
public final class {name} {{
    final Map<String, String> settings;

    private {name}(Map<String, String> settings) {{
        this.settings = settings;
    }}

{javadoc("Starts with no option set." + meaning, "    ")}
    public static {name} of({parameter}) {{
        return new {name}({first});
    }}

{"\n".join(method(name, option) for option in of.options)}}}
"""


def element(option):
    kind = ELEMENTS.get(option.type) or TYPES.get(option.type, option.type)
    default = {
        "boolean": str(option.default == "on").lower(),
        "int": option.default,
        "String": f'"{option.default}"',
        "String[]": "{}",
    }.get(kind, f"{kind}.{option.default.upper()}")
    return f"""{javadoc(f"Sets {option.key}: {option.description}.", "    ")}
    @PropertyText.Key("{option.key}")
    {kind} {lower_first(camel(option.name))}() default {default};
"""


def annotation():
    return f"""package dev.motet;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

// {options.MARK}.

/**
 * Declares what all hosts of an entity must share: {{@code @EntityOptions(followed = "lines", partitions = 64)}}.
 * A class inherits the options of its interface and its superclasses, and overrides those that it names. The values are
 * checked when the class is hosted or spawned. Those that set a property of entities apply only when it is hosted,
 * but role also applies to a singleton that names none of its own.
 *
 * <p>A class of tasks has only {{@link #retired}}. If a proxy serves the tasks, annotate their interface.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface EntityOptions {{
    /**
     * The indexes on its fields or on those of its rows, such as {{@code "unique lower(email)"}} or
     * {{@code "logins: device"}} (docs/rows.md). They add to the inherited ones, as fields do.
     */
    String[] indexes() default {{}};

{"\n".join(element(option) for option in options.class_options())}}}
"""


def outputs():
    bodies = {of.name: enum(of) for of in options.enums()}
    for of in options.features():
        if of.options:
            name = CLASSES.get(of.name, of.name)
            bodies[name] = feature(name, of)
    files = {name: source(body) for name, body in bodies.items()} | {"EntityOptions": annotation()}
    return {f"{FOLDER}/{name}.java": text for name, text in files.items()}
