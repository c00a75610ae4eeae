// Hosts the boxes of values_test.py until the end of its input.
#include <motet/motet.hpp>

#include <iostream>
#include <map>
#include <set>

namespace {

enum class Color : std::uint8_t { red, light_blue };
MOTET_ENUM(Color, red, light_blue);

struct Point {
    std::int64_t x = 0;
    std::string label;
    MOTET_FIELDS(x, label)

    auto operator<=>(const Point &) const = default;
};

struct Circle {
    double radius = 0;
    MOTET_FIELDS(radius)
};

struct Path {
    std::vector<Point> points;
    MOTET_FIELDS(points)
};

struct Sample {
    bool flag = false;
    std::int64_t count = 0;
    std::uint64_t digest = 0;
    double real = 0;
    float single = 0;
    std::string text;
    std::vector<unsigned char> data;
    std::chrono::system_clock::time_point at;
    std::chrono::sys_seconds far;
    std::chrono::nanoseconds pause{};
    std::string day, clock, local, id, price;
    Color color{};
    std::optional<std::string> note;
    std::set<std::string> tags;
    std::map<std::int64_t, std::string> names;
    std::map<std::pair<std::int64_t, std::int64_t>, std::string> board;
    std::map<Point, std::int64_t> visits;
    std::variant<Circle, Path> shape;
    std::map<std::string,
             std::variant<std::monostate, bool, std::int64_t, double, std::string, std::map<std::vector<int>, bool>>>
        extras;
    MOTET_FIELDS(flag, count, digest, real, single, text, data, at, far, pause, day, clock, local, id, price, color,
                 note, tags, names, board, visits, shape, extras)
};

struct Box : motet::Entity {
    std::optional<Sample> sample;
    motet::RowList<Sample> history;
    MOTET_FIELDS(sample)
    MOTET_CONSTANT_DEFAULTS(sample)
    MOTET_ROWS(history)

    void put(const Sample &given) { history.append(sample.emplace(given)); }

    [[nodiscard]] motet::Coroutine<std::vector<Sample>> get() const {
        const std::optional<Sample> row = co_await history.get(1);
        co_return sample &&row ? std::vector{*sample, *row} : std::vector<Sample>();
    }

    MOTET_METHODS(Box, "boxes", (put, sample), (get))
    MOTET_OPTIONS(Box, .publish_state = true, .partitions = 1)
};

}  // namespace

int main() try {
    motet::System system;
    system.host<Box>();
    std::cout << "ready\n" << std::flush;
    for (std::string line; std::getline(std::cin, line);) {
    }
} catch (const std::exception &error) {
    std::cerr << error.what() << '\n';
    return 1;
}
