#include "core/base/repeated_lines.h"

#include <algorithm>

namespace motet {

static constexpr size_t kMaxSubjectSize = 300;

// Replaces each word that has a digit, such as a number, an id or a part of an address, by "#".
static std::string without_numbers(std::string_view text) {
    std::string result;
    size_t word = 0;  // where the present one begins in the result
    bool has_digit = false;
    for (const char letter : text) {
        if (letter >= '0' && letter <= '9') {
            result.resize(word);
            result += '#';
            has_digit = true;
        } else if ((letter < 'a' || letter > 'z') && (letter < 'A' || letter > 'Z') && letter != '-') {
            result += letter;
            word = result.size();
            has_digit = false;
        } else if (!has_digit) {
            result += letter;
        }
    }
    return result;
}

std::optional<std::string> RepeatedLines::admit(LogLevel level, const LogTopic &topic, Nanos now, const char *file,
                                                std::vector<Summary> &due) {
    if (topic.count == 0) {
        return std::nullopt;
    }
    expire(now, due);
    auto found = groups_.find(topic.group);
    if (found == groups_.end()) {
        found = groups_.emplace(topic.group, Group()).first;
    }
    Group &group = found->second;
    next_expiry_ = std::min(next_expiry_, now + topic.pause);
    const std::string_view text = topic.subject.substr(0, kMaxSubjectSize);
    std::string key = without_numbers(text);
    if (group.size() >= kMaxSubjects && !group.contains(key)) {
        key.clear();
    }
    Subject &subject = group.try_emplace(std::move(key), Subject{{topic.count, topic.pause}, {}}).first->second;
    if (subject.restraint.left_out() == 0) {
        subject.example = {level, file, std::string(text)};
    }
    return subject.restraint.admit(now);
}

void RepeatedLines::expire(Nanos now, std::vector<Summary> &due) {
    if (now < next_expiry_) {
        return;
    }
    Nanos next = INT64_MAX;
    for (auto &[name, group] : groups_) {
        for (auto each = group.begin(); each != group.end();) {
            const auto &[restraint, example] = each->second;
            if (now < restraint.quiet_until()) {
                next = std::min(next, restraint.quiet_until());
                ++each;
                continue;
            }
            if (restraint.left_out() > 0) {
                due.push_back({example.level, example.file,
                               std::to_string(restraint.left_out()) + " more " + name +
                                   " were not logged, such as: " + example.text});
            }
            each = group.erase(each);
        }
    }
    next_expiry_ = next;
}

}  // namespace motet
