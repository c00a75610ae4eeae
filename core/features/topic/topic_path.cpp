#include "core/features/topic/topic_path.h"

#include "core/base/text.h"

namespace motet {

static constexpr std::string_view kRequiredSuffix = ";required";
static constexpr std::string_view kLocalSuffix = ";local";

bool TopicPath::has_prefix(const ActorPath &path) {
    return !path.elements.empty() && (path.elements[0] == kDirectoryElement || path.elements[0] == "services");
}

Result<TopicPath> TopicPath::from(const ActorPath &path) {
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

bool is_topic_name(std::string_view text) {
    const Result<ActorPath> path = ActorPath::parse(text);
    if (!path.ok() || !TopicPath::has_prefix(path.value())) {
        return false;
    }
    const Result<TopicPath> topic = TopicPath::from(path.value());
    return topic.ok() && topic.value().name == text;
}

}  // namespace motet
