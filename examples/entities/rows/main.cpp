#include <motet/motet.hpp>

#include <print>

struct Line {
    std::string author, text;
    MOTET_FIELDS(author, text)
};

struct Chat : motet::Entity {
    motet::RowList<Line> lines;
    MOTET_ROWS(lines)

    std::int64_t say(const std::string &author, const std::string &text) { return lines.append({author, text}); }

    motet::Coroutine<std::vector<Line>> recent(int count) const {
        std::vector<Line> found;
        for (const auto &row : co_await lines.last(count)) {
            found.push_back(row.value);
        }
        co_return found;
    }

    MOTET_METHODS(Chat, "chats", (say, author, text), (recent, count))
};

int main() {
    motet::System system(motet::Config().set("log.level", "error"));
    system.host<Chat>();
    auto lobby = system.entity<Chat>("lobby");

    lobby.call<&Chat::say>("ada", "Hello").ask().get();
    lobby.call<&Chat::say>("bob", "Hi").ask().get();
    std::println("line {}", lobby.call<&Chat::say>("ada", "Lunch?").ask().get());
    for (const Line &line : lobby.call<&Chat::recent>(2).ask().get()) {
        std::println("{}: {}", line.author, line.text);
    }
}
