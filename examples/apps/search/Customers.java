import dev.motet.*;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** One entity for each customer. It keeps the documents and the bill, and enforces the quota. */
@EntityOptions(indexes = {"cents", "documents: uploaded"}) // for the queries in README.md
public class Customers extends Entity<Signatures.Customer> implements Signatures.Customer, Signatures {
    record Document(String text, long cents, Instant uploaded) {}

    static class Refused extends Refusal {
        Refused(String reason) {
            super(reason);
        }
    }

    final RowMap<Document> documents = new RowMap<>();
    final RowList<Vector> vectors = new RowList<>(); // numbered, so that an index can read only what it lacks
    long count;
    long quota = 500;
    long cents;

    public Bill upload(String id, String text) {
        if (id.isEmpty() || id.length() > 50 || text.isEmpty() || text.length() > 2000) {
            throw new Refused("an id needs 1 to 50 characters, and a text 1 to 2000");
        }
        Document stored = documents.get(id).orElse(null);
        if (stored != null) {
            if (!stored.text().equals(text)) throw new Refused("this id has another text");
            return bill(); // a repeated upload is free
        }
        if (count >= quota) throw new Refused("the quota of " + quota + " documents is used up");

        long price = (text.length() + 99) / 100;
        documents.put(id, new Document(text, price, context().now()));
        count++;
        cents += price;
        // The group of a task is its entity, so the customers take turns at the model.
        Task embed = Task.of(Model.class, model -> model.embed(text)).withTimeout(Duration.ofHours(1));
        context().startTask(id, embed, self -> self.embedded(id, outcome()), self -> self.refund(id, outcome()));
        return bill();
    }

    public void embedded(String id, List<Float> outcome) {
        vectors.append(new Vector(
                vectors.lastNumber() + 1, id, documents.get(id).orElseThrow().text(), outcome));
    }

    public void refund(String id, Failure outcome) {
        cents -= documents.get(id).orElseThrow().cents();
        count--;
        documents.delete(id);
    }

    public Bill bill() {
        return new Bill(count, vectors.lastNumber(), quota, cents);
    }

    public List<Vector> vectors(long after) {
        return vectors.range(after, 100).stream().map(Row::value).toList();
    }

    static void main(String[] arguments) {
        try (var system =
                ActorSystem.start(new Config().register(Customer.class, Index.class, Model.class, Query.class))) {
            if (List.of(arguments).contains("--types")) {
                IO.print(system.schemas());
                return;
            }
            system.host(Customer.class, Customers::new);
            system.waitClosed();
        }
    }
}
