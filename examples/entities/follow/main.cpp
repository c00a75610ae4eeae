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

    MOTET_METHODS(Chat, "chats", (say, author, text))
    MOTET_OPTIONS(Chat, .followed = {"lines"})
};

void print(const motet::FollowedRow<Line> &row) { std::println("{} {}: {}", row.id, row.value.author, row.value.text); }

int main() {
    motet::System system(motet::Config().set("log.level", "error"));
    system.host<Chat>();
    auto lobby = system.entity<Chat>("lobby");
    lobby.call<&Chat::say>("ada", "Hello").ask().get();
    lobby.call<&Chat::say>("bob", "Hi").ask().get();

    auto lines = motet::follow<&Chat::lines>(lobby, 1);
    print(*lines.next().get());
    lobby.call<&Chat::say>("ada", "Lunch?").ask().get();
    print(*lines.next().get());
}
