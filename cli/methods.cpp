#include "methods.h"

#include "commands.h"
#include "generate/model.h"
#include "generate/text.h"

namespace motet::cli {
namespace {

using generate::after_last_dot;
using generate::before_last_dot;
using generate::Json;
using generate::Texts;

// Returns a text such as "transfer(to, amount)".
std::string signature(const Json &schema) {
    Texts parameters;
    if (schema["type"].contains("record")) {
        for (const Json &field : schema["records"][schema["type"]["record"].get<std::string>()]) {
            parameters.push_back(field["name"]);
        }
    }
    return after_last_dot(schema["method"]) + '(' + joined(parameters) + ')';
}

const Json *find_method(const Schemas &schemas, const std::string &of_class, const std::string &method) {
    const auto found = schemas.find(of_class + '.' + folded(method));
    return found != schemas.end() && found->second.contains("method") ? &found->second : nullptr;
}

}  // namespace

const Json *find_named(const Schemas &schemas, const std::string &entities, const std::string &name) {
    if (const Json *method = find_method(schemas, entities, name)) {
        return method;
    }
    return schemas.contains(name) ? &schemas.at(name)
                                  : find_method(schemas, before_last_dot(name), after_last_dot(name));
}

const Json &find_in_any_class(const Schemas &schemas, const std::string &entities, const std::string &name) {
    Texts types, classes, methods, matches;
    bool is_method = name.find('.') == std::string::npos;
    for (const auto &[type, schema] : schemas) {
        const std::string of_class = before_last_dot(type);
        const bool is_reply = schemas.contains(of_class) && schemas.at(of_class).contains("method");
        if (!schema.contains("method") && !is_reply && !schemas.contains(generate::class_with_rows(schema))) {
            types.push_back(type);
        }
        if (schema.contains("method") && (classes.empty() || classes.back() != of_class)) {
            classes.push_back(of_class);
        }
        if (schema.contains("method") && (entities.empty() || entities == of_class)) {
            methods.push_back((entities.empty() ? of_class + '.' : "") + signature(schema));
            is_method = is_method || before_last_dot(name) == of_class;
            if (after_last_dot(type) == folded(name)) {
                matches.push_back(type);
            }
        }
    }
    if (matches.size() == 1) {
        return schemas.at(matches[0]);
    }
    if (!matches.empty()) {
        throw Failure(MOTET_E_INVALID, "several classes have the method " + name + "; write one of " + joined(matches));
    }
    if (is_method && !methods.empty()) {
        throw Failure(MOTET_E_NOT_FOUND,
                      (entities.empty() ? "no class has the method " : entities + " has no method ") + name +
                          "; the methods are " + joined(methods));
    }
    if (is_method && !entities.empty() && !classes.empty()) {
        throw Failure(MOTET_E_NOT_FOUND,
                      "no node declares a class with the name " + entities + "; there are: " + joined(classes));
    }
    throw Failure(MOTET_E_NOT_FOUND, "no node declares the type " + name +
                                         "; their types are: " + (types.empty() ? "none" : joined(types)) +
                                         ". To send it nevertheless, add --unchecked");
}

}  // namespace motet::cli
