// The part of another node, and the snapshot that has it.
#include "core/base/json.h"
#include "core/node/console/snapshot.h"
#include "tests/fuzz/fuzz.h"

MOTET_FUZZER(console_part, data, size) {
    using namespace motet::console;
    if (const std::optional<std::string> part = check_part({reinterpret_cast<const char *>(data), size})) {
        motet::fuzz::require(part->size() <= kLargestPart, "a part is bounded");
        motet::fuzz::require(motet::is_utf8(encode_snapshot("S", "a", 0, {{.address = "b", .part = *part}}, "key")),
                             "the snapshot is text");
    }
}
