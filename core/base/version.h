// The version of the engine. A check in capi/src/version.cpp keeps it equal to that of the public header.
#pragma once

namespace motet {

constexpr const char *kEngineVersion = "0.2.0";

}  // namespace motet
