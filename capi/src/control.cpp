#include <motet/control.h>

#include "capi/src/config.h"
#include "capi/src/objects.h"
#include "core/base/text.h"
#include "core/node/manage/cluster_control.h"
#include "core/node/manage/command_output.h"
#include "core/node/manage/control_socket.h"
#include "core/node/manage/remote_control.h"
#include "core/node/manage/state_command.h"

using motet::ControlReply;
using namespace motet::capi;

struct motet_control {
    std::unique_ptr<motet::ClusterControl> cluster;  // it has this or the next
    std::unique_ptr<motet::SocketSession> socket = {};
    std::string lent = {};
};

struct motet_control_reply {
    ControlReply reply;
    std::string next;  // its first line, if it is a page
};

static Status hand_out_reply(const char *command, Result<ControlReply> reply, motet_control_reply_t **out) {
    if (reply.ok()) {
        std::string next = motet::ControlService::next_page(command, reply.value());
        *out = new motet_control_reply{std::move(reply.value()), std::move(next)};
    }
    return std::move(reply.status());
}

motet_error_t *motet_control_call(const char *socket, const char *command, int64_t timeout_ns,
                                  motet_control_reply_t **out) {
    return guard({cleared(out), {"socket", socket}, {"command", command}}, [&]() -> Status {
        return hand_out_reply(
            command, motet::control_call(socket, command, std::max<motet::Nanos>(to_timeout(timeout_ns), 0)), out);
    });
}

motet_error_t *motet_control_call_remote(const char *address, const char *key_file, const char *node_key_file,
                                         const char *command, int64_t timeout_ns, motet_control_reply_t **out) {
    const Arguments required = {cleared(out),
                                {"address", address},
                                {"command", command},
                                {"key_file", key_file},
                                {"node_key_file", node_key_file}};
    return guard(required, [&]() -> Status {
        const motet::RemoteControl node{address, key_file, node_key_file};
        return hand_out_reply(command, node.call(command, std::max<motet::Nanos>(to_timeout(timeout_ns), 0)), out);
    });
}

motet_error_t *motet_control_open(const motet_config_t *config, int64_t timeout_ns, motet_control_t **out) {
    return guard({cleared(out), {"config", config}}, [&]() -> Status {
        auto opened =
            motet::ClusterControl::open(config->config, std::max(to_timeout(timeout_ns), motet::kMillisecond));
        if (opened.ok()) {
            *out = new motet_control{std::move(opened.value())};
        }
        return std::move(opened.status());
    });
}

motet_error_t *motet_control_open_socket(const char *socket, int64_t timeout_ns, motet_control_t **out) {
    return guard({cleared(out), {"socket", socket}}, [&]() -> Status {
        auto opened = motet::SocketSession::open(socket, std::max<motet::Nanos>(to_timeout(timeout_ns), 0));
        if (opened.ok()) {
            *out = new motet_control{nullptr, std::move(opened.value())};
        }
        return std::move(opened.status());
    });
}

const char *motet_control_members(motet_control_t *control) {
    return guard_or(static_cast<const char *>(""), [&]() -> const char * {
        if (control == nullptr || !control->cluster) {
            return "";
        }
        control->lent =
            motet::joined(control->cluster->members(), "", [](const std::string &each) { return each + "\n"; });
        return control->lent.c_str();
    });
}

motet_error_t *motet_control_call_member(motet_control_t *control, const char *member, const char *command,
                                         int64_t timeout_ns, motet_control_reply_t **out) {
    return guard({cleared(out), {"control", control}, {"command", command}}, [&]() -> Status {
        constexpr motet::Nanos kLongestCall = 365 * 24 * 3600 * motet::kSecond;
        const motet::Nanos timeout = std::clamp<motet::Nanos>(to_timeout(timeout_ns), 0, kLongestCall);
        if (control->socket) {
            return member == nullptr ? hand_out_reply(command, control->socket->call(command, timeout), out)
                                     : Status(Code::INVALID, "member: a socket leads only to its own node; pass NULL");
        }
        return hand_out_reply(command, control->cluster->call(member == nullptr ? "" : member, command, timeout), out);
    });
}

void motet_control_free(motet_control_t *control) { delete control; }

motet_error_t *motet_control_call_store(const char *url, const char *command, int64_t timeout_ns,
                                        motet_control_reply_t **out) {
    return guard({cleared(out), {"url", url}, {"command", command}}, [&]() -> Status {
        const motet::Nanos timeout = std::max(to_timeout(timeout_ns), motet::kMillisecond);
        const auto run = [&](const motet::StateCommand &state) { return state.run_at(url, timeout); };
        return hand_out_reply(command, motet::ControlService::answer_at_store(command, run), out);
    });
}

int32_t motet_control_reply_code(const motet_control_reply_t *reply) {
    return reply == nullptr ? MOTET_E_INVALID : to_number(reply->reply.code);
}

const char *motet_control_reply_text(const motet_control_reply_t *reply) {
    return reply == nullptr ? "" : reply->reply.text.c_str();
}

const char *motet_control_reply_page(const motet_control_reply_t *reply, const char **next) {
    const bool is_page = reply != nullptr && !reply->next.empty();
    if (next != nullptr) {
        *next = is_page ? reply->next.c_str() : "";
    }
    return motet_control_reply_text(reply) + (is_page ? reply->next.size() + 1 : 0);
}

void motet_control_reply_free(motet_control_reply_t *reply) { delete reply; }
