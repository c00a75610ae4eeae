#include <motet/motet.hpp>

#include <print>
#include <sstream>

using namespace std::chrono_literals;

struct Line {
    std::string text;
    MOTET_FIELDS(text)
};
struct Word {
    std::string text;
    MOTET_FIELDS(text)
};
MOTET_MESSAGE(Line, "text.Line");
MOTET_MESSAGE(Word, "text.Word");

struct Splitter {
    using Messages = motet::Messages<Line>;

    motet::Generator<Word> receive(motet::Context &, const Line &line) {
        std::istringstream text(line.text);
        for (Word word; text >> word.text;) {
            co_yield word;
        }
    }
};

int main() {
    motet::System system(motet::Config().set("log.level", "error"));
    motet::Ref splitter = system.spawn(motet::actor<Splitter>(), "splitter");
    auto words = splitter.stream<Word>(Line{"one by one"}, 60s);
    while (auto word = words.next().get()) {
        std::println("{}", word->text);
    }
}
