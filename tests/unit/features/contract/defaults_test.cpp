#include <gtest/gtest.h>
#include <pthread.h>

#include <string>

#include "tests/unit/features/contract/schemas.h"

namespace motet::contract {
namespace {

std::string preset_of(const std::string &type, const std::string &value) {
    const std::string records = ",'records':{'R':[{'name':'a','type':" + type + ",'default':" + value + "}]}";
    return named("t.T", "{'record':'R'}", records).records[0].fields[0].preset;
}

std::string wrapped(const std::string &key, std::string inner, size_t levels) {
    for (; levels > 0; --levels) {
        inner = "{'" + key + "':" + inner + '}';
    }
    return inner;
}

TEST(Defaults, OrderOfASetDoesNotCount) {
    EXPECT_EQ(preset_of("{'set':{'set':'f64'}}", "[[3],[2.0,1]]"), "[[1,2],[3]]");
}

// Threads of Java have such a stack.
TEST(Defaults, DeepestOneFitsAStackOfOneMebibyte) {
    const auto parse = [](void *preset) -> void * {
        *static_cast<std::string *>(preset) =
            preset_of(wrapped("optional", "{'record':'R'}", kMaxTypeDepth - 1), wrapped("A", "null", 185));
        return nullptr;
    };
    pthread_attr_t attributes;
    pthread_attr_init(&attributes);
    pthread_attr_setstacksize(&attributes, 1024 * 1024);
    std::string preset;
    pthread_t thread;
    ASSERT_EQ(pthread_create(&thread, &attributes, parse, &preset), 0);
    pthread_join(thread, nullptr);
    pthread_attr_destroy(&attributes);
    EXPECT_EQ(preset.rfind("{\"a\":"), 184 * 5u);
}

}  // namespace
}  // namespace motet::contract
