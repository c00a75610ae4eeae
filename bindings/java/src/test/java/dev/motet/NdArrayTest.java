package dev.motet;

import static dev.motet.CodecTest.assertTells;
import static dev.motet.CodecTest.decode;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.motet.testkit.Probe;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Arrays with a shape and an element type. */
class NdArrayTest {
    private static final NdArray MATRIX =
            NdArray.of(new short[] {1, 2, 3, 4, 5, 6}).reshape(2, 3);

    @Test
    void allLayoutsGiveTheSameArray() {
        byte[] little = HexFormat.of().parseHex("010002000300040005000600");
        assertEquals(ByteBuffer.wrap(little), MATRIX.data());
        assertEquals(MATRIX, NdArray.of(new short[][] {{1, 2, 3}, {4, 5, 6}}));
        assertEquals(MATRIX, NdArray.of(DType.I16, ByteBuffer.wrap(little).order(ByteOrder.LITTLE_ENDIAN), 2, 3));
        ByteBuffer big = ByteBuffer.wrap(HexFormat.of().parseHex("ff000100020003000400050006"))
                .position(1);
        assertEquals(MATRIX, NdArray.of(DType.I16, big, 2, 3));
        assertEquals(1, big.position());
        ByteBuffer columns = ByteBuffer.wrap(HexFormat.of().parseHex("000100040002000500030006"));
        assertEquals(MATRIX, NdArray.strided(DType.I16, columns, new long[] {2, 3}, new long[] {2, 4}));
        assertArrayEquals(
                new short[] {6, 5},
                NdArray.strided(DType.I16, columns.position(10), new long[] {2}, new long[] {-4})
                        .toShorts());
        assertNotEquals(MATRIX, MATRIX.reshape(3, 2));
    }

    @Test
    void largeElementsAreAligned() {
        NdArray array = NdArray.of(new float[100_000]);
        assertEquals(64 + 400_000, Encoder.encode(array).length);
        assertEquals(64 + 400_000, Encoder.encode(List.of("abc", array)).length);
    }

    @Test
    void elementsComeBackAndCannotChange() {
        float[] floats = {1.5f, -0f};
        NdArray array = NdArray.of(floats);
        floats[0] = 0;
        array.toFloats()[0] = 0;
        array.shape()[0] = 0;
        assertTrue(array.data().isReadOnly());
        assertArrayEquals(new long[] {2}, array.shape());
        assertArrayEquals(new float[] {1.5f, -0f}, array.toFloats());
        assertArrayEquals(
                new boolean[] {true, false},
                NdArray.of(new boolean[][] {{true}, {false}}).toBooleans());
        assertArrayEquals(
                new byte[] {-1, 2}, NdArray.of(new byte[][] {{-1}, {2}}).toBytes());
        assertArrayEquals(new int[] {-2}, NdArray.of(new int[] {-2}).toInts());
        assertArrayEquals(
                new long[] {1L << 40}, NdArray.of(new long[] {1L << 40}).toLongs());
        assertArrayEquals(
                new double[] {0.1}, NdArray.of(new double[] {0.1}).reshape().toDoubles());
        assertArrayEquals(new long[] {0, 0}, NdArray.of(new int[0][5]).shape());
        assertEquals(0, NdArray.of(new int[0]).reshape(1L << 62, 1L << 62, 0).size());
    }

    @Test
    void invalidArgumentsAreRejected() {
        assertTells(() -> MATRIX.reshape(4, 2), Code.INVALID, "does not fit 12 bytes of i16");
        assertTells(() -> MATRIX.reshape(-2, -3), Code.INVALID, "does not fit");
        assertTells(() -> MATRIX.toFloats(), Code.INVALID, "f32 is expected, not one of i16");
        assertTells(() -> NdArray.of(new int[][] {{1}, {2, 3}}), Code.INVALID, "rows of length 1");
        assertTells(() -> NdArray.of(new String[] {"a"}), Code.INVALID, "String[]");
        assertTells(() -> NdArray.of(DType.BOOL, ByteBuffer.wrap(new byte[] {2})), Code.INVALID, "0 or 1");
        assertTells(
                () -> NdArray.strided(DType.I16, MATRIX.data(), new long[] {2}, new long[] {11}),
                Code.INVALID,
                "lead out");
        assertTells(
                () -> NdArray.strided(DType.I16, MATRIX.data(), new long[] {1L << 31}, new long[] {0}),
                Code.INVALID,
                "2 GiB");
    }

    record Lists(
            @Nullable float[] floats,
            @Nullable List<Long> longs,
            @Nullable Set<Long> set) {}

    private static Lists lists(String field, NdArray array) {
        return (Lists) decode(Encoder.encode(Map.of(field, array)), Lists.class);
    }

    @Test
    void listsOfNumbersReadArraysOfRankOne() {
        assertArrayEquals(
                new float[] {1, 2},
                lists("floats", NdArray.of(new float[] {1, 2})).floats());
        assertEquals(
                List.of(1L, 2L), lists("longs", NdArray.of(new long[] {1, 2})).longs());
        assertTells(
                () -> lists("floats", NdArray.of(new double[] {1})),
                Code.TYPE_MISMATCH,
                "floats: an array of f32 is expected, not one of f64");
        assertTells(
                () -> lists("floats", NdArray.of(new float[][] {{1}})),
                Code.TYPE_MISMATCH,
                "floats: an array of rank 1");
        assertTells(() -> lists("set", NdArray.of(new long[] {1})), Code.TYPE_MISMATCH, "set: a list is expected");
    }

    @MessageType("array.Frames")
    record Frames(@ArrayOf(dtype = DType.I16, rank = 2) List<NdArray> frames, Object any) {}

    @Test
    void arraysAreValuesOfMessages() {
        try (ActorSystem system = ActorSystem.start(ContractTest.local().register(Frames.class))) {
            Probe probe = new Probe(system);
            Frames small = new Frames(List.of(MATRIX), null);
            probe.ref().tell(small);
            assertSame(small, probe.expect(Frames.class));
            short[] pixels = new short[1 << 20];
            Arrays.fill(pixels, (short) 258);
            Frames large = new Frames(List.of(NdArray.of(pixels).reshape(1024, 1024)), List.of(MATRIX));
            ActorRef echo = system.spawn(Props.of(() -> (context, message) -> context.reply(message)));
            assertEquals(large, echo.ask(large, Duration.ofSeconds(60)).join());
            assertTells(
                    () -> echo.tell(new Frames(List.of(MATRIX.reshape(6)), null)),
                    Code.INVALID,
                    "frames[0]: an array of rank 2");
            assertTells(
                    () -> echo.tell(new Frames(List.of(NdArray.of(new int[1][1])), null)),
                    Code.INVALID,
                    "frames[0]: an array of i16");
            assertTells(
                    () -> echo.tell(new Message("array.Any+json", Map.of("a", MATRIX))),
                    Code.INVALID,
                    "[...]: JSON has no arrays");
        }
    }
}
