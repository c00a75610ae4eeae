import dev.motet.ActorSystem;
import dev.motet.Config;
import dev.motet.Context;
import dev.motet.Durable;
import dev.motet.MessageType;
import dev.motet.Partitions;
import dev.motet.Props;
import java.util.List;
import java.util.stream.Stream;

/** The Java node of tests/durable/payments_test.py, which describes it. */
public class Accounts {
    @MessageType("payments.Pay")
    record Pay(long account, long to, long number, long amount) {}

    @MessageType("payments.Credit")
    record Credit(long account, long number, long amount) {}

    @MessageType("payments.Read")
    record Read(long account) {}

    @MessageType("payments.Account")
    record Account(long balance, List<Long> entries, String writer) {
        Account with(long entry, long amount) {
            return new Account(
                    balance + amount,
                    Stream.concat(entries.stream(), Stream.of(entry)).toList(),
                    "java");
        }
    }

    private static void receive(Context context, Object message) {
        Account state = context.state(Account.class).orElse(new Account(0, List.of(), ""));
        if (message instanceof Pay pay) {
            context.save(state.with(-pay.number(), -pay.amount()));
            context.post(context.system().ref("/user/accounts"), new Credit(pay.to(), pay.number(), pay.amount()));
        } else if (message instanceof Credit credit) {
            context.save(state.with(credit.number(), credit.amount()));
        } else if (message instanceof Read) {
            context.reply(state);
        }
    }

    public static void main(String[] arguments) {
        try (Config config =
                        new Config().loadEnvironment().register(Pay.class, Credit.class, Read.class, Account.class);
                ActorSystem system = ActorSystem.start(config)) {
            Props account = Props.durable(Props.of(() -> Accounts::receive), Durable.of());
            system.spawn(
                    Props.partitions(account, Partitions.of(12).key("account").entities()), "accounts");
            system.awaitClosed();
        }
    }
}
