// One ask of everyday.cpp at a time, with plain ZeroMQ and MessagePack: a DEALER asks a ROUTER over TCP.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <iostream>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include <msgpack.hpp>
#include <zmq.h>

namespace {

struct Item {
    std::string sku;
    std::int64_t count = 0;
    double price = 0;
    MSGPACK_DEFINE_MAP(sku, count, price)
};
struct Order {
    std::string customer;
    std::int64_t number = 0;
    std::vector<Item> items;
    MSGPACK_DEFINE_MAP(customer, number, items)
};
struct Total {
    std::int64_t value = 0;
    MSGPACK_DEFINE_MAP(value)
};

double now() { return std::chrono::duration<double>(std::chrono::steady_clock::now().time_since_epoch()).count(); }

std::size_t checked(int result) {
    if (result < 0) {
        throw std::runtime_error(zmq_strerror(zmq_errno()));
    }
    return static_cast<std::size_t>(result);
}

template <class Message> void send_message(void *socket, const Message &message) {
    static msgpack::sbuffer buffer;
    buffer.clear();
    msgpack::pack(buffer, message);
    checked(zmq_send(socket, buffer.data(), buffer.size(), 0));
}

template <class Message> Message receive_message(void *socket) {
    static msgpack::zone zone;
    char bytes[1024];
    const std::size_t size = std::min(checked(zmq_recv(socket, bytes, sizeof bytes, 0)), sizeof bytes);
    zone.clear();
    return msgpack::unpack(zone, bytes, size).as<Message>();
}

[[noreturn]] void serve(void *router) {
    char text[256];
    std::size_t size = sizeof text;
    checked(zmq_bind(router, "tcp://127.0.0.1:*"));
    checked(zmq_getsockopt(router, ZMQ_LAST_ENDPOINT, text, &size));
    std::cout << text << std::endl;
    while (true) {
        const std::size_t identity = checked(zmq_recv(router, text, sizeof text, 0));
        const auto order = receive_message<Order>(router);
        checked(zmq_send(router, text, identity, ZMQ_SNDMORE));
        send_message(router, Total{order.number + order.items.at(4).count});
    }
}

double median_microseconds(void *dealer, double seconds) {
    static Order order{
        "", 0, {{"sku-0", 1, 9.5}, {"sku-1", 2, 9.5}, {"sku-2", 3, 9.5}, {"sku-3", 4, 9.5}, {"sku-4", 5, 9.5}}};
    std::vector<double> times;
    const double end = now() + seconds;
    do {
        const double began = now();
        order.customer = "c" + std::to_string(++order.number % 10'000);
        send_message(dealer, order);
        if (receive_message<Total>(dealer).value != order.number + 5) {
            throw std::runtime_error("the total of order " + std::to_string(order.number) + " is wrong");
        }
        times.push_back(now() - began);
    } while (now() < end);
    std::ranges::sort(times);
    return times[times.size() / 2] * 1e6;
}

}  // namespace

int main(int count, char **arguments) {
    if (count != 2) {
        std::cerr << "one argument is expected: serve, or the address of a server\n";
        return 2;
    }
    if (std::string(arguments[1]) == "serve") {
        std::thread(serve, zmq_socket(zmq_ctx_new(), ZMQ_ROUTER)).detach();
        std::cin.get();  // The server also ends with its input.
        std::_Exit(0);
    }
    void *dealer = zmq_socket(zmq_ctx_new(), ZMQ_DEALER);
    checked(zmq_connect(dealer, arguments[1]));
    std::string scenario;
    for (double seconds = 0; std::cin >> scenario >> seconds;) {
        std::cout << median_microseconds(dealer, seconds) << std::endl;
    }
}
