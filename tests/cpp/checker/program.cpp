// A program with mistakes that the compiler must find. checker_test.py compiles it once. Each line with "error:" must
// cause exactly one error, which contains the text after it, and all other lines must compile.
#include <motet/testkit.hpp>

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <variant>

using namespace std::chrono_literals;

struct Teller {};
struct Greeting {};
struct Greet {};
struct Stop {};
struct Pay {};
MOTET_MESSAGE(Greeting, "check.Greeting");
MOTET_MESSAGE(Greet, "check.Greet");
MOTET_MESSAGE(Stop, "check.Stop");
MOTET_MESSAGE(Pay, "check.Pay");

struct Nameless {};

void messages(const motet::Ref &ref) {
    (void)ref.ask(Stop{});  // error: the type of the reply is not known
    ref.tell(Nameless{});   // error: give it a name with MOTET_MESSAGE
}

struct Account : motet::Entity {
    int deposit(int amount, const std::string &note, std::optional<int> fee) noexcept;
    motet::Coroutine<> close();
    motet::Generator<int> history() const;
    motet::Generator<bool> changes();
    motet::Generator<float> rates();
    void unlisted();
    MOTET_METHODS(Account, "accounts", (deposit, amount, note, fee), (close), (history), (changes), (rates))
    MOTET_PARAMETER_DEFAULT(deposit, note, "none")
    MOTET_PARAMETER_NAMES(deposit, cents, .was = {"sum"})  // error: does not list this method with this parameter
};
struct Bank : motet::Entity {
    void close();
    MOTET_METHODS(Bank, "banks", (close))
};

motet::Coroutine<> calls(motet::Context &context, motet::RefTo<Account> ada) {
    [[maybe_unused]] int balance = co_await ada.call<&Account::deposit>(1).ask({.idempotency_key = "key"});
    co_await ada.call<&Account::deposit>(short{1}, "rent", 2).post();
    co_await ada.call<&Account::close>().ask(1s);
    [[maybe_unused]] std::optional<int> item = co_await ada.call<&Account::history>().stream().next();
    context.watch(ada);
}

void wrong_calls(const motet::EntityContext &context, motet::RefTo<Account> ada) {
    (void)ada.call<&Account::deposit>("ten");                       // error: does not have the type of its parameter
    (void)ada.call<&Account::deposit>(1.5);                         // error: does not have the type of its parameter
    (void)ada.call<&Account::deposit>();                            // error: the call lacks an argument
    (void)ada.call<&Account::close>(1);                             // error: more arguments than the method has
    (void)ada.call<&Account::unlisted>();                           // error: does not list the method
    (void)ada.call<&Bank::close>();                                 // error: does not list the method
    (void)ada.call<&Account::close>().stream();                     // error: use ask()
    (void)ada.call<&Account::history>().ask();                      // error: use stream()
    ada.call<&Account::changes>().tell();                           // error: use stream()
    context.post(ada.call<&Account::rates>());                      // error: use stream()
    std::string text = ada.call<&Account::deposit>(1).ask().get();  // error: conversion
    motet::RefTo<Bank> bank = ada;                                  // error: conversion
    (void)context.system().entity<Teller>("key");                   // error: derives from motet::Entity
    (void)motet::task<&Bank::close>();                              // error: remove the base motet::Entity
    context.system().serve<Account>(1);                             // error: remove the base motet::Entity
}

// Each context has only what works there.
void contexts(motet::Context &actor, const motet::EntityContext &context, const motet::Attempt &attempt) {
    context.actor().timer(1, 1s, Stop{});
    context.timer(1, 1s, Stop{});                  // error: no member named 'timer'
    context.reply(Stop{});                         // error: no member named 'reply'
    context.call().reply(Stop{});                  // error: no member named 'reply'
    context.actor().save(Stop{});                  // error: no member named 'save'
    actor.cancel_reminder("r");                    // error: no member named 'cancel_reminder'
    attempt.reply(Stop{});                         // error: no member named 'reply'
    (void)attempt.key();                           // error: no member named 'key'
    attempt.system.host<Bank>({.partitions = 1});  // error: no matching function
}

struct FollowedTasks {
    void send();
    MOTET_METHODS(FollowedTasks, "e", (send))
    MOTET_OPTIONS(FollowedTasks, .followed = {"state"})  // error: no non-static data member named 'followed'
};
struct LacksName : motet::Entity {
    void pay(int amount, int fee);
    MOTET_METHODS(LacksName, "a", (pay, amount))  // error: one name for each parameter
};
struct Overloads : motet::Entity {
    void pay(int amount);
    void pay(float amount);
    MOTET_METHODS(Overloads, "b", (pay, amount))  // error: without overloads
};
struct ChangesArgument : motet::Entity {
    void pay(int &amount);
    MOTET_METHODS(ChangesArgument, "c", (pay, amount))  // error: by value or as a const reference
};
struct SimilarMethods : motet::Entity {
    void pay_out();
    void payOut();
    MOTET_METHODS(SimilarMethods, "d", (pay_out), (payOut))  // error: rename one
};
struct LosesField : Bank {
    int count = 0;
};
struct LosesOneField : Bank {
    int count = 0, size = 0;
    MOTET_FIELDS(count)
};
struct NeverReceives : Bank {
    void receive(const Greeting &) {}
};
struct TakesContext : Bank {
    using Messages = motet::Messages<Greeting>;
    void receive(motet::Context &, const Greeting &) {}
};
struct LosesRows : Bank {
    motet::RowList<int> entries;
    motet::RowMap<int> limits;
    MOTET_ROWS(limits)
};

struct KeepsAddresses : Bank {
    std::set<std::shared_ptr<int>> numbers;
    MOTET_FIELDS(numbers)
};
struct KeepsAddressesInKeys : Bank {
    std::map<std::pair<int, std::shared_ptr<bool>>, int> counts;
    MOTET_FIELDS(counts)
};

void hosts(motet::System &system) {
    system.host<KeepsAddresses>();                                       // error: store its value
    system.host<KeepsAddressesInKeys>();                                 // error: store its value
    system.host<LosesField>();                                           // error: would be lost
    system.host<LosesOneField>();                                        // error: would be lost
    system.host<NeverReceives>();                                        // error: add the type to Messages
    system.host<TakesContext>();                                         // error: takes no context
    system.host<LosesRows>();                                            // error: or MOTET_ROWS
    (void)motet::follow<&LosesRows::limits>(motet::RefTo<LosesRows>());  // error: only a motet::RowList
}

using motet::Context;

struct ForgetsHook {
    using Messages = motet::Messages<Stop>;
    void receive(Context &, const Stop &) {}
    void receive(Context &, const motet::PreStart &) {}
};
class ForgetsMessage final {
  public:
    using Messages = motet::Messages<Stop>;
    void receive(Context &, Stop) const {}
    Greeting receive(Context &, Greet) { return {}; }
};
struct ForgetsHandler {
    using Messages = motet::Messages<Stop, Pay>;
    void receive(Context &, const Stop &) {}
};
struct ForgetsList {
    void receive(Context &, const Stop &) {}
};
struct TakesAll {
    using Messages = motet::Messages<Stop, Pay>;
    auto receive(Context &, const auto &message) { static_assert(motet::Sendable<std::decay_t<decltype(message)>>); }
};
struct Unnamed {};
struct AwaitsAtItsEnd {
    using Messages = motet::Messages<motet::PostStop>;
    motet::Coroutine<> receive(Context &, const motet::PostStop &) { co_return; }
};
struct HasHookMethod {
    using Messages = motet::Messages<Stop>;
    void receive(Context &, const Stop &) {}
    void post_stop(Context &) {}
};

void actors() {
    (void)motet::actor<TakesAll>();
    (void)motet::actor<ForgetsHook>();                                      // error: add the type to Messages
    (void)motet::actor<ForgetsMessage>();                                   // error: add the type to Messages
    (void)motet::actor<ForgetsHandler>();                                   // error: add a public receive
    (void)motet::actor<AwaitsAtItsEnd>();                                   // error: instead of co_await
    (void)motet::actor<HasHookMethod>();                                    // error: list motet::PostStop in Messages
    (void)motet::actor([](Context &, motet::PreStart) { return Stop{}; });  // error: have no sender
    (void)motet::actor<ForgetsList>();                                      // error: an actor class lists its messages
    (void)motet::actor<TakesAll>("name", 2);                                // error: no public constructor
    (void)motet::actor([](Context &, const auto &) {});                     // error: write these types out
    (void)motet::actor([](const Stop &) {});                                // error: a handler takes (motet::Context &
    (void)motet::actor([](int &, Context &, const Stop &) {});              // error: name its type
    (void)motet::actor([](Context &, Stop) {}, [](Context &, const Stop &) {});  // error: join them into one
    (void)motet::actor([](Context &, const Unnamed &) {});          // error: give it a name with MOTET_MESSAGE
    (void)motet::actor([](Context &, const Stop &) { return 7; });  // error: is its reply, but this is not a message
}

template <class Value> struct Has {
    Value value{};
    MOTET_FIELDS(value)
};

enum class Plain { one };
enum class Similar { high_gloss, HighGloss };
MOTET_ENUM(Similar, high_gloss, HighGloss)

struct Undeclared {
    int count = 0;
};
struct Derived : Has<int> {
    std::string note;
};
struct Folded {
    int user_id = 0, userId = 0;
    MOTET_FIELDS(user_id, userId)
};
struct Former {
    int count = 0, size = 0;
    MOTET_FIELDS(count, size)
    MOTET_NAMES(count, .was = {"Size"})
};
struct Unsent {
    int count = 0, size = 0;
    MOTET_FIELDS(count)
    MOTET_NOT_SENT(size)
    MOTET_DEFAULTS(size)
    MOTET_NAMES(size, .name = "length")  // error: add it to MOTET_FIELDS
};
struct Base {
    virtual ~Base() = default;
    MOTET_FIELDS()
};
struct Demanding : Has<int> {
    MOTET_FALLBACK()
};

struct InPadding {
    std::int64_t cents = 0;
    std::optional<std::string> note;
    bool paid = false, taxed = false;
    MOTET_FIELDS(cents, note, paid)
};
struct Tagged : Teller {
    int count = 0, size = 0;
    MOTET_FIELDS(count)
};
struct Extended : Has<int> {
    int count = 0;
    MOTET_FIELDS(count)
};
struct Constructed {
    Constructed();
    int count = 0, size = 0;
    MOTET_FIELDS(count)
};
class Private {
  public:
    MOTET_FIELDS(cents_, paid_)

  private:
    std::int64_t cents_ = 0;
    bool paid_ = false, taxed_ = false;
};
class Polymorphic {
  public:
    virtual ~Polymorphic() = default;
    int count = 0, size = 0;
    MOTET_FIELDS(count)
};
struct Complete : Teller, Has<int> {
    int count = 0;
    char cache[3] = {};
    MOTET_FIELDS(value, count)
    MOTET_NOT_SENT(cache)
};
MOTET_MESSAGE(Complete, "check.Complete");
MOTET_MESSAGE(InPadding, "check.InPadding");      // error: or to MOTET_NOT_SENT
MOTET_MESSAGE(Tagged, "check.Tagged");            // error: or to MOTET_NOT_SENT
MOTET_MESSAGE(Extended, "check.Extended");        // error: or to MOTET_NOT_SENT
MOTET_MESSAGE(Constructed, "check.Constructed");  // error: or to MOTET_NOT_SENT
MOTET_MESSAGE(Private, "check.Private");          // error: or to MOTET_NOT_SENT
MOTET_MESSAGE(Polymorphic, "check.Polymorphic");  // error: or to MOTET_NOT_SENT

// A type that cannot be sent fails with its declaration, before any use.
MOTET_MESSAGE(Has<Plain>, "check.A");                                  // error: declare them with MOTET_ENUM
MOTET_MESSAGE(Has<Similar>, "check.B");                                // error: rename one
MOTET_MESSAGE(Has<Undeclared>, "check.C");                             // error: give it MOTET_FIELDS, or an adaptor
MOTET_MESSAGE(Derived, "check.D");                                     // error: would lose its own fields
MOTET_MESSAGE(Folded, "check.E");                                      // error: give one another name
MOTET_MESSAGE(Former, "check.F");                                      // error: give one another name
MOTET_MESSAGE(Unsent, "check.G");                                      // error: MOTET_DEFAULTS names a field
MOTET_MESSAGE(Has<std::string_view>, "check.H");                       // error: use std::string
MOTET_MESSAGE(Has<int *>, "check.I");                                  // error: use std::optional or std::unique_ptr
MOTET_MESSAGE(Has<long double>, "check.J");                            // error: other languages lack this type
MOTET_MESSAGE(Has<std::chrono::steady_clock::time_point>, "check.K");  // error: use std::chrono::system_clock
MOTET_MESSAGE(Has<std::optional<std::optional<int>>>, "check.L");      // error: put the inner one into a struct
MOTET_MESSAGE(Has<std::unique_ptr<Base>>, "check.M");                  // error: would lose the derived class
MOTET_MESSAGE(Has<motet::RowList<int>>, "check.S");  // error: move them from MOTET_FIELDS to MOTET_ROWS
using SameEncoding = std::variant<int, std::chrono::seconds>;
MOTET_MESSAGE(Has<SameEncoding>, "check.N");  // error: have the same encoding
using SameTag = std::variant<Has<bool>, Has<float>>;
MOTET_MESSAGE(Has<SameTag>, "check.O");  // error: MOTET_TAG
using BadFallback = std::variant<Stop, Demanding>;
MOTET_MESSAGE(Has<BadFallback>, "check.P");  // error: has required fields
using Multimap = std::multimap<int, int>;
MOTET_MESSAGE(Has<Multimap>, "check.Q");                      // error: use a map of vectors
MOTET_MESSAGE(Teller, "check.R+json", .was = {"check.Old"});  // error: another codec
