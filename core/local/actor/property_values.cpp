#include "core/local/actor/property_values.h"

#include <charconv>

#include "core/base/config/value.h"

namespace motet::property {

Status refuse(const std::string &key, const std::string &value, const std::string &accepted) {
    return {Code::BAD_VALUE, "props: " + key + " = \"" + value + "\": accepted is " + accepted};
}

Status set_number(int &target, int least, int most, const std::string &key, const std::string &value) {
    int number = 0;
    auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), number);
    if (error != std::errc() || end != value.data() + value.size() || number < least || number > most) {
        return refuse(key, value, "a number from " + std::to_string(least) + " to " + std::to_string(most));
    }
    target = number;
    return {};
}

Status set_switch(bool &target, const std::string &key, const std::string &value) {
    const std::optional<bool> on = parse_boolean(value);
    if (!on) {
        return refuse(key, value, "on or off");
    }
    target = *on;
    return {};
}

Status set_duration(Nanos &target, const char *zero, const std::string &key, const std::string &value) {
    std::optional<Nanos> duration = parse_duration(value);
    if (!duration || *duration < 0) {
        return refuse(key, value, std::string("a duration such as 10s; 0s means ") + zero);
    }
    target = *duration;
    return {};
}

}  // namespace motet::property
