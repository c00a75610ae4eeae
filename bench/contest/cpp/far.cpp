// A TCP proxy that makes a server seem far away: far PORT. It prints its own port, and ends with its input. It answers
// each line "delay SECONDS", and from then on adds that time to each round trip.
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <iostream>
#include <string>
#include <thread>
#include <vector>

namespace {

std::atomic<double> delay;

// A client has one request under way, so a pause before its bytes delays each round trip once.
void copy(int source, int target, bool is_delayed) {
    const int on = 1;
    setsockopt(target, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    std::vector<char> bytes(1 << 22);
    for (ssize_t size = 0; (size = read(source, bytes.data(), bytes.size())) > 0;) {
        std::this_thread::sleep_for(std::chrono::duration<double>(is_delayed ? delay.load() : 0));
        send(target, bytes.data(), size, MSG_NOSIGNAL);
    }
    shutdown(target, SHUT_RDWR);
}

void serve(int client, sockaddr_in address) {
    const int server = socket(AF_INET, SOCK_STREAM, 0);
    if (connect(server, reinterpret_cast<sockaddr *>(&address), sizeof address) == 0) {
        const std::jthread answers(copy, server, client, false);
        copy(client, server, true);
    }
    close(client);
    close(server);
}

}  // namespace

int main(int, char **arguments) {
    prctl(PR_SET_TIMERSLACK, 1);  // Linux would add up to 50 microseconds to each pause.
    sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
    socklen_t size = sizeof address;
    const int entrance = socket(AF_INET, SOCK_STREAM, 0);
    if (bind(entrance, reinterpret_cast<sockaddr *>(&address), size) != 0 || listen(entrance, SOMAXCONN) != 0) {
        return 1;
    }
    getsockname(entrance, reinterpret_cast<sockaddr *>(&address), &size);
    std::cout << ntohs(address.sin_port) << std::endl;
    address.sin_port = htons(std::stoi(arguments[1]));
    std::thread([=] {
        for (int client = 0; (client = accept(entrance, nullptr, nullptr)) >= 0;) {
            std::thread(serve, client, address).detach();
        }
    }).detach();
    std::string word;
    for (double seconds = 0; std::cin >> word >> seconds;) {
        std::cout << (delay = seconds) << std::endl;
    }
}
