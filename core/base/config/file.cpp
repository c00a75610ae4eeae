// Config::load_file and Config::load: convert TOML to keys and values.
#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <fstream>
#include <map>
#include <stdexcept>

// toml++ assumes in some places that a file is well formed, for example that a key follows "[". It only asserts this,
// so NDEBUG would remove the check. Here the check always remains.
[[noreturn]] static void refuse_toml() {
    throw std::logic_error("not TOML: a key is missing, or begins with an invalid character");
}
#undef NDEBUG
#define TOML_ASSERT(expr) ((expr) ? void() : refuse_toml())
#define TOML_MAX_NESTED_VALUES 16
#include <toml++/toml.h>

#include "core/base/config/config.h"
#include "core/base/config/key.h"
#include "core/base/config/value.h"

namespace motet {
namespace {

constexpr size_t kMaxFileSize = 1 << 20;

Result<std::string> read_file(const std::string &path) {
    std::ifstream file(path, std::ios::binary);
    std::string text(kMaxFileSize + 1, '\0');
    file.read(text.data(), static_cast<std::streamsize>(text.size()));
    if (!file.is_open() || file.bad()) {
        return Status(Code::IO, "cannot read \"" + path + "\": " + std::strerror(errno));
    }
    text.resize(static_cast<size_t>(file.gcount()));
    if (text.size() > kMaxFileSize) {
        return Status(Code::TOO_LARGE, "\"" + path + "\" has more than the " + std::to_string(kMaxFileSize) +
                                           " bytes a configuration may have");
    }
    return text;
}

// Returns the place after the string or comment that begins at this one.
size_t end_of_quoted(std::string_view toml, size_t at) {
    const char mark = toml[at];
    if (mark == '#') {
        return std::min(toml.find('\n', at), toml.size());
    }
    const std::string three(3, mark);
    const std::string closer = toml.substr(at).starts_with(three) ? three : std::string(1, mark);
    for (at += closer.size(); at < toml.size() && !toml.substr(at).starts_with(closer);) {
        at += mark == '"' && toml[at] == '\\' ? 2 : 1;
    }
    // A string of several lines can end with quotes of its own.
    return std::min(closer == three ? toml.find_first_not_of(mark, at) : at + 1, toml.size());
}

// toml++ limits only the depth of values. It makes a table for each part of a key, walks them by recursion, and takes a
// time that grows with the square of their number.
Status check_keys(std::string_view toml, const std::string &where) {
    constexpr size_t kMaxParts = 16;
    constexpr size_t kMaxPartsOfFile = 50'000;
    size_t parts = 1;
    size_t parts_of_file = 0;
    for (size_t at = 0; at < toml.size();) {
        const char c = toml[at];
        parts = c == '\n' || c == '=' || c == ',' ? 1 : parts + (c == '.' ? 1 : 0);
        if (parts > kMaxParts) {
            return {Code::MALFORMED, where + ":" + std::to_string(std::ranges::count(toml.substr(0, at), '\n') + 1) +
                                         ": a key has more than " + std::to_string(kMaxParts) +
                                         " parts, which is deeper than any setting"};
        }
        if ((c == '.' || c == '=' || c == ']') && ++parts_of_file > kMaxPartsOfFile) {
            return {Code::TOO_LARGE, where + ": its keys together have more than the " +
                                         std::to_string(kMaxPartsOfFile) + " parts that a configuration may have"};
        }
        at = c == '#' || c == '"' || c == '\'' ? end_of_quoted(toml, at) : at + 1;
    }
    return {};
}

// Returns advice if TOML refuses a line with a bare value, such as INFO, True or 30s.
std::string_view advice_for_line(std::string_view toml, size_t number) {
    for (; number > 1 && toml.contains('\n'); --number) {
        toml.remove_prefix(toml.find('\n') + 1);
    }
    const std::string_view line = toml.substr(0, toml.find_first_of("#\n"));
    const std::string_view value = line.contains('=') ? trim(line.substr(line.find('=') + 1)) : "";
    const bool is_bare = !value.empty() && value.find_first_of("\"'{") == value.npos && value != "true" &&
                         value != "false" && !parse_real(value);
    return is_bare ? "; in TOML, each value except a number, true and false needs quotes, as in \"30s\"" : "";
}

// Sets all values of a parsed file. Keeps the first error, with its line.
class Reader {
  public:
    Reader(Config &config, const std::string &path) : config_(config), path_(path) {}

    Status table(const toml::table &table) {
        for (auto &&[key, node] : table) {
            parts_.emplace_back(key.str());
            Status status = node.is_table() ? this->table(*node.as_table()) : setting(node);
            if (!status.ok()) {
                return status;
            }
            parts_.pop_back();
        }
        return {};
    }

  private:
    Status setting(const toml::node &node) {
        std::string value;
        if (const toml::array *array = node.as_array()) {
            for (auto &&item : *array) {
                auto text = scalar(item);
                if (!text || trim(*text).empty() || text->find(',') != std::string::npos) {
                    return refuse(item, "an item of a list is a text without commas, a number or a boolean");
                }
                value += (value.empty() ? "" : ",") + *text;
            }
        } else if (auto text = scalar(node)) {
            value = *text;
        } else {
            return refuse(node, "a value is a text, a number, a boolean or a list of these");
        }
        if (const std::optional<KnownKey> known = find_key(join_key(parts_))) {
            if (const auto [first, is_new] = lines_.emplace(known->key, node.source().begin.line); !is_new) {
                return refuse(node, "line " + std::to_string(first->second) + " sets it too, in another spelling");
            }
        }
        Status status = config_.set_from_file(join_key(parts_), value);
        return status.ok() ? Status() : Status(status.code(), place(node) + status.message());
    }

    static std::optional<std::string> scalar(const toml::node &node) {
        if (auto text = node.as_string()) {
            return text->get();
        }
        if (auto number = node.as_integer()) {
            return std::to_string(number->get());
        }
        if (auto flag = node.as_boolean()) {
            return flag->get() ? "on" : "off";
        }
        if (auto number = node.as_floating_point()) {
            char digits[32];
            auto end = std::to_chars(digits, digits + sizeof digits, number->get()).ptr;
            return std::string(digits, end);
        }
        return std::nullopt;
    }

    Status refuse(const toml::node &node, const std::string &why) const {
        return {Code::BAD_VALUE, place(node) + join_key(parts_) + ": " + why};
    }

    std::string place(const toml::node &node) const {
        return path_ + ":" + std::to_string(node.source().begin.line) + ": ";
    }

    Config &config_;
    const std::string &path_;
    std::vector<std::string> parts_;
    std::map<std::string, size_t> lines_;  // by key
};

}  // namespace

Status Config::load_file(const std::string &path) {
    auto text = read_file(path);
    if (!text.ok()) {
        return std::move(text.status());
    }
    return load(text.value(), path);
}

Status Config::load(std::string_view toml, const std::string &where) {
    if (Status checked = check_keys(toml, where); !checked.ok()) {
        return checked;
    }
    toml::parse_result parsed;
    try {
        parsed = toml::parse(toml, where);
        if (!parsed) {
            const size_t line = parsed.error().source().begin.line;
            return {Code::MALFORMED, where + ":" + std::to_string(line) + ": " +
                                         std::string(parsed.error().description()) +
                                         std::string(advice_for_line(toml, line))};
        }
    } catch (const std::logic_error &error) {
        return {Code::MALFORMED, where + ": " + error.what()};
    }
    Config changed = *this;
    Status status = Reader(changed, where).table(parsed.table());
    if (status.ok()) {
        *this = std::move(changed);
    }
    return status;
}

}  // namespace motet
