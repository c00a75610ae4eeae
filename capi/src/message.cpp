#include <motet/message.h>
#include <motet/trace.h>

#include "capi/src/objects.h"
#include "core/local/message/scanner.h"
#include "core/local/message/type_table.h"

using namespace motet::capi;

static_assert(MOTET_EXTENSION_REF == motet::kRefExtension);
static_assert(MOTET_TYPE_FIRST_USER == motet::types::first_user);

motet_type_t motet_message_type(const motet_message_t *message) {
    return message == nullptr ? 0 : message->envelope->type();
}

const uint8_t *motet_message_data(const motet_message_t *message) {
    return motet_message_size(message) == 0 ? nullptr : message->envelope->payload().data();
}

size_t motet_message_size(const motet_message_t *message) {
    return message == nullptr ? 0 : message->envelope->payload().size();
}

const motet_ref_t *motet_message_sender(const motet_message_t *message) {
    return message == nullptr ? nullptr : to_handle(message->envelope->sender());
}

const uint8_t *motet_message_trace(const motet_message_t *message) {
    static constexpr uint8_t kNone[MOTET_TRACE_SIZE] = {};
    return message == nullptr ? kNone : message->trace.bytes();
}
