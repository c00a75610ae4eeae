// Messages in parts: the records of a large lane, as one instance of a peer sends them. Any other record stands for
// lost frames.
#include "core/remote/lane/large_receiver.h"
#include "tests/fuzz/fuzz.h"

MOTET_FUZZER(large_message, data, size) {
    using namespace motet;
    using fuzz::require;
    constexpr size_t kMax = 10'000;
    constexpr size_t kBuffered = 25'000;
    constexpr Now kNow{1, 1};
    LargeReceiver receiver({kMax, kBuffered});
    const auto end = [](const LargeReceiver::Arrived &message) { message.envelope->destroy(); };
    wire::RecordReader reader({data, size});
    for (wire::Record record; reader.next(record);) {
        wire::Large large;
        wire::Piece piece;
        if (record.kind == static_cast<uint8_t>(wire::RecordKind::piece)) {
            if (wire::read_piece(record.body, piece) == nullptr) {
                (void)receiver.add(kNow, piece);
            }
        } else if (record.kind != static_cast<uint8_t>(wire::RecordKind::large)) {
            for (const LargeReceiver::Arrived &message : receiver.incomplete()) {
                end(message);
            }
        } else if (wire::read_large(record.body, large) == nullptr && receiver.admits(large.size) == Code::OK) {
            (void)receiver.begin(kNow, large, {Envelope::make(64, {}, nullptr, {}), "/user/a"});
        }
        require(receiver.buffered() <= kBuffered, "what is not whole, or waits, is bounded");
        while (const std::optional<LargeReceiver::Arrived> message = receiver.next(kNow, 50)) {
            require(message->envelope->payload().size() <= kMax, "a message is bounded");
            end(*message);
        }
    }
}
