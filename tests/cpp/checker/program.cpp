// A program with mistakes that the compiler must find. checker_test.py compiles it once. Each line with "error:" must
// cause an error that contains the text after it, and all other lines must compile.
#include <motet/testkit.hpp>

#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <variant>

using namespace std::chrono_literals;

struct Stoppable {};
struct Greeter : Stoppable {};
struct Teller {};

struct Greeting {};
struct Greet {
    using Protocol = Greeter;
    using Reply = Greeting;
};
struct Stop {
    using Protocol = Stoppable;
};
struct Pay {
    using Protocol = Teller;
    using Reply = Greeting;
};
MOTET_MESSAGE(Greeting, "check.Greeting");
MOTET_MESSAGE(Greet, "check.Greet");
MOTET_MESSAGE(Stop, "check.Stop");
MOTET_MESSAGE(Pay, "check.Pay");

motet::Task<> right(motet::System &system, motet::Context &context, motet::TypedRef<Greeter> greeter) {
    motet::Future<Greeting> future = system.ask(greeter, Greet{}, 1s);
    future = system.ask<Greeting>(greeter, Greet{}, 1s);
    [[maybe_unused]] Greeting greeting = co_await context.ask(greeter, Greet{}, 1s);
    system.tell(greeter, Stop{});
    context.tell(greeter, motet::PoisonPill{});
    context.watch(greeter);
    system.tell(motet::TypedRef<Stoppable>(greeter), Stop{});
    system.tell(greeter.untyped(), Pay{});
    (void)system.ask<Stop>(greeter.untyped(), Greet{}, 1s);
    (void)system.ask<motet::ActorIdentity>(greeter, motet::Identify{}, 1s);
}

void wrong(motet::System &system, motet::Context &context, motet::Probe &probe, motet::TypedRef<Greeter> greeter) {
    system.tell(greeter, Pay{});                                // error: no matching
    system.tell(greeter, Greeting{});                           // error: no matching
    context.tell(greeter, Pay{});                               // error: no matching
    context.tell(greeter, Pay{}, greeter);                      // error: no matching
    probe.tell(greeter, Pay{});                                 // error: no matching
    system.tell(motet::TypedRef<Stoppable>(greeter), Greet{});  // error: no matching
    (void)system.graceful_stop(greeter, 1s, Pay{});             // error: no matching
    (void)system.ask(greeter, Pay{}, 1s);                       // error: no matching
    (void)context.ask(greeter, Pay{}, 1s);                      // error: no matching
    (void)system.stream(greeter, Pay{}, 1s);                    // error: no matching
    (void)context.stream<Stop>(greeter, Greet{}, 1s);           // error: no matching
    (void)system.ask<Greeting>(greeter, Stop{}, 1s);            // error: no matching
    (void)system.ask<Stop>(greeter, Greet{}, 1s);               // error: no matching
    (void)system.ask(greeter.untyped(), Stop{}, 1s);            // error: no matching
    Stop stop = system.ask(greeter, Greet{}, 1s).get();         // error: conversion
    motet::TypedRef<Teller> teller(greeter);                    // error: deleted
    motet::TypedRef<Greeter> unchecked = greeter.untyped();     // error: conversion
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
using SameEncoding = std::variant<int, std::chrono::seconds>;
MOTET_MESSAGE(Has<SameEncoding>, "check.N");  // error: have the same encoding
using SameTag = std::variant<Has<bool>, Has<float>>;
MOTET_MESSAGE(Has<SameTag>, "check.O");  // error: MOTET_TAG
using BadFallback = std::variant<Stop, Demanding>;
MOTET_MESSAGE(Has<BadFallback>, "check.P");  // error: has required fields
using Multimap = std::multimap<int, int>;
MOTET_MESSAGE(Has<Multimap>, "check.Q");                      // error: use a map of vectors
MOTET_MESSAGE(Teller, "check.R+json", .was = {"check.Old"});  // error: another codec
