#include "core/remote/peer/hidden_failures.h"

#include "core/base/hash.h"
#include "core/call/post.h"
#include "core/local/message/signals.h"

namespace motet {

// OUTCOME_UNKNOWN has the text of a bug if the failed step had answered an earlier ask. A handler in C can fail with
// any number, and those that are not codes have the name of INTERNAL.
static bool may_describe_bug(Code code) {
    return code == Code::FAILED || code == Code::OUTCOME_UNKNOWN ||
           std::string_view(code_name(code)) == code_name(Code::INTERNAL);
}

// Equal texts have the same id, so one line of the log explains them all. The key keeps a client from guessing the
// text. An id has only letters, because the log takes subjects that differ in digits to be equal.
std::string HiddenFailures::id_of(System &system, std::string_view text) {
    std::call_once(has_key_, [&] { key_ = {system.secret_number(), system.secret_number()}; });
    constexpr std::string_view kLetters = "bcdfghjkmnpqrstz";
    std::string id;
    for (uint64_t bits = sip_hash(key_, stable_hash(text)); id.size() < 12; bits /= kLetters.size()) {
        id += kLetters[bits % kLetters.size()];
    }
    return id;
}

Envelope *HiddenFailures::for_client(System &system, Envelope *failure, const std::string &node) {
    const Bytes body = failure->payload();
    const Status error = decode_failure(body);
    if (!may_describe_bug(error.code())) {
        return failure;
    }
    const std::string id = id_of(system, error.message());
    if (const std::optional<std::string> addition =
            system.log().admit(LogLevel::error, {"errors for clients", id, 1}, system.clock().mono())) {
        system.log().error("a client got the error id " + id + " for: " + error.message() + *addition);
    }
    const std::string text =
        std::string(code_text(error.code())) + "; the log of " + node + " has the cause under the error id " + id;
    ByteVector shown =
        is_stored_failure(body) ? encode_stored_failure(error.code(), text) : encode_failure(error.code(), text);
    if (const std::optional<int64_t> repetition = repetition_in(body)) {
        shown = with_repetition(shown, *repetition);
    }
    Envelope *replacement = Envelope::certain(types::failure, shown, failure->sender(), failure->trace());
    failure->destroy();
    return replacement;
}

}  // namespace motet
