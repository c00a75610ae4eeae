// TOML files with settings, and single settings in the format "key=value", as in environment variables.
#include "core/base/config/config.h"
#include "tests/fuzz/fuzz.h"

MOTET_FUZZER(configuration, data, size) {
    using namespace motet;
    const std::string_view text = fuzz::as_text(data, size);
    Config config;
    const Status loaded = config.load(text, "file.toml");
    fuzz::require(loaded.ok() || loaded.message().starts_with("file.toml:"), "a refusal names the file");
    const size_t equals = std::min(text.find('='), text.size());
    const std::string_view key = text.substr(0, equals);
    const std::string_view value = text.substr(std::min(equals + 1, text.size()));
    Config single;
    if (const Status set = single.set(key, value); set.ok()) {
        fuzz::require(single.get(key).ok(), "what was set can be read");
    } else {
        fuzz::require(!set.message().empty(), "a refusal says why");
    }
}
