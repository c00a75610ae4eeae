// EventLoop: runs actors in an event loop of the program, such as that of Asio or Qt. Their handlers can then use what
// only the thread of that loop may touch, such as its sockets or windows. docs/event-loops.md has a whole program.
//
//     const motet::EventLoop loop(system, "main");
//     system.spawn(motet::with_dispatcher(motet::actor<Session>(std::move(socket)), loop.name()));
//     // whenever loop.descriptor() is readable:
//     loop.run();
//
// Threads: every function may be called from any thread. Only one thread runs the handlers of a loop at a time.
#pragma once

#include <motet/error.hpp>
#include <motet/event_loop.h>
#include <motet/system.hpp>

#include <cstdint>
#include <string>
#include <utility>

namespace motet {

// A dispatcher without threads. It belongs to its system and ends with it, so this object can be copied.
//
// Closing the system on the thread of the loop is safe, also by the destructor of System: the close then runs the
// actors of the loop until they have stopped. So whatever they use must outlive the system.
class EventLoop {
  public:
    // Adds a loop to a system. Throws Code::already_exists if a dispatcher has this name.
    EventLoop(const SystemView &system, std::string name) : system_(system.get()), name_(std::move(name)) {
        detail::check(motet_event_loop_add(system_, detail::to_text(name_), &descriptor_));
    }

    // The name by which actors choose this loop, with motet::with_dispatcher().
    [[nodiscard]] const std::string &name() const { return name_; }

    // A file descriptor that is readable while run() has work, and after the system has closed. Do not read from it or
    // close it; pass a duplicate to a library that closes its descriptors.
    [[nodiscard]] int descriptor() const { return descriptor_; }

    // Runs the handlers of some actors that are ready, and does not wait. Returns false once the system has closed.
    bool run() const {
        const std::int64_t turns = motet_event_loop_run(system_, name_.c_str());
        return turns != MOTET_E_CLOSED && detail::check_number(turns, name_.c_str()) >= 0;
    }

  private:
    motet_system_t *system_;
    std::string name_;
    std::int32_t descriptor_ = -1;
};

}  // namespace motet
