#include "core/remote/transport/unix_wire.h"

#include <algorithm>
#include <cstring>
#include <string_view>
#include <utility>

#include "core/local/message/wire_bytes.h"

namespace motet {

namespace {

constexpr std::string_view kUnixNoticeMagic = "MOTU";
constexpr size_t kUnixNoticeSize = 21;

// Returns how many bytes the first frame takes with its size, as far as these bytes show.
size_t streamed_size(Bytes bytes) {
    return sizeof(FrameSplitter::Size) + size_t{wire::ByteReader(bytes).number<FrameSplitter::Size>()};
}

}  // namespace

std::optional<UnixNotice> UnixNotice::read(Bytes bytes) {
    wire::ByteReader reader(bytes);
    if (bytes.size() != kUnixNoticeSize ||
        wire::ByteReader::as_text(reader.take(kUnixNoticeMagic.size())) != kUnixNoticeMagic) {
        return std::nullopt;
    }
    UnixNotice notice;
    notice.kind = static_cast<Kind>(reader.number<uint8_t>());
    notice.uid = reader.number<uint64_t>();
    notice.ticket = reader.number<uint64_t>();
    return notice.kind >= Kind::request && notice.kind <= Kind::moved ? std::optional(notice) : std::nullopt;
}

ByteBuffer UnixNotice::write() const {
    ByteBuffer bytes;
    uint8_t *at = bytes.extend(kUnixNoticeSize);
    wire::put_bytes(at, kUnixNoticeMagic.data(), kUnixNoticeMagic.size());
    wire::put(at, static_cast<uint8_t>(kind));
    wire::put(at, uid);
    wire::put(at, ticket);
    return bytes;
}

bool FrameSplitter::feed(Bytes bytes, const std::function<void(Bytes frame)> &each) {
    for (;;) {
        const Bytes first = rest_.empty() ? bytes : rest_.view();
        const size_t size = streamed_size(first);
        if (size - sizeof(Size) > max_frame_) {
            return false;
        }
        if (first.size() >= size) {
            each(first.subspan(sizeof(Size), size - sizeof(Size)));
            if (rest_.empty()) {
                bytes = bytes.subspan(size);
            } else {
                ByteBuffer::recycle(std::exchange(rest_, {}));
            }
        } else if (bytes.empty()) {
            return true;
        } else {
            if (rest_.empty()) {
                rest_ = ByteBuffer::recycled();
            }
            const size_t taken = std::min(bytes.size(), size - rest_.size());
            rest_.append(bytes.first(taken));
            bytes = bytes.subspan(taken);
        }
    }
}

}  // namespace motet
