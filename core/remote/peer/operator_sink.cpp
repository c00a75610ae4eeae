#include "core/remote/peer/operator_sink.h"

#include <algorithm>

namespace motet {

static constexpr uint8_t kOperatorMagic[] = {'M', 'O', 'T', 'O'};

std::optional<OperatorFrame> OperatorFrame::read(Bytes bytes) {
    constexpr size_t kHead = sizeof kOperatorMagic + 1;
    if (bytes.size() < kHead || !std::ranges::equal(bytes.first(sizeof kOperatorMagic), kOperatorMagic)) {
        return std::nullopt;
    }
    const OperatorFrame frame{static_cast<Kind>(bytes[kHead - 1]), bytes.subspan(kHead)};
    const bool is_piece = frame.kind == Kind::piece || frame.kind == Kind::last_piece;
    const bool is_valid = is_piece ? frame.body.size() <= kMaxBody
                                   : frame.kind == Kind::greeting && frame.body.size() == sizeof(CurveKey);
    return is_valid ? std::optional(frame) : std::nullopt;
}

ByteBuffer OperatorFrame::write() const {
    ByteBuffer bytes;
    bytes.append(kOperatorMagic);
    *bytes.extend(1) = static_cast<uint8_t>(kind);
    bytes.append(body);
    return bytes;
}

}  // namespace motet
