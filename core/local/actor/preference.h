// Preference is what a routee asks of its router while it is suspected of being sick.
#pragma once

#include <cstdint>

namespace motet {

enum class Preference : uint8_t {
    normal,
    avoided,  // other routees should get the next messages, which shows whether they fail there too
    next,     // it should get the very next message, as a sample
};

}  // namespace motet
