// A running node changes its key, and publishes it in the table of members.
#include <gtest/gtest.h>

#include "core/cluster/table/table_keys.h"

namespace motet::key_rotation_test {

// The bytes of a key are its name.
CurveKeyPair key_pair(char name) {
    CurveKeyPair keys = {};
    keys.secret.fill(static_cast<uint8_t>(name));
    keys.open = keys.secret;
    return keys;
}

class KeyRotationTest : public testing::Test {
  protected:
    // Writes the row once a second, as long as the key file has this key.
    void write(int seconds, char in_file) {
        while (seconds-- > 0) {
            row.clear();
            for (const std::string &key : rotation.published()) {
                row += static_cast<char>(parse_key(key).value()[0]);
            }
            std::vector<PostedKey> posting;
            rotation.after_write(now += kSecond, key_pair(in_file), posting);
            for (const PostedKey &each : posting) {
                in_use = each.kind == PostedKey::Kind::own_secret ? static_cast<char>(each.key[0]) : in_use;
            }
            ASSERT_NE((row.empty() ? "a" : row).find(in_use), std::string::npos) << "the peers would refuse " << in_use;
        }
    }

    void fail_for(int seconds) {
        now += seconds * kSecond;
        rotation.after_failure();
    }

    KeyRotation rotation{key_pair('a')};
    Nanos now = 0;
    std::string row;  // empty: as the join has written it
    char in_use = 'a';
};

TEST_F(KeyRotationTest, UnchangedKeyIsNeverWrittenAgain) {
    write(60, 'a');
    EXPECT_EQ(row, "");
}

TEST_F(KeyRotationTest, RowHasBothKeysForFiveSecondsBeforeAndAfterTheSwitch) {
    write(6, 'b');
    EXPECT_EQ(row, "ab");
    EXPECT_EQ(in_use, 'a');
    write(1, 'b');
    EXPECT_EQ(in_use, 'b');
    write(6, 'b');
    EXPECT_EQ(row, "ba");
    write(1, 'b');
    EXPECT_EQ(row, "b");
}

// The peers could not read the table either, so they know neither the new key nor that it is in use.
TEST_F(KeyRotationTest, OutageOfTheDatabaseBeginsTheWaitAnew) {
    write(6, 'b');
    fail_for(600);
    write(5, 'b');
    EXPECT_EQ(in_use, 'a');
    write(3, 'b');
    EXPECT_EQ(in_use, 'b');
    fail_for(600);
    write(6, 'b');
    EXPECT_EQ(row, "ba");
    write(1, 'b');
    EXPECT_EQ(row, "b");
}

TEST_F(KeyRotationTest, FileThatChangesDuringARotationWinsInTheEnd) {
    for (const char last : {'c', 'a', 'a'}) {
        write(3, 'b');
        write(30, last);
        EXPECT_EQ(row, std::string(1, last));
        EXPECT_EQ(in_use, last);
    }
}

}  // namespace motet::key_rotation_test
