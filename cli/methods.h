// Finds the schema of what `motet ask` names. A method is a message type whose schema has the key "method", and whose
// name is that of its class, a dot, and the folded name of the method.
#pragma once

#include <map>
#include <string>

#include <nlohmann/json.hpp>

namespace motet::cli {

using Schemas = std::map<std::string, nlohmann::json>;  // by the names of their types

// Returns the schema of a method of the entities with this name, of a message type, or of a method that is written as
// CLASS.METHOD; nullptr if there is none. entities: empty if the target is a plain actor.
const nlohmann::json *find_named(const Schemas &schemas, const std::string &entities, const std::string &name);

// For a name that find_named() has not found among the schemas of all nodes. The path of a plain actor does not tell
// its class, so this returns the method if only one class has it. Otherwise it throws a Failure that lists the choices.
const nlohmann::json &find_in_any_class(const Schemas &schemas, const std::string &entities, const std::string &name);

}  // namespace motet::cli
