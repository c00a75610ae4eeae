// An offer of shared memory, and the segment that it names. The input has the size of the offer (1 byte), the offer,
// and the payload. So that inputs stay small, the byte 0xc1, which MessagePack never uses, stands for 64 KiB of
// elements.
#include "core/remote/lane/shared_payload.h"

#include <unistd.h>

#include <algorithm>

#include "core/local/message/large_arrays.h"
#include "core/local/message/message.h"
#include "tests/fuzz/fuzz.h"

namespace motet {
namespace {

std::string expand_elements(std::string_view input) {
    std::string payload;
    for (const char byte : input) {
        payload.append(byte == '\xc1' && payload.size() < 2 * kLargePayload ? kLargeArray : 1, byte);
    }
    return payload;
}

// Returns whether this process takes its own offer.
bool takes_offer(const wire::Offer &offer, Bytes payload) {
    Message *taken = take_payload(getpid(), offer, types::first_user, payload.size());
    if (taken == nullptr) {
        return false;
    }
    fuzz::require(std::ranges::equal(taken->payload(), payload), "a payload arrives as it was");
    taken->release();
    return true;
}

}  // namespace
}  // namespace motet

MOTET_FUZZER(shared_payload, data, size) {
    using namespace motet;
    using fuzz::require;
    if (size == 0 || data[0] >= size) {
        return;
    }
    const Bytes record(data + 1, data[0]);
    wire::OfferReply reply;
    (void)wire::read_offer_reply(record, reply);
    wire::Offer offer;
    if (wire::read_offer(record, offer) != nullptr) {
        return;
    }
    const std::string payload = expand_elements(fuzz::as_text(data, size).substr(1 + record.size()));
    Message *sent =
        Message::make(types::first_user, {reinterpret_cast<const uint8_t *>(payload.data()), payload.size()});
    if (payload.size() >= kLargePayload) {
        offer.segment = name_segment(sent->payload().data()).value();  // a peer knows the name of its own segment
    }
    const std::optional<wire::Offer> honest = offer_payload(*sent);
    require(takes_offer(offer, sent->payload()) == (honest && honest->arrays == offer.arrays),
            "an offer is taken exactly if it names the arrays of its payload");
    sent->release();
}
