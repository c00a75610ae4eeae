import dev.motet.*;

record Line(String author, String text) {}

@EntityName("chats")
interface Chat {
    long say(String author, String text);

    List<Line> recent(int count);
}

static class ChatEntity extends Entity<Chat> implements Chat {
    final RowList<Line> lines = new RowList<>();

    public long say(String author, String text) {
        return lines.append(new Line(author, text));
    }

    public List<Line> recent(int count) {
        return lines.last(count).stream().map(Row::value).toList();
    }
}

void main() {
    try (var system = ActorSystem.start(new Config().set("log.level", "error"))) {
        system.host(Chat.class, ChatEntity::new);
        Chat lobby = system.entity(Chat.class, "lobby");
        lobby.say("ada", "Hello");
        lobby.say("bob", "Hi");
        IO.println("line " + lobby.say("ada", "Lunch?"));
        lobby.recent(2).forEach(line -> IO.println(line.author() + ": " + line.text()));
    }
}
