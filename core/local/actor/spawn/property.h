// A Property is a row of a properties.def. It reads its values by the rules of settings, and words their errors.
// Knows: the columns of these tables. Must never know: the keys.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "core/base/config/settings.h"
#include "core/base/status.h"

namespace motet {

class PropertyValue;
struct Props;

using PropertySetter = Status (*)(Props &props, const PropertyValue &value);

// core/local/actor/spawn/properties.def describes the fields.
struct Property {
    Setting setting;
    std::string_view needs;
    PropertySetter set;
    bool has_own_parser = false;  // then setting.accepts is a description

    // Returns whether a key is that of this property. An open key, such as "a.<NAME>", stands for all names.
    bool has_key(std::string_view key) const;

    // Returns whether it has an effect together with this other property.
    bool is_enabled_by(const Property &other) const;

    // Returns the error for props that have none of the properties that this one needs.
    Status without_effect() const;
};

// A text that is given for a property.
class PropertyValue {
  public:
    PropertyValue(const Property &property, std::string_view key, std::string_view given);

    std::string_view key() const { return key_; }
    std::string_view name() const;  // the end of an open key
    std::string_view given() const { return given_; }
    std::string_view text() const { return text_; }  // without the spaces around it

    bool is_accepted() const;

    // Returns BAD_VALUE, with the values that the table accepts.
    Status refusal() const;

    // The other methods require is_accepted().
    bool is_default() const;

    // Returns an integer, a duration in nanoseconds, 1 for on, or the position of a choice in the table.
    int64_t number() const;

    // Stores the value in a variable of its kind, or passes it to a setter.
    template <typename Place> Status store(Props &props, Place &place) const {
        if constexpr (std::is_function_v<Place>) {
            return place(props, *this);
        } else {
            read(place);
            return {};
        }
    }

  private:
    template <typename Whole> void read(Whole &place) const { place = static_cast<Whole>(number()); }
    void read(double &place) const;
    void read(std::string &place) const;
    void read(std::vector<std::string> &place) const;

    const Property &property_;
    const std::string_view key_;
    const std::string_view given_;
    const std::string_view text_;
};

// A property whose value in some props is not its default.
struct ChangedProperty {
    const Property *property;
    bool must_have_effect = true;

    bool operator==(const ChangedProperty &) const = default;
};

}  // namespace motet

// These turn the rows of a properties.def into the elements of an array of Property.
#define MOTET_PROPERTY(key, kind, standard, accepts, needs, place, meaning)                                            \
    {{key, Kind::kind, standard, accepts, meaning}, needs, [](Props &props, const PropertyValue &value) {              \
         return value.store(props, place);                                                                             \
     }},
#define MOTET_PROPERTY_TEXT(key, standard, expected, needs, setter, meaning)                                           \
    {{key, Kind::text, standard, expected, meaning}, needs, setter, true},
