// The payload of a SetPartitionShare, as a program writes it.
#pragma once

#include <msgpack.hpp>
#include <string>

#include "core/local/message/signals.h"

namespace motet {

inline ByteVector share_request(int64_t weight, const std::string &preferred) {
    msgpack::sbuffer buffer;
    msgpack::packer<msgpack::sbuffer>(buffer).pack_map(2).pack("weight").pack(weight).pack("preferred").pack(preferred);
    return {buffer.data(), buffer.data() + buffer.size()};
}

}  // namespace motet
