// Hosts a durable entity for each word. Words.java and words.go do the same, so the three share the words.
#include <motet/motet.hpp>

struct Add {
    std::int64_t times = 0;
    MOTET_FIELDS(times)
};
struct Get {};
struct Total {
    std::int64_t times = 0;
    std::string host;
    MOTET_FIELDS(times, host)
};
struct Count {  // the state
    std::int64_t times = 0;
    MOTET_FIELDS(times)
};
MOTET_MESSAGE(Add, "demo.Add");
MOTET_MESSAGE(Get, "demo.Get");
MOTET_MESSAGE(Total, "demo.Total");
MOTET_MESSAGE(Count, "demo.Count");

void add(motet::Context &context, const Add &message) {
    Count count = context.state<Count>().value_or(Count{});
    count.times += message.times;
    context.save(count);
    context.reply(Total{count.times, "C++"});
}

void get(motet::Context &context, const Get &) {
    context.reply(Total{context.state<Count>().value_or(Count{}).times, "C++"});
}

int main() {
    motet::System system;
    system.host("words", motet::durable(motet::actor(add, get)));
    system.wait_closed();
}
