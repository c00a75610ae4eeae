// Stream: reads the replies to a message that was sent with stream().
//
//     motet::Stream<Token> tokens = model.stream<Token>(Generate{"hello"});
//     while (auto token = tokens.next().get()) { // in a coroutine of an actor: co_await tokens.next()
//         std::cout << token->text;
//     }
//
// motet/generator.hpp has the other side.
//
// Threads: use a stream in one thread at a time.
#pragma once

#include <motet/call.h>
#include <motet/future.hpp>
#include <motet/owned.hpp>

#include <optional>

namespace motet {

// The reader of a stream. Its destructor cancels the stream unless that has ended.
template <class Item> class [[nodiscard]] Stream {
  public:
    // Makes an item from its message.
    using Read = std::optional<Item> (*)(const Message &);

    Stream(motet_system_t *system, motet_stream_t *owned, Read read = decode)
        : system_(system), stream_(owned), read_(read) {}

    // Returns a future of the next item. Its value is empty after the last item. If the stream has failed, the items
    // that have arrived come first, and then the future fails as that of an ask does. With co_await, an item that is
    // already there mostly gives no other message a turn.
    //
    // Destroying the future before it is complete cancels the stream. Throws Code::invalid_state if the previous future
    // is not complete.
    [[nodiscard]] Future<std::optional<Item>> next() {
        motet_future_t *future = nullptr;
        detail::check(motet_stream_next(stream_.get(), &future));
        Future<std::optional<Item>> item(system_, future, read_);
        item.needs_no_turn_ = ++reads_ % 16 != 0;  // so that a fast stream cannot keep its reader's actor to itself
        return item;
    }

  private:
    static std::optional<Item> decode(const Message &item) { return item.as<Item>(); }

    motet_system_t *system_;
    detail::Owned<motet_stream_t, motet_stream_free> stream_;
    Read read_;
    unsigned reads_ = 0;
};

}  // namespace motet
