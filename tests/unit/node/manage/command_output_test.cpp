#include "core/node/manage/command_output.h"

#include <gtest/gtest.h>

namespace motet {

TEST(CommandOutput, BothFormsKeepAnyBytesLargeNumbersAndTheOrder) {
    const OrderedJson entry = {{"key", "\xff"}, {"error", "\t\xff"}, {"id", INT64_MAX}, {"value", verbatim("1.10")}};
    const auto row_of = [](const OrderedJson &each) { return table_row({each["key"], "", each["id"]}); };
    const CommandOutput page{OrderedJson::array({entry}), row_of, true};
    EXPECT_EQ(print_output(page, false), "\\xff\t\t9223372036854775807\n");
    EXPECT_EQ(print_output(page, true),
              "{\"key_hex\":\"ff\",\"error\":\"\\t\ufffd\",\"id\":9223372036854775807,\"value\":1.10}\n");
}

}  // namespace motet
