// Hosts an entity for each word. words.cpp and words.go do the same, so the three share the words.
import dev.motet.*;

@EntityName("words")
interface Word {
    void add(long times);

    String language();
}

@EntityOptions(publishState = true)
static class WordEntity extends Entity<Word> implements Word {
    long count;

    public void add(long times) {
        count += times;
    }

    public String language() {
        return "Java";
    }
}

void main() {
    try (var system = ActorSystem.start(new Config())) {
        system.host(Word.class, WordEntity::new);
        system.waitClosed();
    }
}
