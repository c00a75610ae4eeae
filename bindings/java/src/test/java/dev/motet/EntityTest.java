package dev.motet;

import static dev.motet.CodecTest.assertTells;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.motet.testkit.Await;
import dev.motet.testkit.Probe;
import dev.motet.testkit.TestKit;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What is specific to Java in classes while they run. MethodScenariosTest has their rules, and SignatureTest their declaration. */
class EntityTest {
    private static final Duration LONG = Duration.ofMinutes(5);

    static class NoFunds extends Refusal {
        private static final long serialVersionUID = 1;

        NoFunds(String left) {
            super("only " + left + " left");
        }
    }

    static class Undeclared extends Refusal {
        private static final long serialVersionUID = 1;
    }

    @EntityName("wallets")
    interface Wallet {
        long deposit(long amount);

        long withdraw(long amount) throws NoFunds;

        long getBalance();

        List<String> getNotes();

        void note(String text);

        /** Runs the script of the test. */
        void run();

        /** Runs the script before the last item. */
        Stream<Long> count(long upTo);

        Flow.Publisher<Long> relay(Wallet source);
    }

    @MessageType("test.Reset")
    record Reset(long balance) {}

    private interface Script {
        void run(WalletEntity wallet) throws Exception;
    }

    /** The ways in which a class can run. Only a durable entity and a remote one get no direct messages. */
    private enum Kind {
        DURABLE,
        REMOTE,
        IN_MEMORY,
        SPAWNED
    }

    @EntityOptions(attempts = 2, partitions = 2)
    class WalletEntity extends Entity<Wallet> implements Wallet {
        long balance;
        List<String> notes = new ArrayList<>();
        transient int withdrawals;

        public long deposit(long amount) {
            return balance += amount;
        }

        public long withdraw(long amount) {
            withdrawals++;
            notes.add("withdrawn");
            balance -= amount;
            if (balance < 0) {
                throw new NoFunds(Long.toString(balance + amount));
            }
            return balance;
        }

        public long getBalance() {
            return balance;
        }

        public List<String> getNotes() {
            return notes;
        }

        public void note(String text) {
            notes.add(text);
        }

        public void run() {
            try {
                script.run(this);
            } catch (RuntimeException unchecked) {
                throw unchecked;
            } catch (Exception checked) {
                throw new IllegalStateException(checked);
            }
        }

        public Stream<Long> count(long upTo) {
            return LongStream.rangeClosed(1, upTo).boxed().peek(number -> {
                if (number == upTo) {
                    run();
                }
            });
        }

        public Flow.Publisher<Long> relay(Wallet source) {
            run();
            return subscriber -> ActorRef.of(source).stream(
                            new Message("wallets.count", Map.of("up_to", 2)), LONG, Message.class)
                    .subscribe(new Values(subscriber));
        }

        @Override
        protected void preStart() throws Exception {
            starts.incrementAndGet();
            atStart.run(this);
        }

        @Override
        protected void postStop() throws Exception {
            atStop.run(this);
        }

        @Override
        protected void receive(Object message) throws Exception {
            balance = message instanceof Reset reset ? reset.balance() : -1;
            if (balance < 0) {
                super.receive(message);
            } else if (context().actor().sender() != null) {
                context().actor().reply(message);
            }
        }
    }

    @EntityOptions(durable = false, attempts = 20)
    class InMemory extends WalletEntity {}

    private record Values(Flow.Subscriber<? super Long> to) implements Flow.Subscriber<Message> {
        public void onSubscribe(Flow.Subscription subscription) {
            to.onSubscribe(subscription);
        }

        public void onNext(Message item) {
            to.onNext((Long) ((Map<?, ?>) item.value()).get("value"));
        }

        public void onError(Throwable failure) {
            to.onError(failure);
        }

        public void onComplete() {
            to.onComplete();
        }
    }

    private final AtomicInteger starts = new AtomicInteger();
    private volatile Script script = wallet -> {};
    private Script atStart = wallet -> {};
    private Script atStop = wallet -> {};
    private TestKit kit;
    private ActorSystem system;
    private Wallet ada;

    private static Config config() {
        return new Config().set("log.level", "off").register(Reset.class);
    }

    private Props inMemory() {
        return Props.of(Wallet.class, InMemory::new);
    }

    private Wallet wallet(String key) {
        return system.entity(Wallet.class, key, LONG);
    }

    private void start(Kind kind) {
        system = ActorSystem.start(kind == Kind.REMOTE ? config().set("cluster.url", "sqlite:test.db") : config());
        if (kind == Kind.SPAWNED) {
            ada = system.spawn(Wallet.class, InMemory::new, "ada");
            return;
        }
        system.host(
                Wallet.class,
                kind == Kind.IN_MEMORY ? InMemory::new : WalletEntity::new,
                HostOptions.of().passivateAfter(Duration.ofHours(1)));
        if (kind == Kind.REMOTE) {
            system = ActorSystem.start(config().set("cluster.url", "sqlite:test.db"));
        }
        ada = wallet("ada");
    }

    private void inKit(Kind kind, Runnable test) throws Exception {
        TestKit.run(1, made -> {
            kit = made;
            start(kind);
            test.run();
        });
    }

    private void crashAndStart() {
        kit.crash(1);
        start(Kind.DURABLE);
    }

    private void run(Script given) {
        script = given;
        ada.run();
    }

    @ParameterizedTest
    @EnumSource
    void aRefusalKeepsItsClassAndTheTransientFields(Kind kind) throws Exception {
        inKit(kind, () -> {
            assertEquals(
                    "only 0 left",
                    assertThrows(NoFunds.class, () -> ada.withdraw(1)).getMessage());
            assertEquals(70, ada.deposit(70));
            assertEquals(
                    "NoFunds: only 70 left",
                    assertThrows(NoFunds.class, () -> ada.withdraw(71)).toString());
            assertEquals(70, ada.getBalance());
            assertEquals(List.of(), ada.getNotes());
            Refusal unknown = assertThrows(
                    Refusal.class,
                    () -> run(wallet -> {
                        wallet.balance = wallet.withdrawals;
                        throw wallet.withdrawals == 2 ? new Undeclared() : new IllegalStateException();
                    }));
            assertEquals(
                    List.of(Refusal.class, "Undeclared", ""),
                    List.of(unknown.getClass(), unknown.name(), unknown.getMessage()));
            assertEquals(70, ada.getBalance());
            assertEquals(1, starts.get());
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"DURABLE", "IN_MEMORY"})
    void noFieldIsSharedAfterAMethodOrARefusal(Kind kind) throws Exception {
        inKit(kind, () -> {
            List<String> outside = new ArrayList<>();
            run(wallet -> wallet.notes = outside);
            outside.add("after a method");
            assertEquals(List.of(), ada.getNotes());
            outside.clear();
            script = wallet -> {
                wallet.notes = outside;
                throw new NoFunds("0");
            };
            assertThrows(NoFunds.class, ada::run);
            run(wallet -> wallet.notes.add("own"));
            assertEquals(List.of(), outside);
        });
    }

    @Test
    void aDurableMethodPostsOutsideOfItsStepOnlyWithAKey() throws Exception {
        inKit(Kind.DURABLE, () -> {
            Invocation<Long> pay = Invocation.of(wallet("bob"), bob -> bob.deposit(1));
            run(wallet -> assertTells(pay::post, Code.INVALID_STATE, "context().post"));
            run(wallet -> pay.withIdempotencyKey("once").post().join());
            pay.post().join();
            assertEquals(2, wallet("bob").getBalance());
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"DURABLE", "IN_MEMORY"})
    void anErrorOfMotetInAMethodIsABug(Kind kind) throws Exception {
        inKit(kind, () -> {
            ActorRef silent = new Probe(system).ref();
            script = wallet -> silent.ask(new Reset(1), Duration.ofSeconds(1)).join();
            assertTells(ada::run, Code.FAILED, "");
            assertTells(() -> ada.count(1).toList(), Code.FAILED, "");
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"DURABLE", "IN_MEMORY"})
    void onlyReceiveCanAnswerThroughTheActorBeneath(Kind kind) throws Exception {
        inKit(kind, () -> {
            run(wallet -> {
                Context actor = wallet.context().actor();
                Stream.<Runnable>of(
                                () -> actor.reply(new Reset(1)),
                                () -> actor.replyStream(Stream.of(new Reset(1))),
                                () -> actor.replyStream(subscriber -> {}),
                                () -> actor.forward(actor.self()),
                                () -> actor.become((context, message) -> {}),
                                actor::stash,
                                actor::sender,
                                actor::unhandled)
                        .forEach(use -> assertTells(use::run, Code.INVALID_STATE, "return the result"));
            });
            assertEquals(new Reset(2), ActorRef.of(ada).ask(new Reset(2), LONG).join());
        });
    }

    @Test
    void aHookHasNoMessageAndCannotDivertItsClass() throws Exception {
        atStart = wallet -> {
            Context actor = wallet.context().actor();
            assertTells(() -> actor.forward(actor.self()), Code.INVALID_STATE, "a hook has none");
            assertTells(() -> actor.replyStream(Stream.of(new Reset(1))), Code.INVALID_STATE, "a hook has none");
            assertTells(() -> actor.become((context, message) -> {}), Code.INVALID_STATE, "would hide");
            wallet.note("tried");
        };
        inKit(Kind.DURABLE, () -> assertEquals(List.of("tried"), ada.getNotes()));
    }

    @Test
    void aStepThatIsDroppedAfterItsMethodLeavesNoTrace() throws Exception {
        inKit(Kind.DURABLE, () -> {
            Script dropped = wallet -> {
                wallet.balance = 500;
                Step.of(Scope.current()).abort("dropped");
            };
            assertThrows(MotetException.class, () -> run(dropped));
            assertEquals(1, ada.deposit(1));
            assertThrows(MotetException.class, () -> run(dropped));
            assertEquals(2, ada.deposit(1));
        });
    }

    @Test
    void theChangesOfHooksAndOfReceiveAreSaved() throws Exception {
        atStart = wallet -> wallet.note("start " + wallet.context().key() + " " + wallet.balance);
        atStop = wallet -> wallet.note("stop");
        inKit(Kind.DURABLE, () -> {
            ActorRef.of(ada).tell(new Reset(9));
            assertEquals(
                    Code.UNHANDLED,
                    ActorTest.failure(ActorRef.of(ada).ask(new Message("wallets.new", null), LONG))
                            .code());
            kit.advance(Duration.ofHours(2));
            assertEquals(List.of("start ada 0", "stop", "start ada 9"), ada.getNotes());
        });
    }

    @Test
    void aPostThatCannotBeStoredWithItsOutcomeFailsLoudly() throws Exception {
        inKit(Kind.DURABLE, () -> {
            List<PostedCall<Wallet>> kept = new ArrayList<>();
            run(wallet -> kept.add(wallet.context().post(ada, self -> self.deposit(1))));
            assertTells(() -> kept.get(0).done(Wallet::run), Code.INVALID_STATE, "directly follow");
            Wallet plain = system.spawn(Wallet.class, InMemory::new, "plain");
            script = wallet -> wallet.context().post(plain, other -> other.deposit(1));
            assertThrows(MotetException.class, ada::run);
            assertTells(plain::run, Code.FAILED, "durable");
        });
    }

    @ParameterizedTest
    @EnumSource
    void aStreamThatChangesTheFieldsFailsAndIsUndone(Kind kind) throws Exception {
        inKit(kind, () -> {
            ada.deposit(3);
            assertEquals(List.of(1L, 2L, 3L), ada.count(3).toList());
            script = wallet -> wallet.withdraw(100);
            List<Long> read = new ArrayList<>();
            assertEquals(
                    "only 3 left",
                    assertThrows(NoFunds.class, () -> ada.count(3).forEach(read::add))
                            .getMessage());
            assertEquals(List.of(1L, 2L), read);
            script = wallet -> wallet.notes.get(0);
            assertTells(() -> ada.count(3).toList(), Code.FAILED, "IndexOutOfBounds");
            script = wallet -> wallet.balance++;
            assertTells(() -> ada.count(3).toList(), Code.FAILED, "Wallet.count has changed the fields");
            assertEquals(3, ada.getBalance());
            CompletableFuture<Long> behind;
            try (Stream<Long> endless = ada.count(Long.MAX_VALUE)) {
                assertEquals(1, endless.iterator().next());
                behind = Invocation.of(ada, Wallet::getBalance).ask();
                kit.advance(Duration.ofSeconds(1));
                assertFalse(behind.isDone());
            }
            assertEquals(3, behind.join());
            Message count = new Message("wallets.count", Map.of("up_to", 1));
            assertEquals(
                    Code.INVALID_STATE,
                    ActorTest.failure(ActorRef.of(ada).ask(count, LONG)).code());
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"DURABLE", "SPAWNED"})
    void aStreamThatIsNotReadDoesNotHoldUpTheClose(Kind kind) throws Exception {
        inKit(kind, () -> {
            ActorRef.of(ada)
                    .as(Wallet.class, Duration.ofDays(1))
                    .count(Long.MAX_VALUE)
                    .iterator()
                    .next();
            system.close();
            assertTrue(kit.now().toSeconds() < 60, kit.now()::toString);
        });
    }

    @Test
    void aPublisherIsAStreamTooAndAReferenceIsAValue() throws Exception {
        inKit(Kind.DURABLE, () -> {
            Stream<Long> items = BlockingItems.of(ada.relay(wallet("bob")), ActorRef.of(ada));
            assertEquals(List.of(1L, 2L), items.toList());
            script = wallet -> wallet.context().post(ada, self -> self.deposit(1));
            assertThrows(MotetException.class, () -> ada.count(1).toList());
            assertEquals(0, ada.getBalance());
        });
    }

    @ParameterizedTest
    @EnumSource
    void aToldCallGetsNoReplyAndMakesNoDeadLetter(Kind kind) throws Exception {
        inKit(kind, () -> {
            Probe probe = new Probe(system);
            system.events().subscribe(probe.ref(), DeadLetter.class);
            assertEquals(Code.OK, Invocation.of(ada, a -> a.deposit(2)).waitWritable());
            assertEquals(Code.OK, Invocation.of(ada, a -> a.deposit(2)).tell());
            assertEquals(2, ada.getBalance());
            ActorRef.of(ada).tell(new Message("wallets.deposit", Map.of("amount", 1)), probe.ref());
            probe.expect(new Message("wallets.deposit.reply", Map.of("value", 3L)));
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"DURABLE", "IN_MEMORY"})
    void aNestedRefusalIsThatOfTheCallerAndAnEntityCannotWaitForItself(Kind kind) throws Exception {
        inKit(kind, () -> {
            assertThrows(
                    NoFunds.class,
                    () -> run(wallet -> {
                        wallet.deposit(wallet("bob").deposit(1));
                        Invocation.of(wallet("bob"), bob -> bob.withdraw(2))
                                .ask()
                                .join();
                    }));
            assertEquals(0, ada.getBalance());
            assertTells(() -> run(wallet -> wallet("ada").deposit(1)), Code.FAILED, "its own Wallet.deposit");
            assertEquals(0, ada.getBalance());
        });
    }

    @EntityName("wallets")
    interface Notebook {
        void note(String text);
    }

    @EntityOptions(partitions = 2)
    static class NotebookEntity extends Entity<Notebook> implements Notebook {
        String balance = "";

        public void note(String text) {
            balance = text;
        }
    }

    @Test
    void aStateThatDoesNotFitFailsEachCallAndNamesItsField() throws Exception {
        TestKit.run(1, made -> {
            kit = made;
            system = ActorSystem.start(config());
            system.host(Notebook.class, NotebookEntity::new);
            system.entity(Notebook.class, "ada", LONG).note("seven");
            crashAndStart();
            for (int i = 0; i < 2; i++) {
                assertTells(() -> ada.deposit(1), Code.TYPE_MISMATCH, "balance");
            }
            assertEquals(0, starts.get());
        });
    }

    @EntityName("wallets")
    interface Purse {
        void fill();
    }

    static class PurseEntity extends Entity<Purse> implements Purse {
        long balance;

        public void fill() {
            balance = 7;
        }
    }

    @Test
    void aSpawnedClassIsDurableAndKeepsItsStateWhenItIsRenamedInTheCode() throws Exception {
        TestKit.run(1, made -> {
            ActorSystem.start(config())
                    .spawn(Purse.class, PurseEntity::new, "ada")
                    .fill();
            made.crash(1);
            assertEquals(
                    8,
                    ActorSystem.start(config())
                            .spawn(Wallet.class, WalletEntity::new, "ada")
                            .deposit(1));
        });
    }

    @Test
    void aSingletonIsDurableAndGetsPosts() throws Exception {
        inKit(Kind.DURABLE, () -> {
            Props props = Props.singleton(Wallet.class, WalletEntity::new);
            Wallet till = system.spawn(props, "till").as(Wallet.class, LONG);
            run(wallet -> wallet.context().post(till, other -> other.deposit(2)));
            script = wallet -> wallet.context().post(wallet.context().self(), self -> self.deposit(1));
            till.run();
            kit.advance(LONG);
            crashAndStart();
            assertEquals(3, system.spawn(props, "till").as(Wallet.class, LONG).getBalance());
        });
    }

    @Test
    void aDirectCallSharesWhatCannotChangeAndCopiesTheRest() {
        try (ActorSystem local = ActorSystem.start(ContractTest.local())) {
            Wallet plain = local.spawn(inMemory()).as(Wallet.class, LONG);
            String text = "the same object";
            plain.note(text);
            assertSame(text, plain.getNotes().get(0));
            plain.getNotes().clear();
            assertEquals(List.of(text), plain.getNotes());
            assertThrows(NoFunds.class, () -> plain.withdraw(1));
            assertEquals(List.of(text), plain.getNotes());
            assertNull(Invocation.ofVoid(plain, Wallet::run).ask().join());
            assertEquals(
                    LongStream.rangeClosed(1, 500).boxed().toList(),
                    plain.count(500).toList());
        }
    }

    @Test
    void aMethodThatReturnsAfterItsCallerHasGivenUpIsStored(@TempDir Path folder) {
        try (ActorSystem local =
                ActorSystem.start(ContractTest.local().set("store.url", "sqlite:" + folder.resolve("motet.db")))) {
            Wallet durable = local.spawn(Props.of(Wallet.class, WalletEntity::new), "ada")
                    .as(Wallet.class, LONG);
            for (boolean throwsCancel : new boolean[] {false, true}) {
                Semaphore begun = new Semaphore(0);
                script = wallet -> {
                    wallet.deposit(1);
                    begun.release();
                    Await.until(wallet.context().call()::isCanceled, LONG);
                    if (throwsCancel) {
                        wallet.context().call().throwIfCanceled();
                    }
                };
                CompletableFuture<Void> call =
                        Invocation.ofVoid(durable, Wallet::run).ask();
                begun.acquireUninterruptibly();
                call.cancel(false);
                assertEquals(1, durable.getBalance());
            }
        }
    }

    @Test
    void methodsThatWaitForOthersDoNotTakeAllThreads() throws Exception {
        int count = Pool.MOST + 20;
        try (ActorSystem local = ActorSystem.start(ContractTest.local())) {
            List<ActorRef> callers = new ArrayList<>();
            // It replies only when all wait, for which it needs a thread too.
            Actor gate = (context, message) -> {
                callers.add(context.sender());
                if (callers.size() == count) {
                    callers.forEach(caller -> caller.tell(new Message("wallets.run.reply", Map.of())));
                }
            };
            Wallet other = local.spawn(Props.of(() -> gate)).as(Wallet.class, Duration.ofSeconds(60));
            script = wallet -> other.run();
            Props props = inMemory();
            IntStream.range(0, count)
                    .mapToObj(i -> Invocation.ofVoid(local.spawn(props).as(Wallet.class, LONG), Wallet::run)
                            .ask())
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }
}
