import dev.motet.*;

record Line(String author, String text) {}

@EntityName("chats")
interface Chat {
    long say(String author, String text);
}

@EntityOptions(followed = "lines")
static class ChatEntity extends Entity<Chat> implements Chat {
    final RowList<Line> lines = new RowList<>();

    public long say(String author, String text) {
        return lines.append(new Line(author, text));
    }
}

void main() {
    try (var system = ActorSystem.start(new Config().set("log.level", "error"))) {
        system.host(Chat.class, ChatEntity::new);
        Chat lobby = system.entity(Chat.class, "lobby");
        lobby.say("ada", "Hello");
        lobby.say("bob", "Hi");
        try (var rows = Feed.follow(lobby, "lines", Line.class, 1).stream()) {
            rows.limit(2).forEach(row -> {
                Line line = row.value();
                IO.println(row.id() + " " + line.author() + ": " + line.text());
                if (row.id() == 2) lobby.say("ada", "Lunch?");
            });
        }
    }
}
