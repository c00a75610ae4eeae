// Writes a header for C, with the table of declarations that a caller of each class needs. C has no classes for plain
// messages, so those are left out.
#include <algorithm>
#include <stdexcept>

#include "model.h"
#include "text.h"

namespace motet::cli::generate {
namespace {

bool is_name_in_c(const Json &name) {
    return name.is_string() && folded(styled(name.get<std::string>(), Style::snake)) == folded(name.get<std::string>());
}

Json nearest_in_c(const Json &type) {
    const std::string kind = kind_of(type);
    if (kind == "enum" && (type.contains("fallback") || !std::ranges::all_of(type[kind], is_name_in_c))) {
        return type[kind][0].is_string() ? "text" : "int";
    }
    return has_word("tuple either union array", kind) ? Json("any") : type;
}

class TableWriter {
  public:
    explicit TableWriter(const Model &model) : model_(model) {}

    std::string write(const Class &of) {
        std::string members;
        for (const Field &collection : of.collections) {
            members += member({}, name(collection.name) + ": row-list of " + type(collection.type));
        }
        for (const Method &method : of.methods) {
            const std::string result = method.result ? type(*method.result) : "";
            members += member(method.parameters.notes,
                              name(method.name) + fields(method.parameters) +
                                  (result.empty() ? "" : (method.is_stream ? " -> stream of " : " -> ") + result));
        }
        for (size_t next = 0; next < records_.size(); ++next) {  // each can add further ones
            const Record &record = model_.records[records_[next]];
            members += member(record.notes, "record " + record.name + fields(record));
        }
        return "\n// For motet_system_declare_class(), with the name " + literal(of.hosted_as) +
               ".\nstatic const motet_member_t " + styled(of.hosted_as, Style::snake) + "_members[] = {\n" + members +
               "    {.declaration = NULL},\n};\n";
    }

  private:
    static std::string member(const Texts &notes, const std::string &declaration) {
        return comment(notes, "    // ") + "    {.declaration = " + literal(declaration) + "},\n";
    }

    static std::string name(const std::string &given) {
        if (!is_name_in_c(given)) {
            throw std::runtime_error("a declaration in C cannot express the name " + literal(given) +
                                     "; use only ASCII letters, digits, _ and -");
        }
        return styled(given, Style::snake);
    }

    std::string fields(const Record &record) {
        Texts all;
        for (const Field &field : record.fields) {
            all.push_back(name(field.name));
            for (const std::string &former : field.was) {
                all.back() += " was " + name(former);
            }
            all.back() += ": " + type(field.type) + (field.preset ? " = " + field.preset->dump() : "");
        }
        return '(' + joined(all) + ')';
    }

    std::string type(const Type &of) {
        if (of.kind == "record") {
            if (std::ranges::find(records_, of.index) == records_.end()) {
                records_.push_back(of.index);
            }
            return model_.records[of.index].name;
        }
        if (of.kind == "enum") {
            Texts members;
            for (const Json &each : model_.choices[of.index].members) {
                members.push_back(name(each));
            }
            return "enum(" + joined(members) + ')';
        }
        const std::string first = of.parts.empty() ? "" : type(of.parts[0]);
        return of.kind == "map"        ? "map of " + first + " to " + type(of.parts[1])
               : of.kind == "optional" ? "optional " + first
               : first.empty()         ? of.kind
                                       : of.kind + " of " + first;
    }

    const Model &model_;
    std::vector<size_t> records_;  // that the class uses
};

std::string write_c(const Model &model, const std::string &) {
    std::string out = "// " + std::string(kNotice) + "\n#pragma once\n\n#include <motet/method.h>\n";
    for (const Class &each : model.classes) {
        out += TableWriter(model).write(each);
    }
    return out;
}

}  // namespace

const Language kC{nearest_in_c, "", write_c};

}  // namespace motet::cli::generate
