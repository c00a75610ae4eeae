import dev.motet.*;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** One durable entity for each customer. It keeps the documents and the bill, and enforces the quota. */
public record Customers() implements Actor {
    static final int QUOTA = 500; // documents
    static final int MAX_ID = 200; // characters
    static final int MAX_TEXT = 2000; // characters
    static final int PAGE = 16; // documents

    record Document(String id, String text) {}

    /** The stored state. Documents are only appended, so their number is the version that an index must have. */
    @MessageType("search.Account")
    record Account(List<Document> documents, long cents) {}

    @MessageType("search.Upload")
    record Upload(String customer, String id, String text) {}

    @MessageType("search.GetBill")
    record GetBill(String customer) {}

    @MessageType("search.Bill")
    record Bill(long documents, long quota, long cents) {}

    @MessageType("search.Query")
    record Query(String customer, String text) {}

    @MessageType("search.Find")
    record Find(String customer, String text, long documents) {}

    @MessageType("search.Hit")
    record Hit(String id, String text, double score) {}

    @MessageType("search.Changed")
    record Changed(String customer) {}

    @MessageType("search.Read")
    record Read(String customer, long start) {}

    @MessageType("search.Page")
    record Page(List<Document> documents) {}

    @Override
    public void receive(Context context, Object message) {
        Account account = context.state(Account.class).orElse(new Account(List.of(), 0));
        if (message instanceof Upload upload) {
            context.reply(upload(context, account, upload));
        } else if (message instanceof GetBill) {
            context.reply(bill(account));
        } else if (message instanceof Query query) {
            Find find =
                    new Find(query.customer(), query.text(), account.documents().size());
            index(context).tell(find, context.sender()); // the index streams its hits to the caller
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
        context.tell(index(context), new Changed(upload.customer())); // leaves after the commit, as the reply does
        return bill(next);
    }

    private static Bill bill(Account account) {
        return new Bill(account.documents().size(), QUOTA, account.cents());
    }

    private static ActorRef index(Context context) {
        return context.system().entity("indexes", context.self().name());
    }

    public static void main(String[] arguments) {
        ActorSystem system = ActorSystem.start(new Config()
                .loadEnvironment()
                .register(Account.class, Upload.class, GetBill.class, Bill.class, Query.class)
                .register(Find.class, Hit.class, Changed.class, Read.class, Page.class));
        Props customer = Props.durable(Props.of(Customers::new), Durable.of());
        system.host("customers", customer, Entities.of().partitions(20).passivateAfter(Duration.ofHours(1)));
        system.waitClosed();
    }
}
