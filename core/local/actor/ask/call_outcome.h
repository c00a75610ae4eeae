// CallOutcome is what the end of an ask says about the health of its receiver.
#pragma once

#include <cstdint>

#include "core/base/status.h"

namespace motet {

enum class CallOutcome : uint8_t {
    neutral,  // the caller has left, or the error blames the request, as a status of 4xx does in HTTP
    success,
    failure,
};

constexpr CallOutcome outcome_of(Code code) {
    switch (code) {
    case Code::OK:
        return CallOutcome::success;
    case Code::CANCELED:
    case Code::INVALID:
    case Code::BAD_VALUE:
    case Code::NOT_FOUND:
    case Code::ALREADY_EXISTS:
    case Code::UNHANDLED:
    case Code::TOO_LARGE:
    case Code::MALFORMED:
    case Code::TYPE_MISMATCH:
    case Code::REFUSAL:
        return CallOutcome::neutral;
    default:
        return CallOutcome::failure;
    }
}

}  // namespace motet
