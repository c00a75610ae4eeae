// The notices and the stream of a Unix socket. The frames of a stream must not depend on the pieces in which it
// arrives.
#include <algorithm>
#include <string>
#include <vector>

#include "core/remote/transport/unix_wire.h"
#include "tests/fuzz/fuzz.h"

namespace motet {
namespace {

// Returns the frames, and then whether the stream may continue.
std::vector<std::string> split(Bytes stream, size_t piece) {
    constexpr size_t kMaxFrame = 300;
    FrameSplitter splitter(kMaxFrame);
    std::vector<std::string> frames;
    bool continues = true;
    for (size_t at = 0; continues && at < stream.size(); at += piece) {
        continues = splitter.feed(stream.subspan(at, std::min(piece, stream.size() - at)), [&](Bytes frame) {
            fuzz::require(frame.size() <= kMaxFrame, "a frame is within its limit");
            frames.emplace_back(frame.begin(), frame.end());
        });
        fuzz::require(splitter.buffered() < sizeof(FrameSplitter::Size) + kMaxFrame, "less than one frame is kept");
    }
    frames.emplace_back(continues ? "open" : "ended");
    return frames;
}

}  // namespace
}  // namespace motet

MOTET_FUZZER(unix_stream, data, size) {
    using namespace motet;
    const Bytes bytes(data, size);
    if (const std::optional<UnixNotice> notice = UnixNotice::read(bytes)) {
        const ByteBuffer again = notice->write();
        fuzz::require(std::equal(data, data + size, again.data(), again.data() + again.size()),
                      "a notice comes back as it was");
    }
    for (const size_t piece : {size_t{1}, size_t{7}}) {
        fuzz::require(split(bytes, piece) == split(bytes, size), "the pieces do not change the frames");
    }
}
