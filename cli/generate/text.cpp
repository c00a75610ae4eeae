#include "text.h"

#include <algorithm>

namespace motet::cli::generate {
namespace {

bool is_upper(char letter) { return letter >= 'A' && letter <= 'Z'; }
bool is_lower(char letter) { return letter >= 'a' && letter <= 'z'; }
bool is_digit(char letter) { return letter >= '0' && letter <= '9'; }
char to_lower(char letter) { return is_upper(letter) ? static_cast<char>(letter - 'A' + 'a') : letter; }
char to_upper(char letter) { return is_lower(letter) ? static_cast<char>(letter - 'a' + 'A') : letter; }

// Splits a name of any style into words in lower case: "HTTPServer_id" has three.
Texts words_of(std::string_view name) {
    Texts words;
    char before = '_';
    for (size_t at = 0; at < name.size(); before = name[at++]) {
        const char letter = name[at];
        if (!is_letter_or_digit(letter)) {
            continue;
        }
        const bool ends_acronym = is_upper(letter) && at + 1 < name.size() && is_lower(name[at + 1]);
        if (is_upper(before) || is_digit(before) ? ends_acronym : !is_lower(before) || is_upper(letter)) {
            words.emplace_back();
        }
        words.back() += to_lower(letter);
    }
    return words.empty() ? Texts{"x"} : words;
}

Texts claim_all(const Texts &names, Style style, std::string_view reserved) {
    std::set<std::string> used;
    Texts claimed;
    for (const std::string &name : names) {
        claimed.push_back(claim(styled(name, style), used, reserved));
    }
    return claimed;
}

}  // namespace

std::string styled(std::string_view name, Style style) {
    const bool is_snake = style == Style::snake || style == Style::upper_snake;
    Texts words = words_of(name);
    for (std::string &word : words) {
        if (style == Style::upper_snake || (style == Style::go && has_word("api http id ip json uri url uuid", word))) {
            std::transform(word.begin(), word.end(), word.begin(), to_upper);
        } else if (!is_snake && (style != Style::camel || &word != &words[0])) {
            word[0] = to_upper(word[0]);
        }
    }
    const char *prefix = !is_digit(words[0][0]) ? "" : is_snake || style == Style::camel ? "_" : "X";
    return prefix + joined(words, is_snake ? "_" : "");
}

std::string claim(std::string name, std::set<std::string> &used, std::string_view reserved) {
    while (has_word(reserved, name) || !used.insert(name).second) {
        name += '_';
    }
    return name;
}

Texts identifiers(const Record &record, Style style, std::string_view reserved) {
    Texts names;
    for (const Field &field : record.fields) {
        names.push_back(field.name);
    }
    return claim_all(names, style, reserved);
}

Texts identifiers(const Choice &choice, Style style, std::string_view reserved) {
    Texts names;
    for (const Json &member : choice.members) {
        const std::string digits = member.dump();
        names.push_back(member.is_string() ? member.get<std::string>()
                                           : (digits[0] == '-' ? "minus" : "value_") + digits);
    }
    return claim_all(names, style, reserved);
}

Texts identifiers(const Class &of, Style style, std::string_view reserved) {
    Texts names;
    for (const Method &method : of.methods) {
        names.push_back(method.name);
    }
    return claim_all(names, style, reserved);
}

bool has_word(std::string_view words, std::string_view word) {
    return (' ' + std::string(words) + ' ').find(' ' + std::string(word) + ' ') != std::string::npos;
}

std::string before_last_dot(const std::string &name) { return name.substr(0, name.rfind('.')); }

std::string after_last_dot(const std::string &name) { return name.substr(name.rfind('.') + 1); }

std::string literal(const std::string &text, bool is_ascii) { return Json(text).dump(-1, ' ', is_ascii); }

Texts literals(const Texts &texts, bool is_ascii) {
    Texts made;
    for (const std::string &text : texts) {
        made.push_back(literal(text, is_ascii));
    }
    return made;
}

// The sentences contain names from a file. With a backslash, one of them could end or continue the comment.
std::string comment(const Texts &sentences, const std::string &prefix) {
    std::string lines;
    for (std::string sentence : sentences) {
        std::replace_if(
            sentence.begin(), sentence.end(),
            [](char letter) { return letter < ' ' || letter > '~' || letter == '\\'; }, '?');
        lines += prefix + sentence + '\n';
    }
    return lines;
}

}  // namespace motet::cli::generate
