// Dead letters: messages that were not delivered. motet/dead_letters.h lists the causes.
//
//     const motet::DeadLetters letters = system.dead_letters();
//     std::cout << letters.total(motet::Code::mailbox_full) << " messages found a full mailbox\n";
#pragma once

#include <motet/dead_letters.h>
#include <motet/error.hpp>
#include <motet/owned.hpp>
#include <motet/signals.hpp>

#include <vector>

namespace motet {

// A copy of the counts and the last dead letters of a system.
class DeadLetters {
  public:
    explicit DeadLetters(motet_system_t *system) : system_(system), letters_(copy(system)) {}

    // The number of dead letters since the start, with this cause or with any (Code::ok).
    [[nodiscard]] std::uint64_t total(Code cause = Code::ok) const {
        return motet_dead_letters_total(letters_.get(), static_cast<std::int32_t>(cause));
    }

    // The last dead letters, the oldest first.
    template <class = void> [[nodiscard]] std::vector<DeadLetter> recent() const {
        std::vector<DeadLetter> all;
        std::vector<std::uint8_t> body;
        for (std::int64_t i = 0; i < motet_dead_letters_count(letters_.get()); ++i) {
            body.resize(static_cast<std::size_t>(motet_dead_letters_body(letters_.get(), i, nullptr, 0)));
            motet_dead_letters_body(letters_.get(), i, body.data(), body.size());
            all.push_back(detail::decode<DeadLetter>(system_, body, message_name<DeadLetter>::value));
        }
        return all;
    }

  private:
    static motet_dead_letters_t *copy(motet_system_t *system) {
        motet_dead_letters_t *letters = nullptr;
        detail::check(motet_system_dead_letters(system, &letters));
        return letters;
    }

    motet_system_t *system_;
    detail::Owned<motet_dead_letters_t, motet_dead_letters_free> letters_;
};

}  // namespace motet
