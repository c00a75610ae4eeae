// The frames of an operator, which a member reads before it knows the sender.
#include <algorithm>

#include "core/remote/peer/operator_sink.h"
#include "tests/fuzz/fuzz.h"

MOTET_FUZZER(operator_frame, data, size) {
    using namespace motet;
    if (const std::optional<OperatorFrame> frame = OperatorFrame::read({data, size})) {
        fuzz::require(std::ranges::equal(frame->write().view(), Bytes(data, size)), "a frame comes back as it was");
        fuzz::require(frame->kind == OperatorFrame::Kind::greeting ? frame->body.size() == sizeof(CurveKey)
                                                                   : frame->body.size() <= OperatorFrame::kMaxBody,
                      "a frame has a body that fits its kind");
    }
}
