// Strict readers, arrays and schemas. tests/vectors/contracts.tsv has the verdicts of all languages.
#include "support.h"

#include <motet/msgpack.hpp>
#include <motet/testkit.hpp>

#include <algorithm>
#include <array>
#include <deque>
#include <fstream>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <sstream>
#include <variant>

namespace contract {

struct Transfer {
    std::string account_id;
    std::int64_t amount = 0;
    std::int32_t retries = 3;
    std::optional<std::string> note = "not a default";
    MOTET_FIELDS(account_id, amount, retries, note)
    MOTET_DEFAULTS(retries)
    MOTET_NAMES(amount, .name = "amount_cents", .was = {"cents"})
};

enum class Color { red, green };
MOTET_ENUM(Color, red, green)
enum class Finish { matte, high_gloss, other };
MOTET_ENUM(Finish, matte, high_gloss, other)
MOTET_ENUM_FALLBACK(Finish, other)

struct Paint {
    Color color{};
    Finish finish{};
    MOTET_FIELDS(color, finish)
};

struct Deposit {
    std::int64_t amount = 0;
    MOTET_FIELDS(amount)
};
struct Withdraw : Deposit {};
struct Booking {
    std::variant<Deposit, Withdraw> step;
    MOTET_FIELDS(step)
};

struct Opened {
    std::string by;
    MOTET_FIELDS(by)
};
struct OtherEvent {
    MOTET_TAG("Unknown")
    MOTET_FALLBACK()
};
struct Audit {
    std::variant<Opened, OtherEvent> event;
    MOTET_FIELDS(event)
};

struct Item {
    std::string name;
    std::int32_t count = 1;
    MOTET_FIELDS(name, count)
    MOTET_DEFAULTS(count)
};
struct Basket {
    std::vector<Item> items;
    std::map<std::string, double> prices;
    bool open = false;
    std::vector<std::uint8_t> seal;
    MOTET_FIELDS(items, prices, open, seal)
};

struct Image {
    motet::Array<float, 2> pixels;
    MOTET_FIELDS(pixels)
};
struct Tensor {
    motet::AnyArray values;
    MOTET_FIELDS(values)
};

struct Balance {
    std::int64_t cents = 0;
    MOTET_FIELDS(cents)
};
struct Pay {
    std::int64_t cents = 0;
    MOTET_FIELDS(cents)
};
struct Notice {};

template <class Value> struct Page {
    std::vector<Value> items;
    MOTET_FIELDS(items)
};

struct Point {
    int x = 0;
};

inline int next_serial() {
    static int serial = 0;
    return ++serial;
}

// Has every other kind of type.
struct Kinds {
    std::variant<std::monostate, double, std::string, std::vector<float>, Deposit, Pay> choice;
    std::variant<std::int32_t, Item, motet::AnyArray> single;
    Page<Item> items;
    Page<Color> colors;
    std::unique_ptr<Kinds> next;
    std::tuple<std::set<std::uint16_t>, std::chrono::seconds, std::chrono::sys_seconds> parts;
    Point point;
    Item item{"outer", 5};
    int serial = next_serial();
    motet::Ref owner;
    MOTET_FIELDS(choice, single, items, colors, next, parts, point, item, serial, owner)
    MOTET_DEFAULTS(item, serial, owner)
};

struct Shelf {
    Item item{"outer", 5};
    std::shared_ptr<Shelf> next;
    MOTET_FIELDS(item, next)
};

}  // namespace contract

template <> struct msgpack::adaptor::pack<contract::Point> {
    template <class Packer> Packer &operator()(Packer &packer, contract::Point point) const {
        return packer.pack(point.x);
    }
};
MOTET_ADAPTED(contract::Point);

MOTET_MESSAGE(contract::Transfer, "contract.Transfer");
MOTET_MESSAGE(contract::Paint, "contract.Paint");
MOTET_MESSAGE(contract::Booking, "contract.Booking");
MOTET_MESSAGE(contract::Audit, "contract.Audit");
MOTET_MESSAGE(contract::Basket, "contract.Basket");
MOTET_MESSAGE(contract::Image, "contract.Image");
MOTET_MESSAGE(contract::Tensor, "contract.Tensor");
MOTET_MESSAGE(contract::Pay, "contract.Pay", .was = {"contract.Charge", "contract.Debit"});
MOTET_MESSAGE(contract::Balance, "contract.Balance");
MOTET_MESSAGE(contract::Notice, "contract.Notice", .receive_only = true);
MOTET_MESSAGE(contract::Kinds, "contract.Kinds");

namespace contract {
namespace {

using Row = std::vector<std::string>;

std::vector<Row> read_rows(const std::string &name) {
    std::ifstream file("tests/vectors/" + name);  // tests run in the root of the repository
    std::vector<Row> rows;
    for (std::string line; std::getline(file, line);) {
        std::istringstream columns(line);
        Row row;
        for (std::string column; std::getline(columns, column, '\t');) {
            row.push_back(column);
        }
        if (!line.starts_with("#")) {
            rows.push_back(row);
        }
    }
    return rows;
}

template <class Value> std::string written(const Value &value, bool for_json = false) {
    return motet::detail::encode(value, "test", hex, for_json);
}

// Uses the reader alone, without the engine.
template <class Value> Value read(const std::string &digits) {
    return motet::detail::decode<Value>(nullptr, bytes_of(digits), "test");
}

// The reader only notices a field that may be misspelled, and leaves the verdict to the engine.
template <class Value> bool has_doubt(const std::string &digits) {
    Value value{};
    bool found = false;
    motet::detail::decode_into(value, nullptr, bytes_of(digits), "test", &found);
    return found;
}

template <class T> bool check_row(const Row &row) {
    if (row[0] != motet::message_name<T>::value) {
        return false;
    }
    SCOPED_TRACE(row[0] + ": " + row[1]);
    if (row[3] == "fits") {
        EXPECT_EQ(written(read<T>(row[2])), row[4]);
    } else {
        EXPECT_TRUE(row[1].starts_with("misspelled") ? has_doubt<T>(row[2]) : error_of([&] {
                                                                                  return read<T>(row[2]);
                                                                              }).starts_with("TYPE_MISMATCH"));
        EXPECT_EQ(error_of([&] { return motet::detail::decode_message<T>(nullptr, bytes_of(row[2])); }),
                  "TYPE_MISMATCH: " + row[4]);
    }
    return true;
}

template <class... T> bool check_row_of(const Row &row) { return (check_row<T>(row) || ...); }

motet::Code declare(const motet::System &system, const std::string &schema) {
    motet_error_t *error = motet_system_declare(system.get(), schema.c_str());
    const auto code = static_cast<motet::Code>(motet_error_code(error));
    motet_error_free(error);
    return code;
}

motet::Config bare() { return motet::Config::with_messages<>().set("remote.enabled", "off").set("log.level", "off"); }

TEST(CppContracts, VectorsGetTheirVerdicts) {
    const std::vector<Row> rows = read_rows("contracts.tsv");
    EXPECT_GT(rows.size(), 60u);
    for (const Row &row : rows) {
        EXPECT_TRUE((check_row_of<Transfer, Paint, Booking, Audit, Basket, Image, Tensor>(row))) << row[0];
    }
}

TEST(CppContracts, StructsHaveTheSchemasOfTheVectors) {
    motet::System system(quiet());
    const std::string before = system.schemas();
    const std::vector<Row> rows = read_rows("schemas.tsv");
    EXPECT_GE(rows.size(), 7u);
    for (const Row &row : rows) {
        EXPECT_TRUE(contains(before, '"' + row[0] + '"')) << "declared before its first use";
        EXPECT_EQ(declare(system, row[1]), motet::Code::ok) << row[0];
    }
}

TEST(CppContracts, SchemasDescribeEveryKindOfType) {
    motet::System system(quiet());
    EXPECT_EQ(declare(system, R"({"name": "contract.Kinds", "type": {"record": "Kinds"}, "records": {
        "Kinds": [
            {"name": "choice", "type": {"optional": {"either": ["f64", "text", {"list": "f32"},
                {"union": {"Deposit": {"record": "Deposit"}, "contract.Pay": {"record": "Pay"}}}]}}},
            {"name": "single", "type": {"either": ["i32", {"record": "Item"}, {"array": "any"}]}},
            {"name": "items", "type": {"record": "Items"}},
            {"name": "colors", "type": {"record": "Colors"}},
            {"name": "next", "type": {"optional": {"record": "Kinds"}}},
            {"name": "parts", "type": {"tuple": [{"set": "u16"}, "duration", "time"]}},
            {"name": "point", "type": "any"},
            {"name": "item", "type": {"record": "Item"}, "default": {"name": "outer", "count": 5}},
            {"name": "serial", "type": "i32", "computed-default": true, "varies": true},
            {"name": "owner", "type": "ref", "computed-default": true}],
        "Deposit": [{"name": "amount", "type": "i64"}],
        "Pay": [{"name": "cents", "type": "i64"}],
        "Item": [{"name": "name", "type": "text"}, {"name": "count", "type": "i32", "default": 1}],
        "Items": [{"name": "items", "type": {"list": {"record": "Item"}}}],
        "Colors": [{"name": "items", "type": {"list": {"enum": ["red", "green"]}}}]}})"),
              motet::Code::ok);
    EXPECT_EQ(declare(system, R"({"name": "contract.Pay", "was": ["contract.Charge", "contract.Debit"],
        "type": {"record": "Pay"}, "records": {"Pay": [{"name": "cents", "type": "i64"}]}})"),
              motet::Code::ok);
    EXPECT_TRUE(contains(motet::detail::schema_of<Notice>(), R"("receive-only":true)"));
}

TEST(CppContracts, OtherTypesAreDeclaredAtTheirFirstUse) {
    motet::System system(bare());
    motet::Probe probe(system);
    EXPECT_FALSE(contains(system.schemas(), "contract.Paint"));
    EXPECT_EQ(probe.ref().tell(Paint{}), motet::Code::ok);
    EXPECT_TRUE(contains(system.schemas(), "contract.Paint"));
    EXPECT_EQ(declare(system, R"({"name": "contract.Booking", "type": "text"})"), motet::Code::ok);
    EXPECT_EQ(probe.ref().tell(Booking{}), motet::Code::already_exists);
}

TEST(CppContracts, UnusedTypeIsComparedBeforeTheJoin) {
    motet::TestKit kit;
    const auto start = [&](motet::Config config, int node) {
        config.set("log.level", "off").set("system.name", "Kit").set("messages.contracts", "refuse");
        return kit.start(config.set("cluster.seed-nodes", "motet.tcp://Kit@10.0.0.1:2551"), node);
    };
    const motet::System seed = start(motet::Config::with_messages<>(), 1);
    ASSERT_EQ(declare(seed, R"({"name": "contract.Paint", "type": {"record": "Paint"},
        "records": {"Paint": [{"name": "color", "type": "i32"}, {"name": "finish", "type": "text"}]}})"),
              motet::Code::ok);
    seed.cluster().wait_up(patience);
    const motet::System without = start(motet::Config::with_messages<Transfer>(), 2);
    without.cluster().wait_up(patience);
    const motet::System with_all = start(motet::Config(), 3);
    const std::string error = error_of([&] { with_all.wait_closed(patience); });
    EXPECT_TRUE(error.starts_with("INCOMPATIBLE")) << error;
    EXPECT_EQ(motet::Probe(without).ref().tell(Paint{}), motet::Code::incompatible);
}

TEST(CppContracts, VariantsAreToldApartByEncoding) {
    using Choice = decltype(Kinds::choice);
    EXPECT_EQ(read<Choice>("c0").index(), 0u);
    EXPECT_EQ(std::get<double>(read<Choice>("07")), 7.0);
    EXPECT_EQ(std::get<std::string>(read<Choice>("a178")), "x");
    EXPECT_EQ(std::get<3>(read<Choice>(written(motet::Array<float>({1}, {1.5})))), std::vector<float>{1.5});
    EXPECT_EQ(written(Choice(Pay{5})), "82a52474797065ac636f6e74726163742e506179a563656e747305");
    EXPECT_EQ(std::get<Pay>(read<Choice>(written(Choice(Pay{5})))).cents, 5);
    EXPECT_EQ(error_of([] { return read<Choice>("c3"); }),
              "TYPE_MISMATCH: test: a member of the variant is expected, not a boolean");

    using Single = decltype(Kinds::single);
    EXPECT_EQ(written(Single(Item{"tea"})), written(Item{"tea"})) << "one struct needs no tag";
    EXPECT_EQ(read<Single>(written(Item{"tea"})).index(), 1u);
    EXPECT_EQ(read<Single>(written(motet::AnyArray())).index(), 2u);
}

TEST(CppContracts, NestedStructGetsItsOwnDefaults) {
    const auto shelf = read<Shelf>("82a46974656d81a46e616d65a161a46e65787481a46974656d81a46e616d65a162");
    EXPECT_EQ(shelf.item.count, 1);
    ASSERT_TRUE(shelf.next);
    EXPECT_EQ(shelf.next->item.name, "b");
    EXPECT_FALSE(shelf.next->next);
    shelf.next->next = shelf.next;
    EXPECT_TRUE(contains(error_of([&] { return written(shelf); }), "nested deeper than 64"));
    shelf.next->next = nullptr;
}

TEST(CppArrays, ElementsAreTakenFromAnyLayout) {
    std::vector<float> values{1, 2, 3, 4, 5, 6};
    const float *first = values.data();
    const motet::Array<float, 2> rows({2, 3}, std::move(values));
    EXPECT_EQ(rows.values().data(), first) << "a moved vector is not copied";
    EXPECT_EQ(rows(1, 0), 4);
    EXPECT_EQ(motet::Array<float>({3, 2}, first, {1, 3}), motet::Array<float>({3, 2}, {1, 4, 2, 5, 3, 6}));
    EXPECT_EQ(motet::Array<float>({2, 2}, first + 5, {0, -2}), motet::Array<float>({2, 2}, {6, 4, 6, 4}));
    EXPECT_EQ((motet::Array<double, 0>()()), 0.0);
    const motet::Array<bool> flags({3}, {true, false, true});
    EXPECT_EQ(hex(flags.bytes()), "010001");
    EXPECT_EQ(read<motet::Array<bool>>(written(flags)), flags);
    const motet::Array<motet::BFloat16> half({1}, {{0x3f80}});
    EXPECT_TRUE(read<motet::AnyArray>(written(half)).is<motet::BFloat16>());
}

TEST(CppArrays, LargeArrayIsAViewOfItsPayload) {
    const motet::Array<float> sent({100'000}, std::vector<float>(100'000, 1.5F));
    const std::vector<std::uint8_t> bytes = bytes_of(written(sent));
    motet_payload_t *payload = motet_payload_new(bytes.size());
    std::uint8_t *data = motet_payload_data(payload);
    std::copy(bytes.begin(), bytes.end(), data);
    const motet::AnyArray view(motet::DType::f32, sent.shape(), std::span(data, bytes.size()).last(400'000));
    motet_payload_free(payload);
    EXPECT_EQ(view.bytes().data(), data + 64);
    EXPECT_EQ(view, sent);
    EXPECT_EQ(read<motet::Array<float>>(written(sent)), sent);
}

TEST(CppArrays, MistakesAreNamed) {
    const motet::Array<float> row({2}, {1, 2});
    EXPECT_EQ(error_of([] { return motet::Array<float>({3}, {1, 2}); }),
              "INVALID: the shape does not fit 8 bytes of f32");
    EXPECT_EQ(error_of([&] { return motet::Array<float, 2>(row); }),
              "TYPE_MISMATCH: an array of rank 2 is expected, not one of rank 1");
    EXPECT_EQ(error_of([&] { return motet::Array<double>(row); }),
              "TYPE_MISMATCH: an array of f64 is expected, not one of f32");
    EXPECT_EQ(error_of([&] { return row(-1); }), "INVALID: axis 0 has the length 2, and no index -1");
    EXPECT_EQ(error_of([] { return written(Image{}, true); }),
              "INVALID: a message cannot be sent: test.pixels: JSON has no arrays; remove +json from the name of the "
              "message");
    EXPECT_EQ(error_of([&] { return read<OtherEvent>(written(row)); }),
              "TYPE_MISMATCH: test: a map is expected, not an array");
}

TEST(CppArrays, ListsOfNumbersReadRankOne) {
    const std::string row = written(motet::Array<std::int16_t>({2}, {7, -7}));
    EXPECT_EQ(read<std::vector<std::int16_t>>(row), (std::vector<std::int16_t>{7, -7}));
    EXPECT_EQ(read<std::deque<std::int16_t>>(row).back(), -7);
    EXPECT_EQ((read<std::array<std::int16_t, 2>>(row)[1]), -7);
    EXPECT_EQ(error_of([&] { return read<std::array<std::int16_t, 1>>(row); }),
              "TYPE_MISMATCH: test: 1 items are expected, not 2");
    EXPECT_EQ(error_of([&] { return read<std::vector<std::int32_t>>(row); }),
              "TYPE_MISMATCH: test: an array of i32 is expected, not one of i16");
    EXPECT_EQ(error_of([] { return read<std::vector<float>>(written(motet::Array<float, 2>())); }),
              "TYPE_MISMATCH: test: an array of rank 1 is expected, not one of rank 2");
}

TEST(CppArrays, LargeArrayArrivesAligned) {
    motet::System system(quiet());
    const motet::Ref echo =
        system.spawn(motet::actor([](motet::Context &context, const Tensor &tensor) { context.reply(tensor); }));
    const motet::Array<double> sent({1000, 100}, std::vector<double>(100'000, 0.1));
    const motet::Array<double, 2> back(echo.ask<Tensor>(Tensor{sent}, patience).get().values);
    EXPECT_TRUE(back == sent);
    EXPECT_EQ(reinterpret_cast<std::uintptr_t>(back.values().data()) % alignof(double), 0u);
}

motet::Props teller() {
    return motet::actor([](motet::Context &, const Pay &pay) { return Balance{pay.cents}; });
}

TEST(CppContracts, FormerNamesOfATypeAreRead) {
    motet::System system(quiet());
    motet::Probe probe(system);
    const std::vector<std::uint8_t> payload = bytes_of(written(Pay{5}));
    const motet_type_t former = motet_system_type(system.get(), "contract.Debit");
    const auto tell_former = [&](const motet::Ref &target) {
        motet_ref_tell(target.get(), probe.ref().get(), former, payload.data(), payload.size());
    };
    tell_former(system.spawn(teller()));
    EXPECT_EQ(probe.expect<Balance>(patience).cents, 5);
    tell_former(probe.ref());
    EXPECT_EQ(probe.expect<Pay>(patience).cents, 5);
    system.events().subscribe<Pay>(probe.ref());
    EXPECT_EQ(motet_system_publish(system.get(), nullptr, former, payload.data(), payload.size()), 1);
    system.events().unsubscribe<Pay>(probe.ref());
    EXPECT_EQ(motet_system_publish(system.get(), nullptr, former, payload.data(), payload.size()), 0);
    EXPECT_EQ((motet::map::Entry{"key", "contract.Charge", payload, system.get()}.value<Pay>().value().cents), 5);
}

}  // namespace
}  // namespace contract
