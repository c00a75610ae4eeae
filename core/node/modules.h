// The modules that provide kinds of actors and their properties.
#pragma once

#include <string>

#include "core/local/actor/spawn/modules.h"

namespace motet {

Modules all_modules();

// Sets a property of any module.
inline Status set_property(Props &props, const std::string &key, const std::string &value) {
    return set_property(all_modules(), props, key, value);
}

}  // namespace motet
