// Writes dataclasses and entity classes for Python.
#include <map>
#include <utility>

#include "model.h"
#include "text.h"

namespace motet::cli::generate {
namespace {

// The keywords, and the names that a field would hide from the hints and defaults of the fields after it.
constexpr std::string_view kPythonWords =
    "and as assert async await break class continue def del elif else except finally for from global if import in is "
    "lambda nonlocal not or pass raise return try while with yield "
    "bool bytes dataclasses datetime dict float frozenset int list motet str tuple";

Json nearest_in_python(const Json &type) {
    const std::string kind = kind_of(type);
    const auto is_key = [](const Json &part) { return part.is_string() || is_scalar(part); };
    return kind == "set" && !is_key(type[kind])      ? Json{{"list", type[kind]}}
           : kind == "map" && !is_key(type[kind][0]) ? Json("any")
                                                     : type;
}

class PythonWriter {
  public:
    explicit PythonWriter(const Model &model) : model_(model) {}

    std::string write() {
        std::string body;
        for (const Choice &choice : model_.choices) {
            body += choice.records.empty() ? enumeration(choice) : "";
        }
        for (const size_t index : model_.order) {
            body += record(model_.records[index]);
            defined_.insert(index);
        }
        for (const Class &each : model_.classes) {
            body += entity(each);
        }
        std::string imports;
        for (const std::string &module : modules_) {
            imports += "import " + module + '\n';
        }
        for (const auto &[module, names] : names_) {
            imports += "from " + module + " import " + joined(names) + '\n';
        }
        return "# " + std::string(kNotice) + '\n' + comment(model_.left_out, "# ") +
               (model_.classes.empty() ? "" : "# mypy: disable-error-code=\"empty-body\"\n") + '\n' + imports +
               (imports.empty() ? "" : "\n") + "import motet\n" + body;
    }

  private:
    std::string in_module(const std::string &module, const std::string &name) {
        return *modules_.insert(module).first + '.' + name;
    }

    std::string imported(const std::string &module, const std::string &name) {
        return *names_[module].insert(name).first;
    }

    std::string annotated(const std::string &hint, const std::string &mark) {
        return imported("typing", "Annotated") + '[' + hint + ", motet." + mark + ']';
    }

    std::string constant(const Choice &choice, size_t member) {
        return choice.name + '.' + identifiers(choice, Style::upper_snake, "")[member];
    }

    std::string enumeration(const Choice &choice) {
        std::string out = "\n\nclass " + choice.name + '(' +
                          in_module("enum", choice.members[0].is_string() ? "Enum" : "IntEnum") + "):\n";
        const Texts names = identifiers(choice, Style::upper_snake, "");
        for (size_t index = 0; index < names.size(); ++index) {
            out += "    " + names[index] + " = " + choice.members[index].dump() + '\n';
        }
        return out;
    }

    std::string record(const Record &of) {
        Texts notes = of.notes;
        std::string fields;
        bool has_default = false;
        bool only_keywords = false;
        const Texts names = identifiers(of, Style::snake, kPythonWords);
        for (size_t index = 0; index < names.size(); ++index) {
            const Field &field = of.fields[index];
            const std::string preset = default_of(field, notes);
            if (has_default && preset.empty() && !std::exchange(only_keywords, true)) {
                fields += "    _: " + in_module("dataclasses", "KW_ONLY\n");  // else it could not follow a default
            }
            has_default = has_default || !preset.empty();
            fields += "    " + names[index] + ": " + hint_of(field, names[index]) + (preset.empty() ? "" : " = ") +
                      preset + '\n';
        }
        const std::string decorator = of.message.empty()
                                          ? in_module("dataclasses", "dataclass(frozen=True, slots=True)")
                                          : "motet.message(" + literal(of.message) +
                                                (of.was.empty() ? ")" : ", was=[" + joined(literals(of.was)) + "])");
        return "\n\n" + comment(notes, "# ") + '@' + decorator + "\nclass " + of.name + ":\n" +
               (fields.empty() ? "    pass\n" : fields);
    }

    std::string entity(const Class &of) {
        const Texts names = identifiers(of, Style::snake, std::string(kPythonWords) + " context receive");
        Texts methods;
        for (const Method &each : of.methods) {
            methods.push_back(method(each, names[methods.size()]));
        }
        return "\n\nclass " + of.name + (of.serves_tasks ? "(motet.Tasks" : "(motet.Entity") +
               ", name=" + literal(of.hosted_as) + "):\n" + joined(methods, "\n");
    }

    // A parameter can have a mutable default. The binding copies it for each call.
    std::string method(const Method &of, const std::string &name) {
        Texts notes = of.parameters.notes;
        Texts parameters{"self"};
        bool has_default = false;
        bool only_keywords = false;
        const Texts names = identifiers(of.parameters, Style::snake, std::string(kPythonWords) + " self");
        for (size_t index = 0; index < names.size(); ++index) {
            const Field &field = of.parameters.fields[index];
            const std::string preset = constant_default(field, notes);
            if (!preset.empty() && field.preset && field.preset->is_structured() && preset != "[]" && preset != "{}") {
                notes.push_back(note_on_constant(field));
            }
            if (has_default && preset.empty() && !std::exchange(only_keywords, true)) {
                parameters.push_back("*");
            }
            has_default = has_default || !preset.empty();
            parameters.push_back(names[index] + ": " + with_names(type(field.type), field, names[index]) +
                                 (preset.empty() ? "" : " = ") + preset);
        }
        const std::string result = of.result ? type(*of.result) : "None";
        const std::string begin = (of.is_stream ? "    def " : "    async def ") + name + '(';
        const std::string end =
            ") -> " + (of.is_stream ? imported("collections.abc", "AsyncIterator") + '[' + result + ']' : result) +
            ": ...\n";
        const std::string line = begin + joined(parameters) + end;
        return comment(notes, "    # ") +
               (line.size() <= 120 ? line : begin + "\n        " + joined(parameters, ",\n        ") + ",\n    " + end);
    }

    static bool has_items(const Field &field) {
        return field.preset && field.preset->is_array() && !field.preset->empty();
    }

    std::string hint_of(const Field &field, const std::string &name) {
        const std::string hint = field.type.kind == "list" && has_items(field)
                                     ? imported("collections.abc", "Sequence") + '[' + type(field.type.parts[0]) + ']'
                                     : type(field.type);
        return with_names(hint, field, name);
    }

    std::string with_names(const std::string &hint, const Field &field, const std::string &name) {
        Texts options;
        if (folded(name) != folded(field.name)) {
            options.push_back("name=" + literal(field.name));
        }
        if (!field.was.empty()) {
            options.push_back("was=[" + joined(literals(field.was)) + ']');
        }
        return options.empty() ? hint : annotated(hint, "field(" + joined(options) + ')');
    }

    static std::string note_on_constant(const Field &field) {
        return "In the schema, the default of " + field.name + " is a constant.";
    }

    // Returns an empty text if the field has no default.
    std::string constant_default(const Field &field, Texts &notes) {
        try {
            if (field.preset) {
                return value(field.type, *field.preset);
            }
        } catch (const NoLiteral &) {
            notes.push_back(note_on_default(field.name));
        }
        return field.type.kind == "optional" ? "None" : "";
    }

    // A dataclass refuses a mutable default. A list with items becomes a tuple, and the others need a function.
    std::string default_of(const Field &field, Texts &notes) {
        const std::string made = constant_default(field, notes);
        if (!made.starts_with('[') && !made.starts_with('{')) {
            return made;
        }
        if (field.type.kind == "list" && has_items(field)) {
            return '(' + made.substr(1, made.size() - 2) + (field.preset->size() == 1 ? ",)" : ")");
        }
        const std::string factory = made == "[]" ? "list" : made == "{}" ? "dict" : "lambda: " + made;
        if (!field.preset->empty()) {
            notes.push_back(note_on_constant(field));
        }
        return in_module("dataclasses", "field(default_factory=" + factory + ')');
    }

    std::string value(const Type &of, const Json &given) {
        if (given.is_null() || given.is_boolean()) {
            return given.is_null() ? "None" : given == true ? "True" : "False";
        }
        if (of.kind == "optional" || of.kind == "either") {
            return value(of.kind == "either" ? alternative_for(of, given) : of.parts[0], given);
        }
        if (of.kind == "enum" || of.kind == "union") {
            const size_t member = member_for(model_.choices[of.index], given);
            return of.kind == "enum" ? constant(model_.choices[of.index], member) : value(of.parts[member], given);
        }
        if (of.kind == "record" && defined_.contains(of.index)) {
            const Record &inner = model_.records[of.index];
            const std::vector<Json> values = values_for(inner, given);
            Texts arguments = identifiers(inner, Style::snake, kPythonWords);
            for (size_t index = 0; index < values.size(); ++index) {
                arguments[index] += '=' + value(inner.fields[index].type, values[index]);
            }
            return inner.name + '(' + joined(arguments) + ')';
        }
        if (given.is_structured() && has_word("list set tuple map any", of.kind) && !given.contains("$date")) {
            return collection(of, given);
        }
        if (of.kind == "duration" && given.is_number_integer() && given.get<int64_t>() % 1000 == 0) {
            return type(of) + "(microseconds=" + std::to_string(given.get<int64_t>() / 1000) + ')';
        }
        if (given.is_structured() || has_word("duration bytes", of.kind)) {
            throw NoLiteral();
        }
        return has_word("uuid decimal", of.kind)     ? type(of) + '(' + given.dump() + ')'
               : has_word("date localtime", of.kind) ? type(of) + ".fromisoformat(" + given.dump() + ')'
               : of.kind == "localdatetime" ? in_module("datetime", "datetime.fromisoformat(") + given.dump() + ')'
                                            : given.dump();
    }

    std::string collection(const Type &of, const Json &given) {
        Texts items;
        for (const auto &[key, item] : given.items()) {
            const Type &part = of.parts.empty() ? of : of.kind == "tuple" ? of.parts.at(items.size()) : of.parts.back();
            items.push_back((given.is_array() ? "" : value(of.parts.empty() ? of : of.parts[0], key) + ": ") +
                            value(part, item));
        }
        const std::string all = joined(items);
        return given.is_object()    ? '{' + all + '}'
               : of.kind == "set"   ? "frozenset([" + all + "])"
               : of.kind == "tuple" ? '(' + all + (items.size() == 1 ? ",)" : ")")
                                    : '[' + all + ']';
    }

    std::string type(const Type &of) {
        static const std::map<std::string, std::string> kHints = {
            {"bool", "bool"},          {"int", "int"},           {"i8", "motet.Int8"},
            {"i16", "motet.Int16"},    {"i32", "motet.Int32"},   {"i64", "motet.Int64"},
            {"u8", "motet.UInt8"},     {"u16", "motet.UInt16"},  {"u32", "motet.UInt32"},
            {"u64", "motet.UInt64"},   {"f32", "motet.Float32"}, {"f64", "float"},
            {"text", "str"},           {"bytes", "bytes"},       {"localdatetime", "motet.LocalDateTime"},
            {"ref", "motet.ActorRef"}, {"list", "list"},         {"set", "frozenset"},
            {"map", "dict"},           {"tuple", "tuple"}};
        static const std::map<std::string, std::string> kTimes = {
            {"time", "datetime"}, {"duration", "timedelta"}, {"date", "date"}, {"localtime", "time"}};
        if (of.kind == "enum" || of.kind == "union") {
            return choice(model_.choices[of.index]);
        }
        Texts parts;
        for (const Type &part : of.parts) {
            parts.push_back(type(part));
        }
        if (kHints.contains(of.kind)) {
            return kHints.at(of.kind) + (!parts.empty() ? '[' + joined(parts) + ']' : of.kind == "tuple" ? "[()]" : "");
        }
        return kTimes.contains(of.kind) ? in_module("datetime", kTimes.at(of.kind))
               : of.kind == "record"    ? model_.records[of.index].name
               : of.kind == "optional"  ? parts[0] + " | None"
               : of.kind == "either"    ? joined(parts, " | ")
               : of.kind == "array"     ? array(of)
               : of.kind == "uuid"      ? imported("uuid", "UUID")
               : of.kind == "decimal"   ? imported("decimal", "Decimal")
                                        : imported("typing", "Any");
    }

    std::string array(const Type &of) {
        Texts options = of.dtype.empty() ? Texts() : Texts{literal(of.dtype)};
        if (of.rank >= 0) {
            options.push_back("rank=" + std::to_string(of.rank));
        }
        return options.empty() ? "motet.Array" : annotated("motet.Array", "ArrayOf(" + joined(options) + ')');
    }

    std::string choice(const Choice &of) {
        if (of.records.empty()) {
            return of.fallback ? annotated(of.name, "Fallback(" + constant(of, *of.fallback) + ')') : of.name;
        }
        Texts members;
        for (const size_t index : of.records) {
            const Record &member = model_.records[index];
            const bool needs_tag = member.tag != member.name || !member.message.empty() || of.records.size() == 1;
            members.push_back(needs_tag ? annotated(member.name, "Tag(" + literal(member.tag) + ')') : member.name);
        }
        const std::string all = joined(members, " | ");
        return of.fallback ? annotated(all, "Fallback(" + model_.records[of.records[*of.fallback]].name + ')') : all;
    }

    const Model &model_;
    std::set<size_t> defined_;
    std::set<std::string> modules_;
    std::map<std::string, std::set<std::string>> names_;  // that are imported from each module
};

std::string write_python(const Model &model, const std::string &) { return PythonWriter(model).write(); }

}  // namespace

const Language kPython{nearest_in_python, "None True False Annotated Any AsyncIterator Decimal Sequence UUID",
                       write_python};

}  // namespace motet::cli::generate
