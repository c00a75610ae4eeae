// DataRequests serves the requests of programs for the counters, sets, flags and registers of a replicated map.
#pragma once

#include "core/features/map/copies.h"
#include "core/features/map/crdts.h"
#include "core/features/map/quorums.h"
#include "core/features/map/subscribers.h"
#include "core/local/actor/context.h"

namespace motet {

class DataRequests {
  public:
    // self: the actor of the map, which owns the other three.
    DataRequests(Cell &self, const Copies &copies, Replica &replica, Subscribers &subscribers);

    static bool handles(TypeId type) { return type >= types::add_to_counter && type <= types::subscribe_data; }
    static bool is_read(TypeId type) { return type == types::get_data || type == types::subscribe_data; }

    // A node that can join a cluster first does so. Otherwise each of its starts would add a generation to a counter.
    bool ready() const { return copies_.is_alone() || (copies_.joined() && replica_.complete()); }

    // REQUIRES: ready(). The caller reports an error to the sender.
    Status serve(Context &context, const Envelope &request);

    // See Quorums::receive().
    Status receive(uint64_t from, Bytes message, ByteVector &answer) { return quorums_.receive(from, message, answer); }

    // Called every second.
    void tick();

    // Sends the questions to other copies, and the replies that are due.
    void send_pending();

  private:
    enum class Consistency { local, majority, all };
    struct Asker {
        Ref ref;
        TraceContext trace;
        TypeId type;
        std::string key;
    };

    Status run(Context &context, const Envelope &request, std::string_view key);
    Result<Consistency> read_consistency(Bytes body) const;
    Status check(const DataChange &change) const;
    void reply(const Asker &asker);
    void report_timeout(const Asker &asker, const Quorums::Outcome &outcome);
    void fail(const Asker &asker, Code code, const std::string &why);

    Cell &self_;
    const Copies &copies_;
    Replica &replica_;
    Subscribers &subscribers_;
    Crdts crdts_;
    Quorums quorums_;
    std::map<uint64_t, Asker> askers_;  // by the numbers of their requests in quorums_
};

}  // namespace motet
