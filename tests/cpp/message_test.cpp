#include "support.h"

#include <map>
#include <optional>

namespace {

// Score has refs at every depth.
struct Score {
    std::string title;
    std::vector<motet::Ref> voices;
    std::map<std::string, std::vector<motet::Ref>> sections;
    std::optional<motet::Ref> conductor;
    std::optional<motet::Ref> nobody;
    std::vector<std::uint8_t> cover;
    double tempo = 0;
    MOTET_FIELDS(title, voices, sections, conductor, nobody, cover, tempo)
};

// Score as an older version of the program defines it.
struct OldScore {
    std::string title;
    int pages = 12;
    MOTET_FIELDS(title, pages)
    MOTET_DEFAULTS(pages)
};

}  // namespace

MOTET_MESSAGE(Score, "test.Score");
MOTET_MESSAGE(OldScore, "test.OldScore");

namespace {

// Decodes a score, encodes it again and returns it.
motet::Props librarian() {
    return motet::actor([](motet::Context &context, const Score &score) { context.reply(score); });
}

TEST(CppMessage, RefsTravelAtAnyDepth) {
    motet::System system(quiet());
    motet::Ref library = system.spawn(librarian(), "library");
    motet::Ref other = system.spawn(librarian(), "other");
    Score score{"Spem in alium", {library, other}, {{"choir 1", {other}}, {"choir 2", {}}}, library, {}, {0, 255}, 0.5};
    Score back = library.ask<Score>(score, patience).get();
    EXPECT_EQ(back.title, score.title);
    EXPECT_EQ(back.voices, score.voices);
    EXPECT_EQ(back.sections, score.sections);
    EXPECT_EQ(back.conductor, score.conductor);
    EXPECT_FALSE(back.nobody);
    EXPECT_EQ(back.cover, score.cover);
    EXPECT_EQ(back.tempo, 0.5);
    EXPECT_EQ(back.voices[1].path(), other.path());
    system.close(patience);
}

TEST(CppMessage, UnknownFieldsAreSkippedAndMissingOnesKeepTheirDefault) {
    motet::detail::encode_message(Score{"Missa", {}, {}, {}, {}, {}, 1}, [](motet::Bytes bytes) {
        auto old = motet::detail::decode<OldScore>(nullptr, bytes, "test.OldScore");
        EXPECT_EQ(old.title, "Missa");
        EXPECT_EQ(old.pages, 12);
        return 0;
    });
}

std::string refusal(std::initializer_list<std::uint8_t> payload) {
    try {
        motet::detail::decode<Text>(nullptr, motet::Bytes(payload.begin(), payload.size()), "test.Text");
    } catch (const motet::Error &error) {
        EXPECT_EQ(error.code(), motet::Code::type_mismatch);
        return error.what();
    }
    return "accepted";
}

TEST(CppMessage, MalformedPayloadsAreNamed) {
    EXPECT_EQ(refusal({}), "test.Text.text: the field is missing");
    EXPECT_EQ(refusal({0x81}), "test.Text: the payload is not MessagePack: insufficient bytes");
    EXPECT_EQ(refusal({0xc1}), "test.Text: the payload is not MessagePack: parse error");
    EXPECT_EQ(refusal({0x81, 0xa4, 't', 'e', 'x', 't', 0xa0, 0x80}), "test.Text: the payload has bytes after its end");
    EXPECT_EQ(refusal({0x81, 0xa4, 't', 'e', 'x', 't', 0x07}),
              "test.Text.text: text is expected, not the given integer");
    EXPECT_EQ(refusal({0x07}), "test.Text: a map is expected, not the given integer");
}

TEST(CppMessage, DeclaredLengthsBeyondThePayloadAllocateNothing) {
    for (std::uint8_t head : {0xdd, 0xdf, 0xc6, 0xdb, 0xc9}) {
        EXPECT_NE(refusal({0x81, 0xa0, head, 0xff, 0xff, 0xff, 0xff, 0x00}).find("is not MessagePack"),
                  std::string::npos);
    }
    std::vector<std::uint8_t> deep(100000, 0x91);
    EXPECT_THROW(motet::detail::decode<Text>(nullptr, deep, "test.Text"), motet::Error);
}

// An actor with a state that a restart would lose.
TEST(CppMessage, PayloadThatDoesNotFitIsADeadLetter) {
    motet::System system(quiet());
    auto [letters, props] = collector<motet::DeadLetter>();
    system.events().subscribe(system.spawn(props), "dead-letters");
    motet::Ref ref = system.spawn(motet::actor<int>(
        [](int &count, motet::Context &context, const Text &) { context.reply(Text{std::to_string(++count)}); }));
    EXPECT_EQ(ref.ask<Text>(Text{}, patience).get().text, "1");
    auto type = motet_system_type(system.get(), "test.Text");
    std::uint8_t seven = 7;
    EXPECT_EQ(motet_ref_tell(ref.get(), nullptr, type, &seven, 1), MOTET_OK);
    const motet::DeadLetter letter = letters->take(1)[0];
    EXPECT_EQ(letter.cause, motet::Code::type_mismatch);
    EXPECT_EQ(letter.type, "test.Text");
    EXPECT_EQ(ref.ask<Text>(Text{}, patience).get().text, "2");
    system.close(patience);
}

TEST(CppMessage, EmptyStructsAreEmptyMaps) {
    motet::detail::encode_message(Ping{}, [](motet::Bytes bytes) {
        EXPECT_EQ(bytes.size(), 1u);
        EXPECT_EQ(bytes[0], 0x80);
        return 0;
    });
}

TEST(CppMessage, OneTypeHasTheSameNumberInAllSystems) {
    motet::System one(quiet());
    motet::System two(quiet());
    motet_system_type(two.get(), "test.First");
    auto first = motet::detail::type_of<Text>(one.get());
    auto second = motet::detail::type_of<Text>(two.get());
    EXPECT_EQ(first, second);
    EXPECT_EQ(motet::detail::type_of<Text>(one.get()), first);
    EXPECT_EQ(motet_system_type(two.get(), "test.Text"), second);
    one.close(patience);
    two.close(patience);
}

}  // namespace
