#include <motet/binding/support.h>
#include <motet/payload.h>

#include <cstdint>

#include "capi/src/objects.h"
#include "core/local/message/large_arrays.h"
#include "core/local/message/message.h"

using namespace motet::capi;

static_assert(MOTET_LARGE_PAYLOAD == motet::kLargePayload && MOTET_LARGE_ARRAY == motet::kLargeArray);

static motet::Message *message_of(motet_payload_t *payload) { return reinterpret_cast<motet::Message *>(payload); }

motet_payload_t *motet_payload_new(size_t size) {
    const motet::Bytes unfilled(static_cast<const uint8_t *>(nullptr), size);
    return size > motet::kMaxPayloadSize ? nullptr
                                         : reinterpret_cast<motet_payload_t *>(motet::Message::make(0, unfilled));
}

uint8_t *motet_payload_data(motet_payload_t *payload) {
    return payload == nullptr ? nullptr : const_cast<uint8_t *>(message_of(payload)->payload().data());
}

motet_payload_t *motet_payload_retain(const uint8_t *data, size_t size) {
    motet::Message *message = size > motet::kMaxPayloadSize ? nullptr : motet::Message::containing({data, size});
    if (message != nullptr) {
        message->retain();
    }
    return reinterpret_cast<motet_payload_t *>(message);
}

void motet_payload_free(motet_payload_t *payload) {
    if (payload != nullptr) {
        message_of(payload)->release();
    }
}

int64_t motet_payload_arrays(const uint8_t *data, size_t size, uint64_t *extents, size_t capacity) {
    return guard_number([&]() -> int64_t {
        if ((data == nullptr && size > 0) || size > motet::kMaxPayloadSize || (extents == nullptr && capacity > 0)) {
            return MOTET_E_INVALID;
        }
        size_t count = 0;
        for (const motet::Extent &array : motet::find_large_arrays(to_bytes(data, size), SIZE_MAX)) {
            for (const uint32_t number : {array.offset, array.size}) {
                if (count < capacity) {
                    extents[count] = number;
                }
                ++count;
            }
        }
        return static_cast<int64_t>(count);
    });
}
