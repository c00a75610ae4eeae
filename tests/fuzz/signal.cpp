// Bodies of messages that the engine reads: failures, dead letters, requests to routers, and messages of a cluster and
// its clients.
#include "core/features/client/protocol.h"
#include "core/features/router/hash_key.h"
#include "core/features/router/protocol.h"
#include "core/local/message/decode.h"
#include "core/local/message/fields.h"
#include "core/local/message/signals.h"
#include "core/sharding/placement/share.h"
#include "tests/fuzz/fuzz.h"

MOTET_FUZZER(signal, data, size) {
    using namespace motet;
    using fuzz::require;
    const Bytes body(data, size);
    require(!decode_failure(body).ok(), "a failure is one");
    const Result<DeadLetterBody> letter = decode_dead_letter(body);
    if (letter.ok()) {
        const ByteVector again = encode_dead_letter(letter.value());
        require(decode_dead_letter({again.data(), again.size()}).ok(), "a dead letter that was written can be read");
    }
    for (const Field &field : {decode_field<Field>(body, "key").value_or(Field()), find_folded_field(body, "key")}) {
        require(field.bytes.empty() || (field.bytes.data() >= fuzz::as_text(data, size).data() &&
                                        field.bytes.data() + field.bytes.size() <= fuzz::as_text(data, size).end()),
                "a field stands within the bytes");
        hash_of_key(field);
    }
    if (const auto path = decode_routee(body)) {
        require(path->size() <= size, "a routee's path stands within the bytes");
    }
    decode_change(body);
    if (const Result<Share> share = Share::from_request(body, 100); share.ok()) {
        Member member;
        require(share.value().write_to(member.data[kSharesKey], 1).ok() && Share::of(member, 1) == share.value(),
                "a share comes back as it was");
    }
    if (const auto question = decode_question(body)) {
        require(decode_question(encode_question(*question))->search == question->search,
                "a question comes back as it was");
    }
    if (const auto answer = decode<ClientAnswer>(body)) {
        require(answer->state.size() <= size, "a state stands within the bytes");
        decode_available(answer->state);
    }
    decode_available(body);
}
