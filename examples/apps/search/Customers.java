import dev.motet.*;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** One durable entity for each customer. It keeps the documents and the bill, and enforces the quota. */
public class Customers implements Actor {
    static final int QUOTA = 500; // documents
    static final int MAX_ID = 200; // characters
    static final int MAX_TEXT = 2000; // characters
    static final int PAGE = 16; // documents

    // The other programs get these messages from `make types`.
    record Document(String id, String text) {}

    /** The stored state. Documents are only appended, so their number is the version that an index must have. */
    @MessageType("search.Account")
    record Account(List<Document> documents, long cents) {}

    @MessageType("search.Upload")
    record Upload(String id, String text) {}

    @MessageType("search.GetBill")
    record GetBill() {}

    @MessageType("search.Bill")
    record Bill(long documents, long quota, long cents) {}

    @MessageType("search.Query")
    record Query(String text) {}

    @MessageType("search.Find")
    record Find(String text, long documents) {}

    @MessageType("search.Hit")
    record Hit(String id, String text, double score) {}

    @MessageType("search.Changed")
    record Changed() {}

    @MessageType("search.Read")
    record Read(long start) {}

    @MessageType("search.Page")
    record Page(List<Document> documents) {}

    @MessageType("search.Embed")
    record Embed(String text) {}

    @MessageType("search.Vector")
    record Vector(List<Float> values) {}

    @Override
    public void receive(Context context, Object message) {
        Account account = context.state(Account.class).orElse(new Account(List.of(), 0));
        if (message instanceof Upload upload) {
            context.reply(upload(context, account, upload));
        } else if (message instanceof GetBill) {
            context.reply(bill(account));
        } else if (message instanceof Query query) {
            // The index streams its hits to the caller.
            index(context).tell(new Find(query.text(), account.documents().size()), context.sender());
        } else if (message instanceof Read read) {
            context.reply(new Page(
                    account.documents().stream().skip(read.start()).limit(PAGE).toList()));
        } else {
            context.unhandled();
        }
    }

    private Object upload(Context context, Account account, Upload upload) {
        if (upload.id().isEmpty()
                || upload.id().length() > MAX_ID
                || upload.text().isEmpty()
                || upload.text().length() > MAX_TEXT) {
            return new Failure(Code.INVALID, "an id needs 1 to " + MAX_ID + " characters, and a text 1 to " + MAX_TEXT);
        }
        Document document = new Document(upload.id(), upload.text());
        for (Document stored : account.documents()) {
            if (stored.id().equals(document.id())) {
                return stored.equals(document)
                        ? bill(account)
                        : new Failure(Code.ALREADY_EXISTS, "this id has another text");
            }
        }
        if (account.documents().size() >= QUOTA) {
            return new Failure(Code.TOO_LARGE, "the quota of " + QUOTA + " documents is used up");
        }
        long cents = account.cents() + (upload.text().length() + 99) / 100;
        Account next = new Account(
                Stream.concat(account.documents().stream(), Stream.of(document)).toList(), cents);
        context.save(next);
        context.tell(index(context), new Changed()); // leaves after the commit, as the reply does
        return bill(next);
    }

    private static ActorRef index(Context context) {
        return context.system().entity("indexes", context.self().name());
    }

    private static Bill bill(Account account) {
        return new Bill(account.documents().size(), QUOTA, account.cents());
    }

    public static void main(String[] arguments) {
        ActorSystem system = ActorSystem.start(new Config()
                .register(Account.class, Upload.class, GetBill.class, Bill.class, Query.class, Hit.class)
                .register(Read.class, Page.class, Find.class, Changed.class, Embed.class, Vector.class));
        if (List.of(arguments).contains("--types")) {
            System.out.print(system.schemas());
            System.exit(0);
        }
        Entities options = Entities.of().passivateAfter(Duration.ofHours(1)).openToClients("search.GetBill");
        system.host("customers", Props.durable(Props.of(Customers::new), Durable.of()), options);
        system.waitClosed();
    }
}
