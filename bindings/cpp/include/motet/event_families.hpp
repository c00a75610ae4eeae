// Families of events: one subscription, and one handler, for several events of the engine.
//
//     class Observer {
//       public:
//         using Messages = motet::Messages<motet::cluster::AnyMemberEvent, motet::cluster::ClusterState>;
//
//         explicit Observer(motet::Context &context) {
//             context.subscribe<motet::cluster::AnyMemberEvent>();
//             context.subscribe<motet::cluster::ClusterState>();  // for the members that are up already
//         }
//
//         void receive(motet::Context &, const motet::cluster::ClusterState &state) {
//             for (const motet::cluster::Member &member : state.members) {
//                 if (member.status == "up") { were_up.insert(member.address); }
//             }
//         }
//
//         void receive(motet::Context &, const motet::cluster::AnyMemberEvent &event) {
//             if (event.is<motet::cluster::MemberUp>()) { were_up.insert(event.member().address); }
//         }
//
//       private:
//         std::set<std::string> were_up;
//     };
//
// An event of a family is a Message, so it is valid only inside its handler. The first entry of Messages that matches
// an event handles it.
#pragma once

#include <motet/message.hpp>
#include <motet/signals.hpp>

#include <concepts>

namespace motet {

template <class T>
concept EventFamily = std::derived_from<T, Message> && requires { T::topic; };

namespace cluster {

// Any event of the cluster. A subscriber first receives a ClusterState.
struct AnyClusterEvent : Message {
    static constexpr const char *topic = "cluster";
    static bool includes(motet_type_t type) {
        return MOTET_TYPE_CLUSTER_STATE <= type && type <= MOTET_TYPE_CLUSTER_SHUTTING_DOWN;
    }
};

// Any change of the status or reachability of one member.
struct AnyMemberEvent : Message {
    static constexpr const char *topic = "members";
    static bool includes(motet_type_t type) {
        return (MOTET_TYPE_MEMBER_JOINED <= type && type <= MOTET_TYPE_MEMBER_REACHABLE) ||
               type == MOTET_TYPE_MEMBER_PREPARING_FOR_SHUTDOWN || type == MOTET_TYPE_MEMBER_READY_FOR_SHUTDOWN;
    }

    template <class = void> [[nodiscard]] Member member() const { return payload<MemberUp>(); }
};

}  // namespace cluster

namespace remoting {

// Any event of remoting.
struct AnyRemotingEvent : Message {
    static constexpr const char *topic = "remoting";
    static bool includes(motet_type_t type) {
        return MOTET_TYPE_REMOTING_ERROR <= type && type <= MOTET_TYPE_REMOTING_SHUT_DOWN;
    }

    template <class = void> [[nodiscard]] RemotingEvent details() const { return payload<Associated>(); }
};

}  // namespace remoting

}  // namespace motet
