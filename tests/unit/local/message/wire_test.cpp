#include "core/local/message/wire.h"

#include <fstream>
#include <gtest/gtest.h>

#include "core/base/random.h"
#include "tests/unit/local/message/wire_description.h"

namespace motet::wire {
namespace {

using testing::build;
using testing::describe_as_json;
using testing::from_hex;
using testing::Json;
using testing::to_hex;

Json vectors() {
    std::ifstream file("tests/vectors/wire.json");  // tests run in the root of the repository
    return Json::parse(file);
}

Json vector(const std::string &name) {
    for (const Json &candidate : vectors()) {
        if (candidate.at("name") == name) {
            return candidate;
        }
    }
    ADD_FAILURE() << "no vector " << name;
    return {};
}

TEST(WireVectors, AreReadAsDescribed) {
    const Json all = vectors();
    ASSERT_GE(all.size(), 20u);
    for (const Json &one : all) {
        const std::vector<uint8_t> frame = from_hex(one.at("hex"));
        EXPECT_EQ(describe_as_json({frame.data(), frame.size()}), one.at("means")) << one.at("name");
    }
}

TEST(WireVectors, AreWrittenByteForByte) {
    size_t written = 0;
    for (const Json &one : vectors()) {
        if (!one.at("means").contains("problem") && one.value("canonical", true)) {
            EXPECT_EQ(to_hex(build(one.at("means")).view()), one.at("hex").get<std::string>()) << one.at("name");
            ++written;
        }
    }
    EXPECT_GE(written, 12u);
}

TEST(Wire, EveryCutOfEveryFrameIsRefused) {
    for (const Json &one : vectors()) {
        if (one.at("means").contains("problem")) {
            continue;
        }
        const std::vector<uint8_t> frame = from_hex(one.at("hex"));
        for (size_t size = 0; size < frame.size(); ++size) {
            EXPECT_TRUE(describe_as_json({frame.data(), size}).contains("problem"))
                << one.at("name") << " cut to " << size;
        }
    }
}

TEST(Wire, EnvelopeSizeIsWhatIsWritten) {
    const std::vector<uint8_t> payload(100, 7);
    const std::vector<uint8_t> trace(kTraceSize, 1);
    Envelope envelope;
    envelope.target = Name::of("/user/a");
    envelope.type = Name::numbered(3);
    envelope.payload = {payload.data(), payload.size()};
    for (int variant = 0; variant < 4; ++variant) {
        envelope.has_sender = (variant & 1) != 0;
        envelope.trace = (variant & 2) != 0 ? Bytes(trace.data(), trace.size()) : Bytes();
        ByteBuffer out;
        write_envelope(out, envelope);
        EXPECT_EQ(out.size(), envelope_size(envelope));
    }
}

TEST(Wire, AnOrdinaryEnvelopeCostsLittle) {
    Envelope envelope;
    envelope.target = Name::numbered(1);
    envelope.has_sender = true;
    envelope.sender = Name::numbered(2);
    envelope.type = Name::numbered(3);
    EXPECT_EQ(envelope_size(envelope), 18u);
}

// Reads any bytes. This must end, and must not read outside of the bytes, which the address sanitizer checks. The
// result is a problem or a description that can be written again.
void read_anything(const std::vector<uint8_t> &frame) {
    // A buffer of exactly the frame's size, so that a read of one byte too many is found.
    const std::unique_ptr<uint8_t[]> exact(new uint8_t[frame.size()]);
    std::copy(frame.begin(), frame.end(), exact.get());
    const Json json = describe_as_json({exact.get(), frame.size()});
    EXPECT_TRUE(json.contains("problem") || json.contains("frame"));
}

TEST(WireFuzz, MutatedFramesNeverHarm) {
    Random random(20261121);
    std::vector<std::vector<uint8_t>> corpus;
    for (const Json &one : vectors()) {
        corpus.push_back(from_hex(one.at("hex")));
    }
    for (int round = 0; round < 40'000; ++round) {
        std::vector<uint8_t> frame = corpus[random.below(corpus.size())];
        for (uint64_t i = 0, changes = 1 + random.below(4); i < changes && !frame.empty(); ++i) {
            const size_t at = random.below(frame.size());
            switch (random.below(4)) {
            case 0:
                frame[at] = static_cast<uint8_t>(random.next());
                break;
            case 1:
                frame[at] ^= static_cast<uint8_t>(1 << random.below(8));
                break;
            case 2:
                frame.erase(frame.begin() + static_cast<ptrdiff_t>(at));
                break;
            default:
                frame.insert(frame.begin() + static_cast<ptrdiff_t>(at), static_cast<uint8_t>(random.next()));
            }
        }
        read_anything(frame);
        if (frame.size() >= kHeaderSize) {  // again with a matching size, so that the records are also read
            const uint64_t size = frame.size() - kHeaderSize;
            for (int i = 0; i < 4; ++i) {
                frame[36 + i] = static_cast<uint8_t>(size >> (8 * i));
            }
            read_anything(frame);
        }
    }
}

TEST(WireFuzz, RandomBytesNeverHarm) {
    Random random(7);
    const std::vector<uint8_t> header = from_hex(vector("frame without records").at("hex"));
    for (int round = 0; round < 40'000; ++round) {
        std::vector<uint8_t> frame;
        if (round % 2 == 0) {
            frame = header;
            frame[5] = static_cast<uint8_t>(1 + random.below(4));
        }
        const uint64_t size = random.below(200);
        for (uint64_t i = 0; i < size; ++i) {
            frame.push_back(static_cast<uint8_t>(random.next()));
        }
        if (round % 2 == 0) {
            frame[36] = static_cast<uint8_t>(size);
        }
        read_anything(frame);
    }
}

TEST(WireFuzz, EveryReaderTakesRandomBodies) {
    Random random(11);
    for (int round = 0; round < 40'000; ++round) {
        const size_t size = random.below(120);
        const std::unique_ptr<uint8_t[]> body(new uint8_t[size]);
        for (size_t i = 0; i < size; ++i) {
            body[i] = static_cast<uint8_t>(random.below(4) == 0 ? random.next() : random.below(40));
        }
        const Bytes bytes(body.get(), size);
        Define define;
        Envelope envelope;
        System system;
        ResetTables request;
        uint64_t number;
        ShutdownNotice notice;
        FrameHeader header;
        header.from = 1;
        if (read_define(bytes, kMaxPath, define) == nullptr) {
            EXPECT_LT(define.number, kMaxTableSize);
        }
        if (read_envelope(bytes, envelope) == nullptr) {
            EXPECT_LE(envelope.payload.size(), size);
        }
        if (read_system(bytes, system) == nullptr) {
            EXPECT_FALSE(system.watchee.empty());
        }
        EXPECT_EQ(read_number(bytes, number) == nullptr, size == 8);
        if (read_reset_tables(bytes, request) == nullptr) {
            EXPECT_LT(static_cast<size_t>(request.lane), kLanes);
        }
        if (read_shutdown_notice(bytes, notice) == nullptr) {
            EXPECT_EQ(notice.reason.size() + 2 * sizeof(uint64_t), size);
        }
        EXPECT_FALSE(read_hello(header, bytes).ok());
        EXPECT_FALSE(read_welcome(header, bytes).ok());
        EXPECT_FALSE(read_reject(header, bytes).ok());
    }
}

TEST(Wire, ResendNeedsAnEarlierEnvelope) {
    const std::vector<uint8_t> trace(kTraceSize, 1);
    Envelope first;
    first.trace = trace;
    ByteBuffer out;
    write_envelope(out, first);
    write_resend(out, trace);
    std::array<Record, 2> records;
    RecordReader reader(out.view());
    ASSERT_TRUE(reader.next(records[0]) && reader.next(records[1]));
    EnvelopeReader envelopes;
    EXPECT_NE(envelopes.read(records[1]), nullptr);
    EXPECT_EQ(envelopes.read(records[0]), nullptr);
    EXPECT_FALSE(envelopes.envelope().same_trace);
    EXPECT_EQ(envelopes.read(records[1]), nullptr);
    EXPECT_TRUE(envelopes.envelope().same_trace);
    EXPECT_EQ(envelopes.envelope().payload.size(), kTraceSize);
}

TEST(WireTest, EachByteOfATextMustBePrintable) {
    for (const char other : {' ', '~'}) {
        for (size_t at = 0; at < 19; ++at) {
            for (int byte = 0; byte < 256; ++byte) {
                std::string text(19, other);
                text[at] = static_cast<char>(byte);
                ASSERT_EQ(is_printable(text), byte >= ' ' && byte <= '~') << byte << " at " << at;
            }
        }
    }
}

}  // namespace
}  // namespace motet::wire
