#include "core/remote/lane/shared_payload.h"

#include <algorithm>
#include <vector>

#include "core/base/segment.h"
#include "core/local/message/large_arrays.h"
#include "core/local/message/message.h"

namespace motet {

namespace {

constexpr size_t kMaxBesideArrays = size_t{1} << 20;  // bytes; the thread of the transport reads them at once

// Returns whether the arrays are large, in order, and nearly all of a payload of this size.
bool fill_payload(const std::vector<Extent> &arrays, size_t size) {
    size_t end = 0;
    size_t elements = 0;
    for (const Extent &array : arrays) {
        if (array.offset < end || array.size < kLargeArray || array.end() > size) {
            return false;
        }
        end = array.end();
        elements += array.size;
    }
    return size - elements <= kMaxBesideArrays;
}

bool copy_around(const ForeignSegment &from, const std::vector<Extent> &arrays, uint8_t *segment, size_t size) {
    uint32_t at = 0;
    for (const Extent &array : arrays) {
        const Extent pages = whole_pages(array);
        if (!from.copy({at, pages.offset - at}, segment)) {
            return false;
        }
        at = pages.offset + pages.size;
    }
    return from.copy({at, static_cast<uint32_t>(size - at)}, segment);
}

}  // namespace

bool can_share(TypeId type, std::string_view name) {
    return type >= types::first_user && name.find('+') == std::string_view::npos;
}

std::optional<wire::Offer> offer_payload(const Message &message) {
    wire::Offer offer;
    if (message.size() >= kLargePayload) {
        offer.arrays = find_large_arrays(message.payload(), kMaxBesideArrays);
    }
    if (offer.arrays.empty() || offer.arrays.size() > wire::Offer::kMaxArrays) {
        return std::nullopt;
    }
    const std::optional<SegmentName> name = name_segment(message.payload().data());
    offer.segment = name.value_or(SegmentName());
    return name ? std::optional(std::move(offer)) : std::nullopt;
}

Message *take_payload(int process, const wire::Offer &offer, TypeId type, size_t size) {
    const std::optional<ForeignSegment> from = size >= kLargePayload && fill_payload(offer.arrays, size)
                                                   ? ForeignSegment::open(process, offer.segment, size)
                                                   : std::nullopt;
    uint8_t *const segment = from ? from->make_empty() : nullptr;
    const bool taken = segment != nullptr && copy_around(*from, offer.arrays, segment, size) &&
                       find_large_arrays({segment, size}, kMaxBesideArrays) == offer.arrays &&
                       std::ranges::all_of(offer.arrays, [&](const Extent &array) {
                           const Extent pages = whole_pages(array);
                           return pages.size == 0 || from->map(pages, segment);
                       });
    if (!taken && segment != nullptr) {
        free_segment(segment);
    }
    return taken ? Message::adopt(type, segment, size) : nullptr;
}

}  // namespace motet
