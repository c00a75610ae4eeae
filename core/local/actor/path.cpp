#include "core/local/actor/path.h"

#include <algorithm>

#include "core/base/json.h"
#include "core/base/percent.h"
#include "core/base/secret_numbers.h"
#include "core/base/text.h"
#include "core/local/actor/name.h"
#include "core/local/message/actor_ref.h"

namespace motet {

static bool name_character(char c) {
    return is_letter_or_digit(c) || std::string_view("-_.*$+:@&=,!~';%").find(c) != std::string_view::npos;
}

static Status bad_name(std::string_view name, const char *problem) {
    return Status(Code::BAD_NAME, "actor name \"" + std::string(name.substr(0, 64)) + "\": " + problem);
}

Status check_actor_name(std::string_view name) {
    if (name.empty() || name.size() > kMaxNameSize) {
        return bad_name(name, "a name has 1 to 255 characters");
    }
    if (name[0] == '$') {
        return bad_name(name, "names that start with '$' are reserved for generated ones");
    }
    if (name == "..") {
        return bad_name(name, "in a selection this is the parent");
    }
    if (name.find('*') != std::string_view::npos || !std::all_of(name.begin(), name.end(), name_character)) {
        return bad_name(name, "a name consists of letters, digits and -_.$+:@&=,!~';%");
    }
    for (size_t at = name.find('%'); at != std::string_view::npos; at = name.find('%', at + 1)) {
        if (name.size() < at + 3 || !whole_number<uint8_t>(name.substr(at + 1, 2), 16)) {
            return bad_name(name, "two hexadecimal digits follow '%'");
        }
    }
    return {};
}

// A path that lacks its first slash, such as "user/a", must stay an error.
Status check_entities_name(std::string_view name) {
    if (name == "user" || name == "system") {
        return bad_name(name, "entities cannot have the name of a guardian; use a plural, such as \"users\"");
    }
    return check_actor_name(name);
}

bool is_lasting_path(std::string_view text) {
    const size_t slash = text.find('/');
    return slash != 0 && slash != std::string_view::npos && slash + 1 < text.size() && slash == text.rfind('/');
}

bool is_pattern(std::string_view element) {
    return std::any_of(element.begin(), element.end(), [](char c) { return c == '*' || c == '?'; });
}

bool matches(std::string_view pattern, std::string_view name) {
    size_t p = 0;
    size_t n = 0;
    size_t star = std::string_view::npos;
    size_t star_name = 0;
    while (n < name.size()) {
        if (p < pattern.size() && pattern[p] == '*') {
            star = p++;
            star_name = n;
        } else if (p < pattern.size() && (pattern[p] == '?' || pattern[p] == name[n])) {
            ++p;
            ++n;
        } else if (star != std::string_view::npos) {
            p = star + 1;
            n = ++star_name;
        } else {
            return false;
        }
    }
    return pattern.find_first_not_of('*', p) == std::string_view::npos;
}

bool ActorPath::exact() const {
    return std::none_of(elements.begin(), elements.end(),
                        [](const std::string &element) { return element == ".." || is_pattern(element); });
}

uint64_t ActorPath::ask() const { return elements.size() == 2 && elements[0] == "temp" && exact() ? incarnation : 0; }

std::string ask_path(uint64_t incarnation) {
    return std::string(kAskPrefix) + generated_name(sip_hash({}, incarnation) >> 16);
}

bool ActorPath::is_entity() const {
    return elements.size() == 3 && elements[0] == "entities" && incarnation == 0 && exact();
}

std::string ActorPath::local_text() const {
    std::string text(elements.empty() ? 1 : 0, '/');
    for (const std::string &element : elements) {
        text += '/';
        text += element;
    }
    return with_incarnation(std::move(text), incarnation);
}

static Status bad_path(std::string_view text, const std::string &problem) {
    return Status(Code::BAD_NAME, "path \"" + std::string(text.substr(0, 128)) + "\": " + problem);
}

Result<ActorPath> ActorPath::parse(std::string_view text) {
    ActorPath path;
    if (text.size() > kMaxPathSize) {
        return bad_path(text, "a path has at most 4096 bytes");
    }
    if (const std::string_view name = text.substr(0, text.find('/'));
        is_lasting_path(text) && check_entities_name(name).ok()) {
        const std::string_view key = text.substr(name.size() + 1);
        if (const std::string escaped = name_of_key(unescape_name(key)); escaped != key) {
            return bad_path(text, "the path of an entity has its key in this form: " + escaped.substr(0, 128));
        }
        path.elements = {"entities", std::string(name), std::string(key)};
        return path;
    }
    std::string_view rest = text;
    size_t scheme = text.find("://");
    if (scheme != std::string_view::npos) {
        size_t slash = text.find('/', scheme + 3);
        Result<Address> address = Address::parse(text.substr(0, slash));
        if (!address.ok()) {
            return std::move(address.status());
        }
        path.address = std::move(address.value());
        rest = slash == std::string_view::npos ? std::string_view("/") : text.substr(slash);
    }
    if (rest.empty() || rest[0] != '/') {
        return bad_path(
            text,
            "a path is \"/user/name\" or \"motet.tcp://System@host:port/user/name\", or \"name/key\" for an entity");
    }
    size_t hash = rest.rfind('#');
    if (hash != std::string_view::npos) {
        const std::optional<uint64_t> incarnation = whole_number<uint64_t>(rest.substr(hash + 1));
        if (!incarnation) {
            return bad_path(text, "what follows '#' is the incarnation, a number");
        }
        path.incarnation = *incarnation;
        rest = rest.substr(0, hash);
    }
    path.elements.reserve(4);
    while (!rest.empty()) {
        rest.remove_prefix(1);  // the slash
        std::string_view element = rest.substr(0, rest.find('/'));
        rest.remove_prefix(element.size());
        if (element.empty()) {
            continue;
        }
        if (!std::all_of(element.begin(), element.end(), [](char c) { return name_character(c) || c == '?'; })) {
            return bad_path(text, "\"" + std::string(element.substr(0, 64)) +
                                      "\" is not a name: letters, digits and -_.*$+:@&=,!~';% (and ? in a pattern)");
        }
        path.elements.emplace_back(element);
    }
    if (std::count_if(path.elements.begin(), path.elements.end(), is_pattern) > static_cast<ptrdiff_t>(kMaxPatterns)) {
        return bad_path(text, "a path has at most " + std::to_string(kMaxPatterns) + " elements with * or ?");
    }
    return path;
}

std::optional<Address> node_in(std::string_view path) {
    const Result<ActorPath> parsed = ActorPath::parse(path);
    return parsed.ok() ? parsed.value().address : std::nullopt;
}

std::string name_of_key(std::string_view key) { return percent_encoded_key(key); }

std::string unescape_name(std::string_view name) { return percent_decoded(name); }

std::string readable_name(std::string_view path) {
    path.remove_prefix(path.rfind('/') + 1);
    const std::string_view name = path.substr(0, path.find('#'));
    const std::string readable = unescape_name(name);
    const bool is_text = is_utf8(readable) && readable.find('\0') == std::string::npos;
    return is_text ? readable : std::string(name);
}

}  // namespace motet
