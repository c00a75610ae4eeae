package dev.motet;

import static dev.motet.CodecTest.assertTells;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.motet.internal.ffi.Motet;
import dev.motet.testkit.TestKit;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The verdicts and schemas that all languages share: tests/vectors/contracts.tsv and schemas.tsv. */
class ContractTest {
    @MessageType("contract.Transfer")
    record Transfer(
            @Field(name = "account_id") String account,
            @Field(name = "amount_cents", was = "cents") long amount,
            @Field(orElse = "3") int retries,
            Optional<String> note) {}

    enum Color {
        @Field(name = "red")
        RED,
        @Field(name = "green")
        GREEN
    }

    enum Finish {
        @Field(name = "matte")
        MATTE,
        @Field(name = "high_gloss")
        GLOSS,
        @Fallback
        @Field(name = "other")
        OTHER
    }

    @MessageType("contract.Paint")
    record Paint(Color color, Finish finish) {}

    sealed interface Step {}

    record Deposit(long amount) implements Step {}

    record Withdraw(long amount) implements Step {}

    @MessageType("contract.Booking")
    record Booking(Step step) {}

    sealed interface Event {}

    record Opened(String by) implements Event {}

    @Fallback
    record Unknown() implements Event {}

    @MessageType("contract.Audit")
    record Audit(Event event) {}

    record Item(String name, @Field(orElse = "1") int count) {}

    @MessageType("contract.Basket")
    record Basket(List<Item> items, Map<String, Double> prices, boolean open, byte[] seal) {}

    @MessageType("contract.Image")
    record Image(@ArrayOf(dtype = DType.F32, rank = 2) NdArray pixels) {}

    @MessageType("contract.Tensor")
    record Tensor(NdArray values) {}

    private static final Map<String, Class<?>> TYPES = Map.of(
            "contract.Transfer",
            Transfer.class,
            "contract.Paint",
            Paint.class,
            "contract.Booking",
            Booking.class,
            "contract.Audit",
            Audit.class,
            "contract.Basket",
            Basket.class,
            "contract.Image",
            Image.class,
            "contract.Tensor",
            Tensor.class);

    static Config local() {
        return new Config().set("remote.enabled", "off").set("log.level", "off");
    }

    private static List<String[]> rows(String file) throws IOException {
        return Files.readAllLines(Path.of("../../tests/vectors", file)).stream()
                .filter(line -> !line.startsWith("#"))
                .map(line -> line.split("\t"))
                .toList();
    }

    private static ActorSystem start() {
        return ActorSystem.start(local().register(TYPES.values().toArray(Class<?>[]::new)));
    }

    @Test
    void eachPayloadGetsItsVerdict() throws Exception {
        List<String[]> rows = rows("contracts.tsv");
        assertTrue(rows.size() > 60);
        try (ActorSystem system = start()) {
            Types types = system.types();
            for (String[] row : rows) {
                int type = types.number(row[0]);
                byte[] payload = HexFormat.of().parseHex(row[2]);
                if (row[3].equals("fits")) {
                    Object message = types.incoming(type, payload, null);
                    Object direct = types.copy(message, types.budget());
                    assertNotNull(direct, row[1]);
                    assertEquals(
                            row[4],
                            HexFormat.of().formatHex(types.outgoing(message).payload()),
                            row[1]);
                    assertEquals(
                            row[4],
                            HexFormat.of().formatHex(types.outgoing(direct).payload()),
                            row[1]);
                } else {
                    String place = row[4].substring(row[0].length(), row[4].indexOf(':'))
                            .replaceFirst("^\\.", "");
                    if (row[1].startsWith("misspelled")) { // The reader leaves this verdict to the engine.
                        Decoder in = new Decoder(payload, null);
                        in.readPayload(Forms.of(TYPES.get(row[0])));
                        assertTrue(in.hasDoubt(), row[1]);
                    } else {
                        assertTells(() -> CodecTest.decode(payload, TYPES.get(row[0])), Code.TYPE_MISMATCH, place);
                    }
                    MotetException mismatch =
                            assertThrows(MotetException.class, () -> types.incoming(type, payload, null), row[1]);
                    assertEquals(List.of(Code.TYPE_MISMATCH, row[4]), List.of(mismatch.code(), mismatch.getMessage()));
                }
            }
        }
    }

    @Test
    void theRecordsHaveTheSharedSchemas() throws Exception {
        List<String[]> rows = rows("schemas.tsv");
        assertEquals(TYPES.size(), rows.size());
        try (ActorSystem system = start()) {
            for (String[] row : rows) {
                String other = "{\"name\": \"" + row[0] + "\", \"type\": \"text\"}";
                assertTells(() -> Motet.system_declare(system.handle(), other), Code.ALREADY_EXISTS);
                Motet.system_declare(system.handle(), row[1]);
            }
        }
    }

    @MessageType("contract.Transfer")
    record InJavaStyle(
            String accountId,
            @Field(was = "cents") long amountCents,
            @Field(orElse = "3") int retries,
            @Nullable String note) {}

    @Test
    void theStyleOfNamesDoesNotChangeASchema() throws Exception {
        try (ActorSystem system = ActorSystem.start(local().register(InJavaStyle.class))) {
            Motet.system_declare(system.handle(), rows("schemas.tsv").get(0)[1]);
        }
    }

    @MessageType(value = "contract.Query", was = "contract.Question", receiveOnly = true)
    record Query(String text) {}

    @Test
    void aSystemOfTheTestKitExportsItsSchemas() throws Exception {
        TestKit.run(1, kit -> {
            ActorSystem system = ActorSystem.start(local().register(Query.class, Transfer.class));
            assertFalse(system.schemas().contains("contract.Paint"));
            system.spawn(Props.of(() -> (context, message) -> {})).tell(new Paint(Color.RED, Finish.MATTE));
            Map<?, ?> file = (Map<?, ?>)
                    CodecTest.decode(Codecs.fromJson(system.schemas().getBytes(StandardCharsets.UTF_8)), Object.class);
            List<Map<?, ?>> types = ((List<?>) file.get("types"))
                    .stream().<Map<?, ?>>map(type -> (Map<?, ?>) type).toList();
            assertEquals(
                    List.of("contract.Paint", "contract.Query", "contract.Transfer"),
                    types.stream().map(type -> type.get("name")).toList());
            assertEquals(
                    List.of(List.of("contract.Question"), "java", true),
                    List.of("was", "language", "receive-only").stream()
                            .map(types.get(1)::get)
                            .toList());
        });
    }

    @MessageType("contract.Transfer+json")
    record TransferAsJson(String accountId) {}

    @Test
    void asksAndRepliesFailWithTheSentence() {
        try (ActorSystem system = start().register(TransferAsJson.class)) {
            for (String type : List.of("contract.Transfer", "contract.Transfer+json")) {
                Message invalid = new Message(type, Map.of("account_id", 5));
                ActorRef actor = system.spawn(Props.of(() -> (context, message) -> context.reply(invalid)));
                for (Object request : List.of(invalid, new Message("contract.Other", null))) {
                    MotetException mismatch = ActorTest.failure(actor.ask(request, Duration.ofSeconds(60)));
                    assertEquals(Code.TYPE_MISMATCH, mismatch.code());
                    assertTrue(
                            mismatch.getMessage()
                                    .matches(
                                            "(?s).*contract.Transfer.*account_?[iI]d: text is expected, not the given integer.*"),
                            mismatch::getMessage);
                }
            }
        }
    }
}
