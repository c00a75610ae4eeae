// A motet_value_t is a Value.
#pragma once

#include <motet/value.h>

#include "core/classes/value.h"

namespace motet::capi {

// A value is taken apart when it is read, so even reading needs one that is not const.
inline classes::Value *to_value(const motet_value_t *value) {
    return reinterpret_cast<classes::Value *>(const_cast<motet_value_t *>(value));
}
inline motet_value_t *to_handle(classes::Value *value) { return reinterpret_cast<motet_value_t *>(value); }

}  // namespace motet::capi
