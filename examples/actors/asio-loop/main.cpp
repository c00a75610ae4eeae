// A server with Asio and Motet in one thread. Each connection belongs to an actor, and a coroutine awaits an ask.
#include <motet/motet.hpp>

#include <unistd.h>

#include <optional>
#include <print>
#include <string>
#include <utility>

#include <asio.hpp>

using asio::ip::tcp;

struct Number {
    int number = 0;
    MOTET_FIELDS(number)
};
struct Draw {};
MOTET_MESSAGE(Number, "queue.Number");
MOTET_MESSAGE(Draw, "queue.Draw");

// Runs the actors of a loop whenever they have work, until their system has closed.
asio::awaitable<void> run_actors(motet::EventLoop loop) {
    asio::posix::stream_descriptor work(co_await asio::this_coro::executor, dup(loop.descriptor()));
    while (loop.run()) {
        co_await work.async_wait(work.wait_read, asio::use_awaitable);
    }
}

// Lets a coroutine of Asio wait for a reply. The reply arrives on any thread, so it is posted to that of the coroutine.
template <class Reply> asio::awaitable<Reply> reply_of(motet::Future<Reply> future) {
    std::optional<motet::Outcome<Reply>> outcome;
    auto start = [&](auto resume) {
        auto work = asio::make_work_guard(asio::get_associated_executor(resume));
        std::move(future).then([&outcome, work, resume = std::move(resume)](motet::Outcome<Reply> result) mutable {
            outcome.emplace(std::move(result));
            asio::post(std::move(resume));
        });
    };
    co_await asio::async_initiate<decltype(asio::use_awaitable), void()>(start, asio::use_awaitable);
    co_return outcome->value();  // throws if the ask has failed
}

// Owns one connection. It runs in the loop, so it can use its socket without a lock.
class Session {
  public:
    using Messages = motet::Messages<Number>;

    explicit Session(tcp::socket socket) : socket_(std::move(socket)) {}

    void receive(motet::Context &context, const Number &drawn) {
        asio::write(socket_, asio::buffer("you are number " + std::to_string(drawn.number) + "\n"));
        context.stop();  // which closes the socket
    }

  private:
    tcp::socket socket_;
};

asio::awaitable<void> serve(motet::System &system, motet::EventLoop loop, tcp::acceptor &acceptor, int guests) {
    // This actor runs on a thread of the engine. It could as well be on another node.
    const motet::Ref dispenser =
        system.spawn(motet::actor([last = 0](motet::Context &, const Draw &) mutable { return Number{++last}; }));
    for (int i = 0; i < guests; ++i) {
        tcp::socket socket = co_await acceptor.async_accept(asio::use_awaitable);
        const motet::Ref session =
            system.spawn(motet::with_dispatcher(motet::actor<Session>(std::move(socket)), loop.name()));
        const Number drawn = co_await reply_of(dispenser.ask<Number>(Draw{}));
        session.tell(drawn);
    }
}

asio::awaitable<void> visit(tcp::endpoint server, int times) {
    for (int i = 0; i < times; ++i) {
        tcp::socket socket(co_await asio::this_coro::executor);
        co_await socket.async_connect(server, asio::use_awaitable);
        std::string line;
        co_await asio::async_read_until(socket, asio::dynamic_buffer(line), '\n', asio::use_awaitable);
        std::print("{}", line);
    }
}

void rethrow(const std::exception_ptr &failure) {
    if (failure) {
        std::rethrow_exception(failure);
    }
}

int main() {
    asio::io_context io;  // declared before the system, because the sockets of its actors need it
    motet::System system(motet::Config().set("remote.enabled", "off").set("log.level", "warning"));
    const motet::EventLoop loop(system, "asio");
    tcp::acceptor acceptor(io, {asio::ip::address_v4::loopback(), 0});

    asio::co_spawn(io, run_actors(loop), rethrow);
    asio::co_spawn(io, serve(system, loop, acceptor, 2), rethrow);
    asio::co_spawn(io, visit(acceptor.local_endpoint(), 2), [&](const std::exception_ptr &failure) {
        rethrow(failure);
        system.close();  // ends run_actors(), and so io.run()
    });
    io.run();
}
