import dev.motet.ActorSystem;
import dev.motet.Config;
import dev.motet.Context;
import dev.motet.Durable;
import dev.motet.Entities;
import dev.motet.MessageType;
import dev.motet.Props;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;

/** The Java node of tests/durable/payments_test.py, which describes it. */
public class Accounts {
    private static final Path FOLDER = Path.of(System.getenv("ACCOUNTS_FOLDER"));

    @MessageType("payments.Pay")
    record Pay(long account, long to, long number, long amount) {}

    @MessageType("payments.Credit")
    record Credit(long account, long number, long amount) {}

    @MessageType("payments.Read")
    record Read(long account) {}

    @MessageType("payments.Chore")
    record Chore(long account, boolean kills) {}

    @MessageType("payments.Account")
    record Account(long balance, List<Long> entries, String writer) {
        Account with(long entry, long amount) {
            return new Account(
                    balance + amount,
                    Stream.concat(entries.stream(), Stream.of(entry)).toList(),
                    "java");
        }
    }

    private static void receive(Context context, Object message) throws IOException, InterruptedException {
        Account state = context.state(Account.class).orElse(new Account(0, List.of(), ""));
        if (message instanceof Pay pay) {
            Files.writeString(
                    FOLDER.resolve("charges"),
                    context.messageId() + " " + pay.number() + "\n",
                    StandardOpenOption.APPEND);
            context.save(state.with(-pay.number(), -pay.amount()));
            context.post(
                    context.system().entity("accounts", pay.to()), new Credit(pay.to(), pay.number(), pay.amount()));
        } else if (message instanceof Credit credit) {
            context.save(state.with(credit.number(), credit.amount()));
        } else if (message instanceof Read) {
            context.reply(state);
        } else if (message instanceof Chore chore && chore.kills()) {
            Runtime.getRuntime().halt(1);
        } else if (message instanceof Chore && Files.exists(FOLDER.resolve("slow"))) {
            Thread.sleep(200);
        }
    }

    private static void host(ActorSystem system, String name, int count, Durable options) {
        Props account = Props.durable(Props.of(() -> Accounts::receive), options);
        system.host(
                name,
                account,
                Entities.of().partitions(count).openToClients("payments.Pay", "payments.Read", "payments.Chore"));
    }

    public static void main(String[] arguments) {
        try (Config config = new Config()
                        .loadEnvironment()
                        .register(Pay.class, Credit.class, Read.class, Chore.class, Account.class);
                ActorSystem system = ActorSystem.start(config)) {
            host(system, "accounts", 12, Durable.of().version(Integer.parseInt(System.getenv("ACCOUNTS_VERSION"))));
            host(system, "imports", 1, Durable.of().attempts(3));
            system.waitClosed();
        }
    }
}
