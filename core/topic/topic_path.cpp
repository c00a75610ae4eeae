#include "core/topic/topic_path.h"

namespace motet {

static constexpr std::string_view kRequiredSuffix = ";required";
static constexpr std::string_view kLocalSuffix = ";local";

std::optional<TopicPath> TopicPath::from(const ActorPath &path) {
    if (path.elements.size() < 2 || (path.elements[0] != kDirectoryElement && path.elements[0] != "services") ||
        path.incarnation != 0) {
        return std::nullopt;
    }
    TopicPath topic{.name = path.local_text()};
    if (const size_t at = topic.name.find(';'); at != std::string::npos) {
        const std::string_view suffix = std::string_view(topic.name).substr(at);
        if (suffix != kRequiredSuffix && suffix != kLocalSuffix) {
            return std::nullopt;
        }
        topic.option = suffix == kLocalSuffix ? Option::local : Option::required;
        topic.name.resize(at);
    }
    const bool is_valid =
        topic.name.size() <= kMaxNameSize && !topic.name.ends_with('/') && !topic.name.ends_with("/..") && path.exact();
    return is_valid ? std::optional(std::move(topic)) : std::nullopt;
}

std::string TopicPath::text() const {
    return name + std::string(option == Option::required ? kRequiredSuffix
                              : option == Option::local  ? kLocalSuffix
                                                         : "");
}

bool is_topic_name(std::string_view text) {
    const Result<ActorPath> path = ActorPath::parse(text);
    const std::optional<TopicPath> topic = path.ok() ? TopicPath::from(path.value()) : std::nullopt;
    return topic && topic->name == text;
}

}  // namespace motet
