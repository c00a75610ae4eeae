// Writes a header with structs for C++.
#include <algorithm>
#include <map>

#include "model.h"
#include "text.h"

namespace motet::cli::generate {
namespace {

// The keywords, the macros of compilers and of the C library in lower case, and the members that Motet's macros add.
constexpr std::string_view kCppWords =
    "alignas alignof and and_eq asm auto bitand bitor bool break case catch char char8_t char16_t char32_t class compl "
    "concept const consteval constexpr constinit const_cast continue co_await co_return co_yield decltype default "
    "delete do double dynamic_cast else enum explicit export extern false float for friend goto if inline int long "
    "mutable namespace new noexcept not not_eq nullptr operator or or_eq private protected public register "
    "reinterpret_cast requires return short signed sizeof static static_assert static_cast struct switch template this "
    "thread_local throw true try typedef typeid typename typeof union unsigned using virtual void volatile wchar_t "
    "while xor xor_eq errno i386 linux stderr stdin stdout unix "
    "motet_declares_fields motet_defaults motet_fallback motet_field_names motet_names motet_tag motet_use "
    "motet_use_fields";

// The binding has no class for a value of any type, but takes each that msgpack-cxx can convert.
constexpr const char *kAnyValue = R"(
// A value of any type: any.value->get().as<T>() reads it.
struct AnyValue {
    std::shared_ptr<const msgpack::object_handle> value = std::make_shared<msgpack::object_handle>();

    void msgpack_unpack(const msgpack::object &object) {
        value = std::make_shared<msgpack::object_handle>(msgpack::clone(object));
    }
    template <class Packer> void msgpack_pack(Packer &out) const { out.pack(value->get()); }
};
)";

// The members of an enum are sent as their identifiers.
bool has_identifiers(const Json &members) {
    return std::all_of(members.begin(), members.end(), [](const Json &member) {
        return !member.is_string() ||
               folded(styled(member.get<std::string>(), Style::snake)) == folded(member.get<std::string>());
    });
}

Json nearest_in_cpp(const Json &type) {
    const std::string kind = kind_of(type);
    const auto is_ordered = [](const Json &part) { return is_scalar(part) || part == "bytes"; };
    // Beside other alternatives, a single struct in a std::variant has no tag.
    const auto is_single = [](const Json &part) { return kind_of(part) == "union" && part["union"].size() == 1; };
    if (kind == "list" || (kind == "set" && !is_ordered(type[kind]))) {
        return {{"list", type[kind] == "u8" ? Json("u16") : type[kind]}};  // a std::vector<std::uint8_t> is bytes
    }
    if ((kind == "map" && !is_ordered(type[kind][0])) ||
        (kind == "either" && std::any_of(type[kind].begin(), type[kind].end(), is_single))) {
        return "any";
    }
    if (has_word("date localtime localdatetime uuid decimal", kind) ||
        (kind == "enum" && !has_identifiers(type[kind]))) {
        return "text";
    }
    if (kind == "array" && type[kind] == "any") {
        return {{"array", "any"}};  // an AnyArray has no rank
    }
    return kind == "int" ? Json("i64") : type;
}

class CppWriter {
  public:
    explicit CppWriter(const Model &model) : model_(model) {}

    std::string write(const std::string &space) {
        for (const Choice &choice : model_.choices) {
            out_ += choice.records.empty() ? enumeration(choice) : "";
        }
        std::string messages;
        for (const size_t index : model_.order) {
            const Record &of = model_.records[index];
            const std::string definition = record(of);  // adds the declarations that it needs
            out_ += definition;
            declared_.insert(index);
            defined_.insert(index);
            if (!of.message.empty()) {
                messages += "MOTET_MESSAGE(::" + space + "::" + of.name + ", " + literal(of.message) +
                            (of.was.empty() ? ");\n" : ", .was = {" + joined(literals(of.was)) + "});\n");
            }
        }
        for (const Class &each : model_.classes) {
            const std::string definition = entity(each);
            out_ += definition;
        }
        std::string head = "// " + std::string(kNotice) + '\n' + comment(model_.left_out, "// ") +
                           "#pragma once\n\n#include <motet/motet.hpp>\n\n";
        for (const std::string &header : headers_) {
            head += "#include <" + header + ">\n";
        }
        return head + "\nnamespace " + space + " {\n" + (uses_any_ ? kAnyValue : "") + out_ + "\n}  // namespace " +
               space + (messages.empty() ? "\n" : "\n\n") + messages;
    }

  private:
    static std::string integer(const Json &number) {
        return number.is_number_unsigned() ? number.dump() + (number.get<uint64_t>() > INT64_MAX ? "U" : "")
               : number == INT64_MIN       ? "INT64_MIN"
                                           : number.dump();
    }

    std::string enumeration(const Choice &choice) {
        const Texts names = identifiers(choice, Style::snake, kCppWords);
        const bool has_numbers = choice.members[0].is_number();
        Texts members = names;
        std::string base = has_numbers ? " : " + type({"i64"}) : "";
        for (size_t index = 0; has_numbers && index < members.size(); ++index) {
            members[index] += " = " + integer(choice.members[index]);
            base = members[index].ends_with('U') ? " : " + type({"u64"}) : base;
        }
        return "\nenum class " + choice.name + base + " { " + joined(members) + " };\n" +
               (has_numbers ? "MOTET_ENUM_NUMBERS(" : "MOTET_ENUM(") + choice.name + ", " + joined(names) + ")\n" +
               (choice.fallback ? "MOTET_ENUM_FALLBACK(" + choice.name + ", " + names[*choice.fallback] + ")\n" : "");
    }

    std::string record(const Record &of) {
        Texts notes = of.notes;
        Texts lines;
        const Texts names = identifiers(of, Style::snake, kCppWords);
        Texts defaults;
        Texts macros;
        for (size_t index = 0; index < names.size(); ++index) {
            const Field &field = of.fields[index];
            lines.push_back(member(field, names[index], defaults, notes));
            if (const std::string options = other_names(field, names[index]); !options.empty()) {
                macros.push_back("MOTET_NAMES(" + names[index] + ", " + options + ')');
            }
        }
        const auto add_if = [&](bool is_needed, const std::string &line) {
            if (is_needed) {
                lines.push_back(line);
            }
        };
        add_if(!names.empty(), "MOTET_FIELDS(" + joined(names) + ')');
        add_if(!defaults.empty(), "MOTET_DEFAULTS(" + joined(defaults) + ')');
        lines.insert(lines.end(), macros.begin(), macros.end());
        add_if(!of.tag.empty() && (of.tag != of.name || !of.message.empty()), "MOTET_TAG(" + literal(of.tag) + ')');
        add_if(of.is_fallback, "MOTET_FALLBACK()");
        return '\n' + comment(notes, "// ") + "struct " + of.name +
               (lines.empty() ? " {};\n" : " {\n    " + joined(lines, "\n    ") + "\n};\n");
    }

    static std::string other_names(const Field &field, const std::string &identifier) {
        Texts options = folded(identifier) == folded(field.name) ? Texts() : Texts{".name = " + literal(field.name)};
        if (!field.was.empty()) {
            options.push_back(".was = {" + joined(literals(field.was)) + '}');
        }
        return joined(options);
    }

    std::string entity(const Class &of) {
        const Texts names = identifiers(of, Style::snake, std::string(kCppWords) + " context receive");
        std::string declarations, entries, macros;
        for (size_t index = 0; index < names.size(); ++index) {
            const Method &method = of.methods[index];
            Texts notes = method.parameters.notes;
            Texts entry{names[index]}, parameters;
            for (const std::string &name : identifiers(method.parameters, Style::snake, kCppWords)) {
                const Field &field = method.parameters.fields[parameters.size()];
                parameters.push_back(is_small(field.type) ? type(field.type) + ' ' + name
                                                          : "const " + type(field.type) + " &" + name);
                entry.push_back(name);
                macros += parameter_macros(field, names[index], name, notes);
            }
            const std::string result = !method.result     ? "void"
                                       : method.is_stream ? "motet::Generator<" + type(*method.result) + '>'
                                                          : type(*method.result);
            declarations +=
                comment(notes, "    // ") + "    " + result + ' ' + names[index] + '(' + joined(parameters) + ");\n";
            entries += ",\n                  (" + joined(entry) + ')';
        }
        return "\nstruct " + of.name + (of.serves_tasks ? "" : " : motet::Entity") + " {\n" + declarations +
               "\n    MOTET_METHODS(" + of.name + ", " + literal(of.hosted_as) + entries + ")\n" + macros + "};\n";
    }

    std::string parameter_macros(const Field &field, const std::string &method, const std::string &name, Texts &notes) {
        const std::string begin = '(' + method + ", " + name + ", ", options = other_names(field, name);
        std::string macros = options.empty() ? "" : "    MOTET_PARAMETER_NAMES" + begin + options + ")\n";
        try {
            macros +=
                field.preset ? "    MOTET_PARAMETER_DEFAULT" + begin + value(field.type, *field.preset) + ")\n" : "";
        } catch (const NoLiteral &) {
            notes.push_back(note_on_default(field.name));
        }
        return macros;
    }

    static bool is_small(const Type &of) {
        return has_word("bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 duration enum", of.kind);
    }

    std::string member(const Field &field, const std::string &name, Texts &defaults, Texts &notes) {
        if (!is_complete(field.type)) {  // the binding takes each pointer for an optional value
            notes.push_back("In the schema, " + field.name + " has a type that contains this struct.");
            return type({"any"}) + ' ' + name + ';';
        }
        const std::string declared = type(field.type) + ' ' + name;
        try {
            if (field.preset) {
                const bool is_empty = field.preset->empty() && has_word("list set map", field.type.kind);
                const std::string initializer = is_empty ? "" : " = " + value(field.type, *field.preset);
                defaults.push_back(name);
                return declared + initializer + ';';
            }
        } catch (const NoLiteral &) {
            notes.push_back(note_on_default(field.name));
        }
        return declared + (is_small(field.type) ? "{};" : ";");
    }

    // Whether all structs that a value contains in its own memory are defined by now.
    bool is_complete(const Type &of) const {
        return of.kind == "record" ? defined_.contains(of.index)
                                   : has_word("list set map optional", of.kind) ||
                                         std::all_of(of.parts.begin(), of.parts.end(),
                                                     [&](const Type &part) { return is_complete(part); });
    }

    std::string value(const Type &of, const Json &given) {
        if (!is_complete(of) || (of.kind == "optional" && !is_complete(of.parts[0])) ||
            has_word("any bytes time ref array", of.kind)) {
            throw NoLiteral();
        }
        if (of.kind == "optional") {
            return given.is_null() ? "std::nullopt" : value(of.parts[0], given);
        }
        if (of.kind == "either") {
            const Type &part = alternative_for(of, given);
            return given.is_structured() ? value(part, given) : type(part) + '(' + value(part, given) + ')';
        }
        if (of.kind == "enum" || of.kind == "union") {
            const Choice &choice = model_.choices[of.index];
            const size_t index = member_for(choice, given);
            return of.kind == "union" ? value(of.parts[index], given)
                                      : choice.name + "::" + identifiers(choice, Style::snake, kCppWords)[index];
        }
        if (given.is_structured()) {
            return type(of) + '{' + joined(items(of, given)) + '}';
        }
        if (given.is_string() && given.get<std::string>().find('\0') != std::string::npos) {
            throw NoLiteral();
        }
        return of.kind == "duration"          ? type(of) + '(' + integer(given) + ')'
               : has_word("f32 f64", of.kind) ? Json(given.get<double>()).dump() + (of.kind == "f32" ? "F" : "")
               : given.is_number()            ? integer(given)
                                              : given.dump();
    }

    Texts items(const Type &of, const Json &given) {
        Texts made;
        if (of.kind == "record") {
            for (const Json &item : values_for(model_.records[of.index], given)) {
                made.push_back(value(model_.records[of.index].fields[made.size()].type, item));
            }
            return made;
        }
        for (const auto &[key, item] : given.items()) {
            made.push_back(of.kind == "map" ? '{' + value(of.parts[0], key) + ", " + value(of.parts[1], item) + '}'
                                            : value(of.parts.at(of.kind == "tuple" ? made.size() : 0), item));
        }
        return made;
    }

    std::string in_header(const std::string &header, const std::string &name, const Texts &arguments = {}) {
        headers_.insert(header);
        return "std::" + name + (arguments.empty() && name != "tuple" ? "" : '<' + joined(arguments) + '>');
    }

    std::string type(const Type &of) {
        static const std::map<std::string, std::string> kNames = {{"bool", "bool"},
                                                                  {"f32", "float"},
                                                                  {"f64", "double"},
                                                                  {"f16", "motet::Float16"},
                                                                  {"bf16", "motet::BFloat16"},
                                                                  {"ref", "motet::Ref"}};
        if (kNames.contains(of.kind)) {
            return kNames.at(of.kind);
        }
        if (has_word("i8 i16 i32 i64 u8 u16 u32 u64", of.kind)) {
            return in_header("cstdint", (of.kind[0] == 'u' ? "uint" : "int") + of.kind.substr(1) + "_t");
        }
        if (of.kind == "record") {
            const std::string &name = model_.records[of.index].name;
            out_ += declared_.insert(of.index).second ? "\nstruct " + name + ";\n" : "";
            return name;
        }
        if (of.kind == "array") {
            const std::string rank = of.rank < 0 ? "" : ", " + std::to_string(of.rank);
            return of.dtype.empty() ? "motet::AnyArray" : "motet::Array<" + type({of.dtype}) + rank + '>';
        }
        if (of.kind == "any") {
            headers_.insert({"memory", "motet/msgpack.hpp"});
            uses_any_ = true;
            return "AnyValue";
        }
        return of.kind == "text"       ? in_header("string", "string")
               : of.kind == "bytes"    ? in_header("vector", "vector", {type({"u8"})})
               : of.kind == "time"     ? in_header("chrono", "chrono::system_clock::time_point")
               : of.kind == "duration" ? in_header("chrono", "chrono::nanoseconds")
               : of.kind == "enum"     ? model_.choices[of.index].name
                                       : composite(of);
    }

    std::string composite(const Type &of) {
        Texts parts;
        for (const Type &part : of.parts) {
            const bool is_flat = of.kind == "either" && part.kind == "union";  // variants cannot be nested
            for (const Type &each : is_flat ? part.parts : std::vector<Type>{part}) {
                parts.push_back(type(each));
            }
        }
        if (of.kind == "union") {
            const std::string &name = model_.choices[of.index].name;
            out_ += aliases_.insert(name).second
                        ? "\nusing " + name + " = " + in_header("variant", "variant", parts) + ";\n"
                        : "";
            return name;
        }
        if (of.kind == "optional" && !is_complete(of.parts[0])) {
            return in_header("memory", "shared_ptr", parts);
        }
        const std::string name = of.kind == "list" ? "vector" : of.kind == "either" ? "variant" : of.kind;
        return in_header(name, name, parts);
    }

    const Model &model_;
    std::string out_;
    std::set<size_t> declared_;
    std::set<size_t> defined_;
    std::set<std::string> aliases_;
    std::set<std::string> headers_;
    bool uses_any_ = false;
};

std::string write_cpp(const Model &model, const std::string &name) {
    return CppWriter(model).write(name.empty() ? "messages" : name);
}

}  // namespace

// Inside a struct, all but the first are the names of its members or of its base.
const Language kCpp{nearest_in_cpp, "AnyValue Entity Messages MotetMethods MotetSelf MotetUse", write_cpp};

}  // namespace motet::cli::generate
