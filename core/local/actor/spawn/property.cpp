#include "core/local/actor/spawn/property.h"

#include "core/base/config/config.h"
#include "core/base/config/key.h"
#include "core/base/config/value.h"

namespace motet {

static std::string_view fixed_part_of_key(const Setting &setting) {
    return setting.key.substr(0, setting.key.find('<'));
}

bool Property::has_key(std::string_view key) const {
    const std::string_view fixed = fixed_part_of_key(setting);
    return is_open(setting) ? key.size() > fixed.size() && key.starts_with(fixed) : key == fixed;
}

bool Property::is_enabled_by(const Property &other) const { return find_choice(needs, other.setting.key).has_value(); }

Status Property::without_effect() const {
    const std::string key(setting.key);
    const std::string needed = describe_choices(needs);
    return {Code::BAD_VALUE, key + " has no effect without " + needed + "; set " + needed + ", or remove " + key};
}

PropertyValue::PropertyValue(const Property &property, std::string_view key, std::string_view given)
    : property_(property), key_(key), given_(given), text_(trim(given)) {}

std::string_view PropertyValue::name() const { return key_.substr(fixed_part_of_key(property_.setting).size()); }

bool PropertyValue::is_accepted() const { return property_.has_own_parser || accepted(property_.setting, text_); }

Status PropertyValue::refusal() const {
    const Setting &setting = property_.setting;
    return refuse_value(key_, given_,
                        property_.has_own_parser ? std::string(setting.accepts) : describe_expected(setting, text_));
}

bool PropertyValue::is_default() const {
    const Setting &setting = property_.setting;
    if (is_open(setting)) {
        return false;
    }
    if (setting.standard.empty() || setting.kind == Kind::text || setting.kind == Kind::list) {
        return text_ == setting.standard;
    }
    return setting.kind == Kind::real ? parse_real(text_) == parse_real(setting.standard)
                                      : number() == PropertyValue(property_, key_, setting.standard).number();
}

int64_t PropertyValue::number() const {
    switch (property_.setting.kind) {
    case Kind::boolean:
        return parse_boolean(text_).value() ? 1 : 0;
    case Kind::duration:
        return parse_duration(text_).value();
    case Kind::size:
        return parse_size(text_).value();
    case Kind::choice:
        return find_choice(property_.setting.accepts, usual_spelling(property_.setting, text_)).value();
    default:
        return parse_integer(text_).value();
    }
}

void PropertyValue::read(double &place) const { place = parse_real(text_).value(); }
void PropertyValue::read(std::string &place) const { place = usual_spelling(property_.setting, text_); }
void PropertyValue::read(std::vector<std::string> &place) const { place = parse_list(text_); }

}  // namespace motet
