// Classes with methods, as far as C++ has rules of its own. tests/vectors/methods.tsv has those of all languages, and
// tests/polyglot/methods the calls between languages.
#include "support.h"

#include <motet/testkit.hpp>

#include <functional>
#include <map>
#include <set>
#include <stdexcept>
#include <unordered_set>

namespace methods_test {

using Context = const motet::EntityContext;

MOTET_REFUSAL(NoFunds);

// What a caller knows. None of these methods is defined, so this file links only if a caller needs no definition.
struct Account : motet::Entity {
    std::int64_t add(std::int64_t amount, const std::string &note);
    std::int64_t get_Balance();
    void run();
    std::int64_t run_after(const motet::Ref &asked);
    motet::Generator<std::int64_t> count(int up_to);

    MOTET_METHODS(Account, "accounts", (add, amount, note), (get_Balance), (run), (run_after, asked), (count, up_to))
    MOTET_PARAMETER_DEFAULT(add, note, "none")
    MOTET_PARAMETER_NAMES(add, amount, .was = {"cents"})
};

// Each test decides what run() and the other handlers do.
struct Hosted;
struct Script {
    std::function<void(Hosted &, Context &)> run = [](Hosted &, Context &) {}, receive = run, start = run, stop = run;
    int instances = 0;
    int added_by_item = 0;
};

struct Hosted : Account {
    explicit Hosted(Script *given) : script(given) { ++script->instances; }

    std::int64_t add(std::int64_t amount, std::string note) {
        notes.insert(std::move(note));
        return balance += amount;
    }
    std::int64_t get_Balance() const { return balance; }
    void run() { script->run(*this, context()); }

    motet::Coroutine<std::int64_t> run_after(const motet::Ref &asked) {
        balance += 100;
        co_await asked.ask<Ping>(Ping{}, patience);
        run();
        co_return balance;
    }

    motet::Generator<std::int64_t> count(int up_to) {
        for (int item = 1; item <= up_to; ++item) {
            balance += script->added_by_item;
            co_yield item;
        }
        run();
    }

    using Messages = motet::Messages<Number, motet::PreStart, motet::PostStop>;
    void receive(const Number &number) {
        balance = number.number;
        script->receive(*this, context());
    }
    void receive(const motet::PreStart &) { script->start(*this, context()); }
    void receive(const motet::PostStop &) { script->stop(*this, context()); }

    std::int64_t balance = 1;
    std::unordered_set<std::string> notes;
    std::optional<motet::RefTo<Account>> partner;
    Script *script;
    int cache = 0;
    MOTET_FIELDS(balance, notes, partner)
    MOTET_CONSTANT_DEFAULTS(balance, notes, partner)
    MOTET_NOT_SENT(script, cache)
    MOTET_OPTIONS(Hosted, .partitions = 2)
};

struct InMemory : Hosted {
    using Hosted::Hosted;
    MOTET_OPTIONS(InMemory, .durable = false)
};

void refuse(Hosted &account, Context &) {
    account.balance += 1000;
    ++account.cache;
    throw NoFunds("only 1 left");
}

void fail(Hosted &account, Context &) {
    account.balance += 1000;
    throw std::runtime_error("bug");
}

template <class Call> std::string refusal_of(Call call) {
    try {
        call();
    } catch (const NoFunds &refusal) {
        return refusal.text();
    } catch (const motet::Refusal &refusal) {
        return "unknown " + refusal.name() + ", " + refusal.text();
    }
    return "no refusal";
}

class CppMethods : public testing::Test {
  protected:
    static motet::Config config() {
        return motet::Config::with_messages<>().set("cluster.url", "sqlite:test.db").set("log.level", "off");
    }

    void start() {
        probe.reset();
        system.reset();
        system.reset(new motet::System(kit.start(config())));
        probe.emplace(*system);
        ada = system->entity<Account>("ada");
    }

    template <class Class = Hosted> void host(const motet::HostOptions &options = {}) {
        start();
        system->host(motet::actor<Class>(&script), options);
    }

    void crash_and_host() {
        kit.crash(1);
        host();
    }

    std::int64_t add(std::int64_t amount) { return ada.call<&Account::add>(amount).ask(patience).get(); }
    std::int64_t balance() { return ada.call<&Account::get_Balance>().ask(patience).get(); }
    std::int64_t stored_keys() { return std::ssize(system->stored_keys("accounts", {}, patience).get().keys); }

    void run(std::function<void(Hosted &, Context &)> body) {
        script.run = std::move(body);
        ada.call<&Account::run>().ask(patience).get();
    }

    std::int64_t sum_of_stream(int up_to) {
        std::int64_t sum = 0;
        auto items = ada.call<&Account::count>(up_to).stream(patience);
        while (const auto item = items.next().get()) {
            sum += *item;
        }
        return sum;
    }

    Script script;
    motet::TestKit kit;
    std::unique_ptr<motet::System> system;
    std::optional<motet::Probe> probe;
    motet::RefTo<Account> ada;
};

TEST_F(CppMethods, FieldsOutliveACrashAndReadsWriteNothing) {
    host();
    EXPECT_EQ(balance(), 1);
    run([](Hosted &account, Context &) { ++account.cache; });
    EXPECT_EQ(stored_keys(), 0);
    for (int note = 0; note < 20; ++note) {
        ada.call<&Account::add>(1, std::to_string(note)).ask(patience).get();
    }
    run([](Hosted &account, Context &context) { account.partner = context.entity<Account>(7); });
    crash_and_host();
    EXPECT_EQ(balance(), 21);
    kit.store_away(true);  // a save would now hold back the reply
    run([&](Hosted &account, Context &context) {
        EXPECT_EQ(context.key(), "ada");
        EXPECT_EQ(account.partner, system->entity<Account>("7"));
        EXPECT_EQ(account.notes.size(), 20u);
        EXPECT_EQ(account.cache, 0);
    });
    kit.store_away(false);
}

struct Customer : motet::Entity {
    int visits = 1;
    MOTET_FIELDS(visits)

    using Messages = motet::Messages<motet::PostStop>;
    void receive(const motet::PostStop &) {}

    void visit() { ++visits; }
    void leave() { context().delete_state(); }
    int look() const { return 0; }
    motet::Generator<int> show() const { co_return; }
    MOTET_METHODS(Customer, "customers", (visit), (leave), (look), (show))
};

// The next release, which gains a field with a computed default.
struct WithCode : Customer {
    static inline int codes = 0;
    int code = ++codes;
    MOTET_FIELDS(visits, code)

    int look() const { return code; }
    motet::Generator<int> show() const { co_yield code; }
};

struct WithContext : WithCode {
    explicit WithContext(motet::Context &) {}
};

TEST_F(CppMethods, ComputedDefaultIsStoredBeforeACallerSeesIt) {
    const auto deploy = [&](auto props) {
        start();
        system->host(std::move(props));
    };
    const auto customer = [&](const std::string &key) { return system->entity<Customer>(key); };
    const auto look = [&](const char *key) { return customer(key).call<&Customer::look>().ask(patience).get(); };
    deploy(motet::actor<Customer>());
    customer("old").call<&Customer::visit>().ask(patience).get();
    customer("older").call<&Customer::visit>().ask(patience).get();
    look("reader");

    deploy(motet::actor<WithCode>());
    customer("gone").call<&Customer::leave>().ask(patience).get();
    customer("back").call<&Customer::leave>().ask(patience).get();
    std::vector<int> seen{look("back"), look("new"), look("old")};
    seen.push_back(customer("stream").call<&Customer::show>().stream(patience).next().get().value());
    deploy(motet::actor<WithContext>());
    seen.insert(seen.end(), {look("newer"), look("older")});

    deploy(motet::actor<WithCode>());
    EXPECT_EQ(system->stored_keys("customers", {}, patience).get().keys,
              (std::vector<std::string>{"back", "new", "newer", "old", "older", "stream"}));
    EXPECT_EQ(seen,
              (std::vector{look("back"), look("new"), look("old"), look("stream"), look("newer"), look("older")}));
}

int this_year = 0;

struct Dated {
    int year = this_year;
    std::map<std::string, int> counts;
    MOTET_FIELDS(year, counts)
    MOTET_DEFAULTS(year)
};

struct WithConstants : Customer {
    std::string status = "a text that is too long for the string itself";
    std::vector<int> sizes{1, 2};
    motet::RowList<int> lines;
    MOTET_FIELDS(visits, status, sizes)
    MOTET_ROWS(lines)
};

struct WithYear : motet::Entity {
    std::map<std::string, int> counts;
    std::optional<motet::Ref> friend_;
    std::variant<std::monostate, std::set<int>> choice;
    std::vector<bool> flags;
    std::string name;
    Dated since;
    MOTET_FIELDS(counts, friend_, choice, flags, name, since)

    int look() const { return since.year; }
    MOTET_METHODS(WithYear, "years", (look))
};

TEST_F(CppMethods, OnlyAConstantExpressionIsAConstantDefault) {
    const auto look = [&](const char *key, int year) {
        start();
        this_year = year;
        system->host<WithYear>();
        return system->entity<WithYear>(key).call<&WithYear::look>().ask(patience).get();
    };
    EXPECT_EQ(look("zero", 0), 0);
    EXPECT_EQ(look("zero", 2027), 0);
    EXPECT_EQ(look("ada", 2027), 2027);
    EXPECT_EQ(look("ada", 2028), 2027);

    system->host(motet::actor<WithConstants>());
    system->entity<Customer>("reader").call<&Customer::look>().ask(patience).get();
    EXPECT_TRUE(system->stored_keys("customers", {}, patience).get().keys.empty());
}

using Shared = std::shared_ptr<int>;
const Shared outside = std::make_shared<int>(0);

struct Holder {
    std::optional<std::pair<int, Shared>> pair{{0, outside}};
    MOTET_FIELDS(pair)
};

struct Sharer : Customer {
    Shared a = outside;
    std::vector<Shared> list{a, a};
    std::map<int, std::variant<std::string, Holder>> map{{0, Holder()}};
    MOTET_FIELDS(visits, a, list, map)

    Shared &inner() { return std::get<Holder>(map[0]).pair->second; }
    void visit() { a = list[0] = list[1] = inner() = outside; }  // the encoding stays as it is
    void leave() {
        visit();
        throw NoFunds("refused");
    }
    int look() {
        ++*a;
        return *list[0] + *list[1] + *inner() + *outside;
    }
};

TEST_F(CppMethods, NoPointerIsSharedAfterAMethod) {
    start();
    system->host(motet::actor<Sharer>());
    system->entity<Customer>("assigned").call<&Customer::visit>().ask(patience).get();
    EXPECT_THROW(system->entity<Customer>("refused").call<&Customer::leave>().ask(patience).get(), NoFunds);
    for (const char *key : {"default", "assigned", "refused"}) {
        EXPECT_EQ(system->entity<Customer>(key).call<&Customer::look>().ask(patience).get(), 0) << key;
    }
}

struct PlainItem {
    int count = 1;
    MOTET_FIELDS(count)
};

struct CodedItem {
    int count = 1;
    int code = ++WithCode::codes;
    MOTET_FIELDS(count, code)
    MOTET_DEFAULTS(code)
};

struct WithItems : Customer {
    std::vector<PlainItem> items{1};
    MOTET_FIELDS(visits, items)
};

struct WithCodedItems : Customer {
    std::vector<CodedItem> items;
    MOTET_FIELDS(visits, items)

    int look() const { return items.empty() ? 0 : items[0].code; }
};

TEST_F(CppMethods, ComputedDefaultThatAReleaseAddsToAnInnerStructIsStored) {
    const auto look = [&](const char *key) {
        start();
        system->host(motet::actor<WithCodedItems>());
        return system->entity<Customer>(key).call<&Customer::look>().ask(patience).get();
    };
    start();
    system->host(motet::actor<WithItems>());
    system->entity<Customer>("old").call<&Customer::visit>().ask(patience).get();
    const int code = look("old");
    EXPECT_NE(code, 0);
    EXPECT_EQ(look("old"), code);
    EXPECT_EQ(look("reader"), 0);
    EXPECT_EQ(system->stored_keys("customers", {}, patience).get().keys, std::vector<std::string>{"old"});
}

struct WithDatedItems : Customer {
    struct Item {
        int count = 1;
        int year = this_year;
        MOTET_FIELDS(count, year)
        MOTET_DEFAULTS(year)
    };
    std::vector<Item> items;
    MOTET_FIELDS(visits, items)

    int look() const { return items[0].year; }
};

TEST_F(CppMethods, DefaultOfAnInnerStructIsStoredEvenIfItSeldomDiffers) {
    start();
    system->host(motet::actor<WithItems>());
    system->entity<Customer>("old").call<&Customer::visit>().ask(patience).get();
    for (const int year : {2027, 2028}) {
        start();
        this_year = year;
        system->host(motet::actor<WithDatedItems>());
        EXPECT_EQ(system->entity<Customer>("old").call<&Customer::look>().ask(patience).get(), 2027);
    }
}

template <class Line> struct Diary : motet::Entity {
    motet::RowList<Line> lines;
    MOTET_ROWS(lines)

    void write() { lines.append({}); }
    motet::Coroutine<int> count() const { co_return (co_await lines.get(1))->count; }
    MOTET_METHODS(Diary, "diaries", (write), (count))
};

struct ItemOfAFixedYear : WithDatedItems::Item {
    MOTET_CONSTANT_DEFAULTS(year)
};

TEST_F(CppMethods, RowIsNotReadWithADefaultThatMayDifferInTheNextProcess) {
    const auto diary = [&]<class Line>(Line) {
        start();
        system->host<Diary<Line>>();
        return system->entity<Diary<Line>>("ada");
    };
    diary(PlainItem()).call<&Diary<PlainItem>::write>().ask(patience).get();
    EXPECT_EQ(diary(ItemOfAFixedYear()).call<&Diary<ItemOfAFixedYear>::count>().ask(patience).get(), 1);
    EXPECT_THROW(diary(WithDatedItems::Item()).call<&Diary<WithDatedItems::Item>::count>().ask(patience).get(),
                 motet::Error);
}

TEST_F(CppMethods, CallsHaveTheTypesAndSchemasOfAllLanguages) {
    host();
    const auto send = [&](const char *type, const std::string &digits) {
        const std::vector<std::uint8_t> payload = bytes_of(digits);
        motet_future_t *future = nullptr;
        motet::detail::check(motet_ref_ask(ada.get(), motet_system_type(system->get(), type), payload.data(),
                                           payload.size(), 60 * MOTET_SECOND, &future));
        const auto read = [](const motet::Message &reply) {
            return std::string(reply.type_name()) + " " + hex(reply.data());
        };
        return motet::Future<std::string>(system->get(), future, read).get();
    };
    EXPECT_EQ(send("accounts.add", "81a563656e747302"), "accounts.add.reply 81a576616c756503");  // {"cents": 2}
    EXPECT_EQ(send("accounts.getbalance", "80"), "accounts.getbalance.reply 81a576616c756503");
    script.run = [](Hosted &account, Context &) { EXPECT_TRUE(account.notes.contains("none")); };
    EXPECT_EQ(send("accounts.run", "80"), "accounts.run.reply 80");
    EXPECT_TRUE(error_of([&] { return send("accounts.add", "80"); }).starts_with("TYPE_MISMATCH"));

    const std::string known = motet::System(kit.start(quiet(), 2)).schemas();  // of a program that hosts nothing
    for (const char *part : {"Account.get_Balance", "accounts.count.reply", "\"stream\"", "\"none\"", "\"cents\""}) {
        EXPECT_TRUE(contains(known, part)) << part;
    }
    EXPECT_FALSE(contains(known, "partner"));
    EXPECT_TRUE(contains(system->schemas(), "partner"));
}

TEST_F(CppMethods, RefusalKeepsTheMemoryOfEachFieldThatItsMethodHasNotChanged) {
    host();
    run([](Hosted &account, Context &) {
        std::string note = "first";
        note.reserve(1000);  // a decoded copy would have less room
        account.notes.insert(std::move(note));
    });
    EXPECT_EQ(refusal_of([&] { run([](Hosted &, Context &) { throw NoFunds(); }); }), "");
    EXPECT_EQ(refusal_of([&] { run(refuse); }), "only 1 left");
    run([](Hosted &account, Context &) { EXPECT_GE(account.notes.begin()->capacity(), 1000u); });
    EXPECT_EQ(balance(), 1);
}

TEST_F(CppMethods, OnlyTheResultOfAMethodAnswersItsCall) {
    host();
    int runs = 0;
    script.run = [&](Hosted &, Context &context) {
        motet::Context &actor = context.actor();
        for (const std::string &error :
             {error_of([&] { return actor.reply(Number{1}); }), error_of([&] { return actor.reply(1, {}); }),
              error_of([&] { return actor.call().finish(); }), error_of([&] { return actor.sender(); }),
              error_of([&] { return actor.forward(probe->ref()); }), error_of([&] { return actor.stash(); }),
              error_of([&] { return actor.become([](motet::Context &, const Ping &) {}); })}) {
            EXPECT_TRUE(error.starts_with("INVALID_STATE") && contains(error, "return the result")) << error;
        }
        EXPECT_TRUE(context.call().time_left());
        ++runs;
    };
    const motet::Ref echo = system->spawn(motet::actor([](motet::Context &, const Ping &ping) { return ping; }));
    ada.call<&Account::run>().ask(patience).get();
    EXPECT_EQ(ada.call<&Account::run_after>(echo).ask(patience).get(), 101);
    EXPECT_EQ(sum_of_stream(2), 3);
    EXPECT_EQ(runs, 3);
}

TEST_F(CppMethods, ReceiveRepliesThroughTheActorAndAReplyThatCannotBeSentDropsItsStep) {
    host();
    script.receive = [](Hosted &, Context &context) {
        EXPECT_TRUE(error_of([&] { return context.actor().stash(); }).starts_with("INVALID_STATE"));
        context.actor().reply(Text{"done"});
    };
    EXPECT_EQ(ada.ask<Text>(Number{5}, patience).get().text, "done");
    script.receive = [](Hosted &, Context &context) { error_of([&] { context.actor().reply(Text{"\xff"}); }); };
    EXPECT_TRUE(error_of([&] { ada.ask<Text>(Number{6}, patience).get(); }).starts_with("FAILED"));
    EXPECT_EQ(balance(), 5);
}

TEST_F(CppMethods, MethodCannotPostOutsideOfItsStepWithoutAKey) {
    host();
    const auto pay = system->entity<Account>("bob").call<&Account::add>(1);
    run([&](Hosted &, Context &) {
        EXPECT_TRUE(contains(error_of([&] { return pay.post(); }), "context().post()"));
        EXPECT_EQ(error_of([&] { return pay.post({.idempotency_key = "once"}); }), "no error");
    });
}

TEST_F(CppMethods, ErrorOfMotetInAMethodIsABug) {
    host<InMemory>();
    const auto time_out = [](Hosted &, Context &) { throw motet::Error(motet::Code::timeout, "nested"); };
    EXPECT_EQ(error_of([&] { run(time_out); }), "FAILED: motet::Error: TIMEOUT: nested");
    EXPECT_TRUE(error_of([&] { sum_of_stream(1); }).starts_with("FAILED"));
    const motet::Ref failing = system->spawn(motet::actor(
        [](motet::Context &, const Ping &) { throw motet::Error(motet::Code::already_exists, "nested"); }));
    EXPECT_TRUE(error_of([&] { ada.call<&Account::run_after>(failing).ask(patience).get(); }).starts_with("FAILED"));
}

struct Misspelled : Customer {
    MOTET_OPTIONS(Misspelled, .open_to_clients = {"vist"})
};
struct Open : Customer {
    MOTET_OPTIONS(Open, .open_to_clients = {"Visit", "test.Number"})
};

TEST_F(CppMethods, OnlyMethodsAndTypesCanBeOpenToClients) {
    start();
    EXPECT_PRED2(contains, error_of([&] { system->host<Misspelled>(); }), "visit, leave, look");
    system->host<Open>();
}

struct Followed : Customer {
    MOTET_OPTIONS(Followed, .durable = false, .followed = {"state"})
};
struct Unchanged : Followed {};
struct Corrected : Unchanged {
    MOTET_OPTIONS(Corrected, .durable = true)
};

TEST_F(CppMethods, DerivedClassInheritsEachOptionThatItDoesNotOverride) {
    start();
    EXPECT_PRED2(contains, error_of([&] { system->host<Unchanged>(); }), "followed");
    system->host<Corrected>();
    EXPECT_EQ(motet::follow_state<Customer>(system->entity<Customer>("ada")).next().get().value().visits, 1);
}

TEST_F(CppMethods, FunctionsForPlainActorsRefuseAClass) {
    start();
    const motet::Props props = motet::actor<Customer>();
    EXPECT_PRED2(contains, error_of([&] { return motet::entities(props, {.partitions = 2}); }), "MOTET_OPTIONS");
    EXPECT_PRED2(contains, error_of([&] { return system->host("customers", props); }), "MOTET_OPTIONS");
}

struct Usher : motet::Entity {
    Usher(motet::Context &actor, std::vector<std::string> *started) {
        started->push_back(actor.parent().name());
        EXPECT_PRED2(contains, error_of([&] { return actor.become([](motet::Context &, const Ping &) {}); }), "hide");
        EXPECT_PRED2(contains, error_of([&] { return actor.stash(); }), "cannot stash");
    }

    void greet() {}
    MOTET_METHODS(Usher, "ushers", (greet))
    MOTET_OPTIONS(Usher, .role = "door")
};

TEST_F(CppMethods, SingletonHasTheRoleOfItsClassUnlessItNamesOneAndItsConstructorCannotDivertIt) {
    std::vector<std::string> started;
    const motet::System node = kit.start(config().set("cluster.roles", "hall"));
    const auto props = motet::actor<Usher>(&started);
    node.spawn(motet::singleton(props), "door");
    node.spawn(motet::Props(props).set("singleton", "Yes"), "typed");
    node.spawn(motet::singleton(props, {.role = "hall"}), "hall");
    kit.advance(1min);
    EXPECT_EQ(started, std::vector<std::string>{"hall"});
}

TEST_F(CppMethods, StepThatIsDroppedAfterTheReturnLeavesNoTrace) {
    host();
    add(4);
    const auto post_wrongly = [&](Hosted &account, Context &context) {
        account.balance = 500;
        const auto other = context.entity<Account>("bob").call<&Account::run>();
        EXPECT_TRUE(contains(error_of([&] { context.post(other, {.done = other}); }), "must be one of this entity"));
        EXPECT_TRUE(contains(error_of([&] { context.remind("r", other, motet::after(1s)); }), "must be one of this"));
        const auto alien = context.self<Usher>().call<&Usher::greet>();
        for (const std::string &error :
             {error_of([&] { context.remind("r", alien, motet::after(1s)); }),
              error_of([&] { context.post(other, {.failed = alien}); }), error_of([&] { context.post(alien); })}) {
            EXPECT_PRED2(contains, error, "ushers.greet is not a method of accounts");
        }
    };
    EXPECT_TRUE(error_of([&] { run(post_wrongly); }).starts_with("FAILED"));
    EXPECT_EQ(balance(), 5);
    EXPECT_EQ(script.instances, 1);
}

TEST_F(CppMethods, CoroutineIsOneStep) {
    host();
    script.run = [](Hosted &, Context &context) { EXPECT_EQ(context.key(), "ada"); };
    auto result = ada.call<&Account::run_after>(probe->ref()).ask(patience);
    probe->expect<Ping>(patience);
    probe->reply(Ping{});
    EXPECT_EQ(result.get(), 101);

    const motet::Ref refuser =
        system->spawn(motet::actor([](motet::Context &, const Ping &) { throw NoFunds("nested"); }));
    EXPECT_EQ(refusal_of([&] { ada.call<&Account::run_after>(refuser).ask(patience).get(); }), "nested");
    {
        const auto abandoned = ada.call<&Account::run_after>(probe->ref()).ask(patience);
        probe->expect<Ping>(patience);
    }
    EXPECT_EQ(balance(), 101);
    EXPECT_EQ(script.instances, 1);
}

TEST_F(CppMethods, StreamFailsIfItChangesTheFields) {
    host();
    EXPECT_EQ(sum_of_stream(3), 6);
    script.added_by_item = 1;
    EXPECT_PRED2(contains, error_of([&] { sum_of_stream(2); }), "stream");
    script.run = refuse;
    EXPECT_EQ(refusal_of([&] { sum_of_stream(2); }), "only 1 left");
    script.run = fail;
    EXPECT_EQ(error_of([&] { sum_of_stream(2); }), "FAILED: std::runtime_error: bug");
    EXPECT_EQ(ada.call<&Account::count>(1000).stream(patience, {.window = 2}).next().get(), 1);  // the reader leaves
    EXPECT_EQ(add(1), 2);
    EXPECT_EQ(script.instances, 1);
}

TEST_F(CppMethods, CallsOfAnotherNodeCanBePostedRepeatedAndTold) {
    host();
    const motet::System caller = kit.start(config(), 2);
    const auto deposit = caller.entity<Account>("ada").call<&Account::add>(10);
    deposit.post({.idempotency_key = "once", .timeout = patience}).get();
    EXPECT_EQ(deposit.ask({.idempotency_key = "once"}).get(), 11);
    motet::DeadLetterWatch letters(*system);
    deposit.writable().get();
    EXPECT_EQ(deposit.tell(), motet::Code::ok);
    EXPECT_EQ(deposit.ask().get(), 31);
    letters.expect_none(1s);
    ada = caller.entity<Account>("ada");
    EXPECT_EQ(refusal_of([&] { run(refuse); }), "only 1 left");
    EXPECT_EQ(refusal_of([&] { sum_of_stream(2); }), "only 1 left");
    ada = {};
    EXPECT_TRUE(contains(error_of([&] { return ada.call<&Account::run>(); }), "the reference is empty"));
}

TEST_F(CppMethods, HooksAndOtherMessagesAreSaved) {
    host({.passivate_after = 1s});
    ada.tell(Number{5});
    EXPECT_EQ(balance(), 5);
    script.stop = [](Hosted &account, Context &) { account.balance *= 2; };
    kit.advance(5s);
    script.start = [](Hosted &account, Context &) { account.balance += 1; };
    EXPECT_EQ(balance(), 11);
    EXPECT_TRUE(error_of([&] { run(fail); }).starts_with("FAILED"));  // the stop hook of a restart saves nothing
    EXPECT_EQ(balance(), 12);
    script = {};
    crash_and_host();
    EXPECT_EQ(balance(), 12);
}

struct InWords : motet::Entity {
    std::string balance;
    MOTET_FIELDS(balance)

    void visit() { balance = "forty"; }
    MOTET_METHODS(InWords, "words", (visit))
};
struct InNumbers : motet::Entity {
    int balance = 0;
    MOTET_FIELDS(balance)

    void visit() { balance = 40; }
    MOTET_METHODS(InNumbers, "words", (visit))
};

TEST_F(CppMethods, StateOfAnotherClassOrOneThatDoesNotFitFailsEachCall) {
    const auto expect_failures = [](const auto &call, const char *reason) {
        EXPECT_TRUE(error_of(call).starts_with("TYPE_MISMATCH"));
        EXPECT_PRED2(contains, error_of(call), reason);
    };
    start();
    system->spawn(motet::actor<InWords>(), "ada").call<&InWords::visit>().ask(patience).get();

    start();
    const motet::Props props = motet::actor<Hosted>(&script);
    script.instances = 0;
    ada = motet::RefTo<Account>(system->spawn(props, "ada"));
    expect_failures([&] { add(1); }, "not a state of accounts");
    expect_failures([&] { balance(); }, "not a state of accounts");
    EXPECT_EQ(script.instances, 1);

    start();
    const auto numbers = system->spawn(motet::actor<InNumbers>(), "ada");
    expect_failures([&] { numbers.call<&InNumbers::visit>().ask(patience).get(); }, "balance: an integer");
}

TEST_F(CppMethods, SingletonIsDurable) {
    const auto spawn = [&] {
        start();
        const motet::RefTo<Hosted> spawned = system->spawn(singleton(motet::actor<Hosted>(&script)), "treasury");
        ada = motet::RefTo<Account>(spawned);
    };
    spawn();
    run([](Hosted &, Context &context) {
        const auto self = context.self<Account>();
        context.post(self.call<&Account::add>(1), {.done = self.call<&Account::add>(10)});
    });
    kit.crash(1);
    spawn();
    kit.await_until([&] { return balance() == 12; }, patience);
}

TEST_F(CppMethods, EntityInMemoryUndoesTheRefusalOfAStreamAndStoresNothing) {
    host<InMemory>();
    EXPECT_EQ(add(4), 5);
    script.run = refuse;
    EXPECT_EQ(refusal_of([&] { sum_of_stream(2); }), "only 1 left");
    EXPECT_EQ(balance(), 5);
    EXPECT_EQ(script.instances, 1);
    crash_and_host();
    EXPECT_EQ(balance(), 1);
}

TEST_F(CppMethods, ObjectInMemoryKeepsTheWorkOfInterleavedMethods) {
    start();
    const motet::RefTo<InMemory> spawned =
        system->spawn(motet::supervised(motet::actor<InMemory>(&script), {.directive = motet::Directive::resume}));
    ada = motet::RefTo<Account>(spawned);
    script.added_by_item = 1;
    auto items = spawned.call<&Hosted::count>(5).stream(patience, {.window = 1});
    EXPECT_EQ(items.next().get(), 1);
    kit.advance(1s);
    EXPECT_EQ(refusal_of([&] { run(refuse); }), "only 1 left");
    const std::int64_t before = add(100);
    EXPECT_GT(before, 101);
    EXPECT_LT(before, 106);
    EXPECT_EQ(refusal_of([&] {
                  while (items.next().get()) {
                  }
              }),
              "only 1 left");
    EXPECT_EQ(balance(), before);

    const auto spoil = [](Hosted &account, Context &) { account.partner.emplace(); };
    EXPECT_TRUE(contains(error_of([&] { run(spoil); }), "partner"));
    EXPECT_EQ(add(0), before);
}

}  // namespace methods_test
