// ActorPath is the parsed name of a receiver: an address, elements, and an incarnation.
// Knows: which names are valid. Must never know: whether an actor has the name.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/local/message/address.h"

namespace motet {

constexpr size_t kMaxPathSize = 4096;
constexpr size_t kMaxLocalPathSize = 3600;  // leaves space for every address and incarnation
constexpr size_t kMaxNameSize = 255;
constexpr size_t kMaxKeySize = 512;  // of an entity, in bytes. As a name it takes up to three times as many
constexpr size_t kMaxPatterns = 8;   // in one path, because each can visit every actor of the node

// Checks a name that a program gives to an actor: letters, digits and -_.*$+:@&=,!~';%, but no '$' at the start.
// Errors: BAD_NAME.
Status check_actor_name(std::string_view name);

// Returns a name in which each %XX is replaced by its byte.
std::string unescape_name(std::string_view name);

// Returns the name of the entity of a key: its text, or the digits of its number. Bytes that a name cannot have become
// %XX. The result can be longer than a name that a program gives.
std::string name_of_key(std::string_view key);

// Checks the name under which entities are hosted. Errors: BAD_NAME.
Status check_entities_name(std::string_view name);

// Returns whether a text has the form of the lasting path of an entity, "rooms/a". No other path has that form.
bool is_lasting_path(std::string_view text);

constexpr std::string_view kAskPrefix = "/temp/";

// Returns the path of an ask on its node, without the incarnation. Frames carry only the incarnation, so each node
// derives the path from it. The path appears in logs, and the incarnation is a secret, so the name is a one-way hash.
std::string ask_path(uint64_t incarnation);

// Returns the last name of a path. Each %XX becomes its byte, if the result is valid text.
std::string readable_name(std::string_view path);

// Returns whether an element of a path matches more than its own text.
bool is_pattern(std::string_view element);

// Returns whether a name matches a pattern with * (any characters) and ? (any one character).
bool matches(std::string_view pattern, std::string_view name);

struct ActorPath {
    std::optional<Address> address;  // none: this node
    std::vector<std::string> elements;
    uint64_t incarnation = 0;  // 0: any

    // Returns whether the path has no pattern and no "..".
    bool exact() const;
    // Returns the incarnation if this is the path of an ask, "/temp/$a#17", and 0 otherwise.
    uint64_t ask() const;
    // Returns whether this is the path of an entity, "/entities/rooms/a".
    bool is_entity() const;
    std::string local_text() const;  // "/user/a#17"

    // Parses "motet.tcp://S@host:1/user/a#17" or "/user/a", or "rooms/a" for "/entities/rooms/a".
    // Errors: BAD_NAME, BAD_ADDRESS.
    static Result<ActorPath> parse(std::string_view text);
};

// Returns the address in a path; none for "/user/a", and for an invalid path.
std::optional<Address> node_in(std::string_view path);

}  // namespace motet
