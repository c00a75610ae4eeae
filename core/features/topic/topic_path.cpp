#include "core/features/topic/topic_path.h"

#include "core/base/assertion.h"
#include "core/base/text.h"

namespace motet {

static constexpr std::string_view kRequiredSuffix = ";required";
static constexpr std::string_view kLocalSuffix = ";local";
static constexpr std::string_view kPlainSigns = ".$+:&=,!~'";  // besides those that name_of_key() keeps

bool TopicPath::has_prefix(const ActorPath &path) {
    return !path.elements.empty() && (path.elements[0] == kDirectoryElement || path.elements[0] == "services");
}

Result<TopicPath> TopicPath::from(const ActorPath &path) {
    MOTET_ASSERT(has_prefix(path));
    TopicPath topic{.name = path.local_text()};
    const auto rejected = [&](const std::string &rule) {
        return Status(Code::BAD_NAME, "path " + excerpt(path.local_text()) + ": " + rule);
    };
    if (!path.exact() || path.incarnation != 0) {
        return rejected("a topic or service has no wildcards, \"..\" or incarnation");
    }
    if (const size_t at = topic.name.find(';'); at != std::string::npos) {
        const std::string_view suffix = std::string_view(topic.name).substr(at);
        if (suffix != kRequiredSuffix && suffix != kLocalSuffix) {
            return rejected("unknown option; a topic accepts ;required at its end");
        }
        topic.option = suffix == kLocalSuffix ? Option::local : Option::required;
        topic.name.resize(at);
    }
    if (path.elements.size() < 2 || topic.name.ends_with('/') || topic.name.ends_with("/..")) {
        return rejected("a topic or service needs a name, as in /topics/news");
    }
    if (topic.name.size() > kMaxNameSize) {
        return rejected("it has " + std::to_string(topic.name.size()) + " bytes; a topic or service accepts " +
                        std::to_string(kMaxNameSize));
    }
    return topic;
}

std::string TopicPath::text() const {
    return name + std::string(option == Option::required ? kRequiredSuffix
                              : option == Option::local  ? kLocalSuffix
                                                         : "");
}

// Percent-encodes what a path cannot have, or would read as something else. A part that is only "*" stays, so that
// a program which expects wildcards gets an error instead of a topic without messages.
static std::string escape_topic_name(std::string_view name) {
    std::string escaped;
    for (size_t i = 0; i < name.size(); ++i) {
        const bool begins_part = escaped.empty() || escaped.back() == '/';
        const std::string_view part = begins_part ? name.substr(i, name.find('/', i) - i) : "";
        const bool is_plain = name[i] == '/'   ? !begins_part && i + 1 < name.size()
                              : name[i] == '*' ? part == "*"
                                               : part != ".." && kPlainSigns.find(name[i]) != std::string_view::npos;
        escaped += is_plain ? std::string(1, name[i]) : name_of_key(name.substr(i, 1));
    }
    return escaped;
}

std::string path_of_topic(std::string_view name) { return "/topics/" + escape_topic_name(name); }

std::string path_of_service(std::string_view name) { return "/services/" + escape_topic_name(name); }

bool is_topic_name(std::string_view text) {
    const Result<ActorPath> path = ActorPath::parse(text);
    if (!path.ok() || !TopicPath::has_prefix(path.value())) {
        return false;
    }
    const Result<TopicPath> topic = TopicPath::from(path.value());
    return topic.ok() && topic.value().name == text;
}

}  // namespace motet
