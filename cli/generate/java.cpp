// Writes records and interfaces for Java, all inside one class.
#include <algorithm>
#include <map>
#include <stdexcept>

#include "model.h"
#include "text.h"

namespace motet::cli::generate {
namespace {

// The keywords, and the methods of Object that the accessor of a component would collide with.
constexpr std::string_view kJavaWords =
    "abstract assert boolean break byte case catch char class const continue default do double else enum extends false "
    "final finally float for goto if implements import instanceof int interface long native new null package private "
    "protected public return short static strictfp super switch synchronized this throw throws transient true try void "
    "volatile while clone finalize getClass hashCode notify notifyAll toString wait";

// Java has no unsigned integers, so each takes the next wider type. "int" stands for BigInteger only in the result.
Json nearest_in_java(const Json &type) {
    static const std::map<std::string, Json> kOthers = {{"int", "i64"},
                                                        {"u8", "i16"},
                                                        {"u16", "i32"},
                                                        {"u32", "i64"},
                                                        {"u64", "int"},
                                                        {"either", "any"},
                                                        {"tuple", Json::object({{"list", "any"}})}};
    const std::string kind = kind_of(type);
    return kOthers.contains(kind) ? kOthers.at(kind) : kind == "enum" && type[kind][0].is_number() ? Json("i64") : type;
}

class JavaWriter {
  public:
    JavaWriter(const Model &model, const std::string &name)
        : model_(model), class_(name.substr(name.rfind('.') + 1)),
          package_(name.substr(0, name == class_ ? 0 : name.rfind('.'))) {}

    std::string write() {
        if (model_.used.contains(class_)) {
            throw std::runtime_error("one of the types has the name " + class_ +
                                     ", so the class around them needs another one; give it with --name");
        }
        std::string body;
        for (const Choice &choice : model_.choices) {
            body +=
                choice.records.empty() ? enumeration(choice) : "\n    public sealed interface " + choice.name + " {}\n";
        }
        Texts messages;
        for (const size_t index : model_.order) {
            body += record(index);
            if (!model_.records[index].message.empty()) {
                messages.push_back("\n                " + model_.records[index].name + ".class");
            }
        }
        for (const Class &each : model_.classes) {
            body += interface(each);
            messages.push_back("\n                " + each.name + ".class");
        }
        const std::string config = imported("dev.motet.Config");
        std::string head = "// " + std::string(kNotice) + '\n' + comment(model_.left_out, "// ");
        head += package_.empty() ? "\n" : "\npackage " + package_ + ";\n\n";
        for (const std::string &each : imports_) {
            head += "import " + each + ";\n";
        }
        return head + "\npublic final class " + class_ + " {\n    private " + class_ + "() {}\n" + body +
               "\n    /** Registers all types, and returns the configuration. */\n    public static " + config +
               " register(" + config + " config) {\n        return config.register(" + joined(messages, ",") +
               ");\n    }\n}\n";
    }

  private:
    // Returns how to name a class of a library. A message may have its simple name, as shop.Request has.
    std::string imported(const std::string &full) {
        const std::string simple = full.substr(full.rfind('.') + 1);
        if (model_.used.contains(simple) || simple == class_) {
            return full;
        }
        if (!full.starts_with("java.lang.")) {
            imports_.insert(full);
        }
        return simple;
    }

    // Returns an annotation of Motet with a space after it.
    std::string annotation(const std::string &name, const Texts &arguments = {}) {
        return '@' + imported("dev.motet." + name) + (arguments.empty() ? " " : '(' + joined(arguments) + ") ");
    }

    std::string enumeration(const Choice &choice) {
        Texts constants = identifiers(choice, Style::upper_snake, "");
        for (size_t index = 0; index < constants.size(); ++index) {
            const std::string member = choice.members[index];
            std::string marks = index == choice.fallback ? annotation("Fallback") : "";
            if (folded(constants[index]) != folded(member)) {
                marks += annotation("Field", {"name = " + literal(member, true)});
            }
            constants[index] = "        " + marks + constants[index];
        }
        return "\n    public enum " + choice.name + " {\n" + joined(constants, ",\n") + "\n    }\n";
    }

    std::string record(size_t index) {
        const Record &of = model_.records[index];
        std::string marks;
        if (const std::string name = literal(of.message); !of.message.empty()) {
            marks += annotation("MessageType",
                                of.was.empty() ? Texts{name} : Texts{"value = " + name, former_names(of.was)});
        }
        if (!of.tag.empty() && (of.tag != of.name || !of.message.empty())) {
            marks += annotation("Tag", {literal(of.tag, true)});
        }
        marks += of.is_fallback ? annotation("Fallback") : "";
        Texts components = identifiers(of, Style::camel, kJavaWords);
        for (size_t at = 0; at < components.size(); ++at) {
            components[at] = component(of.fields[at], components[at]);
        }
        return '\n' + comment(of.notes, "    // ") + on_own_line(marks, "    ") +
               with_list("    public record " + of.name, components, parents(index) + " {}\n");
    }

    static std::string on_own_line(const std::string &marks, const std::string &indent) {
        return marks.empty() ? "" : indent + marks.substr(0, marks.size() - 1) + '\n';
    }

    // Puts the items in parentheses, and each on its own line if they do not fit on one.
    static std::string with_list(const std::string &begin, const Texts &items, const std::string &end) {
        const std::string line = begin + '(' + joined(items) + ')' + end;
        const std::string indent = '\n' + std::string(begin.find_first_not_of(' ') + 8, ' ');
        return line.size() <= 120 ? line : begin + '(' + indent + joined(items, ',' + indent) + ')' + end;
    }

    std::string interface(const Class &of) {
        const Texts names = identifiers(of, Style::camel, std::string(kJavaWords) + " equals context receive");
        Texts methods;
        for (const Method &method : of.methods) {
            Texts parameters = identifiers(method.parameters, Style::camel, kJavaWords);
            for (size_t at = 0; at < parameters.size(); ++at) {
                // Without `javac -parameters`, a class file has no other names for them.
                parameters[at] = component(method.parameters.fields[at], parameters[at], true);
            }
            const std::string result = !method.result ? "void"
                                       : method.is_stream
                                           ? imported("java.util.stream.Stream") + '<' + type(*method.result) + '>'
                                           : unboxed(*method.result);
            methods.push_back(comment(method.parameters.notes, "        // ") +
                              on_own_line(method.result ? array_of(*method.result) : "", "        ") +
                              with_list("        " + result + ' ' + names[methods.size()], parameters, ";\n"));
        }
        return '\n' + on_own_line(annotation("EntityName", {literal(of.hosted_as, true)}), "    ") +
               "    public interface " + of.name + " {\n" + joined(methods, "\n") + "    }\n";
    }

    std::string parents(size_t index) {
        Texts all;
        for (const Choice &choice : model_.choices) {
            if (std::count(choice.records.begin(), choice.records.end(), index) > 0) {
                all.push_back(choice.name);
            }
        }
        return all.empty() ? "" : " implements " + joined(all);
    }

    static std::string former_names(const Texts &was) { return "was = {" + joined(literals(was, true)) + '}'; }

    std::string component(const Field &field, const std::string &name, bool needs_name = false) {
        Texts options;
        if (needs_name || folded(name) != folded(field.name)) {
            options.push_back("name = " + literal(field.name, true));
        }
        if (!field.was.empty()) {
            options.push_back(former_names(field.was));
        }
        if (field.preset) {
            options.push_back("orElse = " + literal(field.preset->dump(), true));
        }
        return (options.empty() ? "" : annotation("Field", options)) + array_of(field.type) + unboxed(field.type) +
               ' ' + name;
    }

    std::string array_of(const Type &of) {
        const Type &inner = innermost(of);
        Texts array;
        if (!inner.dtype.empty()) {
            array.push_back("dtype = " + imported("dev.motet.DType") + '.' + styled(inner.dtype, Style::upper_snake));
        }
        if (inner.rank >= 0) {
            array.push_back("rank = " + std::to_string(inner.rank));
        }
        return array.empty() ? "" : annotation("ArrayOf", array);
    }

    std::string unboxed(const Type &of) {
        static const std::map<std::string, std::string> kPrimitives = {
            {"bool", "boolean"}, {"i8", "byte"},   {"i16", "short"}, {"i32", "int"},
            {"i64", "long"},     {"f32", "float"}, {"f64", "double"}};
        return kPrimitives.contains(of.kind) ? kPrimitives.at(of.kind) : type(of);
    }

    std::string type(const Type &of) {
        static const std::map<std::string, std::string> kClasses = {{"bool", "java.lang.Boolean"},
                                                                    {"i8", "java.lang.Byte"},
                                                                    {"i16", "java.lang.Short"},
                                                                    {"i32", "java.lang.Integer"},
                                                                    {"i64", "java.lang.Long"},
                                                                    {"int", "java.math.BigInteger"},
                                                                    {"f32", "java.lang.Float"},
                                                                    {"f64", "java.lang.Double"},
                                                                    {"text", "java.lang.String"},
                                                                    {"time", "java.time.Instant"},
                                                                    {"duration", "java.time.Duration"},
                                                                    {"date", "java.time.LocalDate"},
                                                                    {"localtime", "java.time.LocalTime"},
                                                                    {"localdatetime", "java.time.LocalDateTime"},
                                                                    {"uuid", "java.util.UUID"},
                                                                    {"decimal", "java.math.BigDecimal"},
                                                                    {"ref", "dev.motet.ActorRef"},
                                                                    {"any", "java.lang.Object"},
                                                                    {"array", "dev.motet.NdArray"},
                                                                    {"list", "java.util.List"},
                                                                    {"set", "java.util.Set"},
                                                                    {"map", "java.util.Map"},
                                                                    {"optional", "java.util.Optional"}};
        if (!kClasses.contains(of.kind)) {
            return of.kind == "bytes"    ? "byte[]"
                   : of.kind == "record" ? model_.records[of.index].name
                                         : model_.choices[of.index].name;
        }
        Texts arguments;
        for (const Type &part : of.parts) {
            arguments.push_back(type(part));
        }
        return imported(kClasses.at(of.kind)) + (arguments.empty() ? "" : '<' + joined(arguments) + '>');
    }

    const Model &model_;
    const std::string class_;
    const std::string package_;
    std::set<std::string> imports_;
};

std::string write_java(const Model &model, const std::string &name) {
    return JavaWriter(model, name.empty() ? "Messages" : name).write();
}

}  // namespace

const Language kJava{nearest_in_java, "", write_java};

}  // namespace motet::cli::generate
