// The baggage of a message from another node, or of an HTTP request.
#include "core/base/trace/baggage.h"

#include "tests/fuzz/fuzz.h"

MOTET_FUZZER(baggage, data, size) {
    using namespace motet;
    using fuzz::require;
    const std::string_view text = fuzz::as_text(data, size);
    if (const Result<std::string> baggage = merge_baggage("user=ada", text); baggage.ok()) {
        const Result<std::string> again = merge_baggage("", baggage.value());
        require(again.ok() && again.value() == baggage.value(), "another node reads the same baggage");
        (void)baggage_value(baggage.value(), "user");
    }
    require(baggage_value(baggage_member("key", text).value(), "key") == text, "every value can be read again");
}
