#include "core/local/actor/name.h"

#include <functional>

#include "core/base/random.h"

namespace motet {

static constexpr std::string_view kDigits = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+~";
static constexpr size_t kMaxDigits = 10;  // of a number of 60 bits

std::string generated_name(uint64_t number) {
    std::string name = "$";
    do {
        name += kDigits[number % kDigits.size()];
        number /= kDigits.size();
    } while (number > 0);
    return name;
}

ActorName ActorName::of(std::string_view text) {
    if (text.starts_with('$') && text.size() <= 1 + kMaxDigits) {
        uint64_t number = 0;
        for (size_t i = text.size() - 1; i > 0; --i) {
            number = number * kDigits.size() + kDigits.find(text[i]);
        }
        if (generated_name(number) == text) {
            return generated(number);
        }
    }
    return ActorName(reinterpret_cast<uint64_t>(new std::string(text)));
}

size_t ActorName::size() const {
    if (!is_generated()) {
        return string()->size();
    }
    size_t size = 2;
    for (uint64_t number = bits_ >> 1; number >= kDigits.size(); number /= kDigits.size()) {
        ++size;
    }
    return size;
}

uint64_t ActorName::hash() const { return Random::mix(is_generated() ? bits_ : std::hash<std::string>()(*string())); }

bool ActorName::operator==(const ActorName &other) const {
    return bits_ == other.bits_ || (!is_generated() && !other.is_generated() && *string() == *other.string());
}

}  // namespace motet
