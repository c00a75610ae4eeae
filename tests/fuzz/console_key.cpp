// The part of another node about one key, and the view that has it.
#include "core/base/json.h"
#include "core/node/console/key_view.h"
#include "tests/fuzz/fuzz.h"

MOTET_FUZZER(console_key, data, size) {
    using namespace motet::console;
    const std::string_view received(reinterpret_cast<const char *>(data), size);
    for (const bool with_values : {false, true}) {
        if (const nlohmann::json part = check_key_part(received, with_values); !part.empty()) {
            const std::vector<KeyPart> members = {{"a", part}, {"b"}, {"c", part}};
            (void)choose_reader(members);
            const motet::Result<std::string> view = encode_key_view("/user/a", "\xff", with_values, members, part);
            motet::fuzz::require(view.ok() && motet::is_utf8(view.value()), "the view is text");
            motet::fuzz::require(with_values || view.value().find("\"value\":") == std::string::npos,
                                 "it has payloads only if they were asked for");
        }
    }
}
