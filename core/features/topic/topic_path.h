// TopicPath is the path of a topic, "/topics/news", or of a service, "/services/tills". A service is a topic whose
// subscribers are all in one group.
#pragma once

#include <string>
#include <string_view>

#include "core/local/actor/path.h"

namespace motet {

// The path at which a node receives the updates of other nodes.
constexpr std::string_view kDirectoryElement = "topics";

struct TopicPath {
    enum class Option {
        none,
        required,  // ";required": a message without subscribers is a dead letter
        local,     // ";local": for the subscribers of this node that are in no group
    };

    std::string name;  // without the option
    Option option = Option::none;

    // Returns whether a path begins with /topics or /services.
    static bool has_prefix(const ActorPath &path);

    // REQUIRES: has_prefix(path). Errors: BAD_NAME.
    static Result<TopicPath> from(const ActorPath &path);

    // Returns the path with its option.
    std::string text() const;
};

// Return the path of the topic or service with a name, which can be any text. Different names have different paths.
std::string path_of_topic(std::string_view name);
std::string path_of_service(std::string_view name);

// Returns whether a text is a path of a topic or a service, in the form of TopicPath::name.
bool is_topic_name(std::string_view text);

constexpr bool is_service(std::string_view name) { return name.starts_with("/services/"); }

}  // namespace motet
