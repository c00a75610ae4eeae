// Shared by the tests of the C++ binding: a system without log output, an actor that collects messages, and message
// types. Knows the C++ binding. Must never know the engine.
#pragma once

#include <motet/motet.hpp>

#include <gtest/gtest.h>

#include <condition_variable>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

using namespace std::chrono_literals;

inline bool contains(const std::string &text, const std::string &part) { return text.find(part) != std::string::npos; }

inline std::string hex(motet::Bytes bytes) {
    std::string text;
    for (const std::uint8_t byte : bytes) {
        text += {"0123456789abcdef"[byte >> 4], "0123456789abcdef"[byte & 15]};
    }
    return text;
}

inline std::vector<std::uint8_t> bytes_of(const std::string &digits) {
    std::vector<std::uint8_t> bytes;
    for (std::size_t i = 0; i < digits.size(); i += 2) {
        bytes.push_back(static_cast<std::uint8_t>(std::stoi(digits.substr(i, 2), nullptr, 16)));
    }
    return bytes;
}

// Returns the name and the text of the Error that a call throws.
template <class Call> std::string error_of(Call &&call) {
    try {
        (void)call();
    } catch (const motet::Error &error) {
        return std::string(error.name()) + ": " + error.what();
    }
    return "no error";
}

// The timeout of a test for expected events.
inline constexpr auto patience = 60s;

struct Text {
    std::string text;
    bool operator==(const Text &) const = default;
    MOTET_FIELDS(text)
};
struct Number {
    std::int64_t number = 0;
    MOTET_FIELDS(number)
};
struct Ping {};
struct Unknown {};

MOTET_MESSAGE(Text, "test.Text");
MOTET_MESSAGE(Number, "test.Number");
MOTET_MESSAGE(Ping, "test.Ping");
MOTET_MESSAGE(Unknown, "test.Unknown");

inline motet::Config quiet() { return motet::Config().set("remote.enabled", "off").set("log.level", "error"); }

// Actors put items into a Box, and a test takes them out.
template <class T> class Box {
  public:
    void put(T value) {
        std::lock_guard lock(mutex_);
        values_.push_back(std::move(value));
        changed_.notify_all();
    }

    // Waits until the box has this many items. Returns all items.
    std::vector<T> take(std::size_t count) {
        std::unique_lock lock(mutex_);
        EXPECT_TRUE(changed_.wait_for(lock, patience, [&] { return values_.size() >= count; }))
            << "only " << values_.size() << " of " << count;
        return values_;
    }

    std::size_t size() {
        std::lock_guard lock(mutex_);
        return values_.size();
    }

  private:
    std::mutex mutex_;
    std::condition_variable changed_;
    std::vector<T> values_;
};

// Returns a box and an actor that puts every message of one type into it.
template <class M> std::pair<std::shared_ptr<Box<M>>, motet::Props> collector() {
    auto box = std::make_shared<Box<M>>();
    return {box, motet::actor([box](motet::Context &, const M &message) { box->put(message); })};
}
