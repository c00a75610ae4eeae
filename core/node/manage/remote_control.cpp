#include "core/node/manage/remote_control.h"

#include "core/node/manage/control_link.h"

namespace motet {

static Status failure_of_port(const RemoteControl &target, const Status &failure, Nanos timeout) {
    const std::string prefix = "control port " + target.address + ": ";
    switch (failure.code()) {
    case Code::NOT_FOUND:
        return {Code::NOT_FOUND, prefix + "no node listens there"};
    case Code::UNTRUSTED:
        return {Code::UNTRUSTED, prefix + "the key in \"" + target.key_file +
                                     "\" is not in control.operators-file, or this is not the control.port"};
    case Code::CLOSED:
        return {Code::UNTRUSTED, prefix + "the connection was closed; is \"" + target.node_key_file +
                                     "\" the public key of this node, and is this its control.port?"};
    case Code::TIMEOUT:
        return {Code::TIMEOUT, prefix + "no answer within " + std::to_string(timeout / kMillisecond) + " ms"};
    default:
        return {failure.code(), prefix + failure.message()};
    }
}

Result<ControlReply> RemoteControl::call(const std::string &command, Nanos timeout) const {
    if (Status valid = check_control_command(command); !valid.ok()) {
        return valid;
    }
    Result<CurveKeyPair> own = CurveKeyPair::read(key_file);
    Result<CurveKey> expected = read_public_key(node_key_file);
    if (!own.ok() || !expected.ok()) {
        return std::move(own.ok() ? expected.status() : own.status());
    }
    const auto link = ControlLink::open("tcp://" + address, own.value(), expected.value());
    if (!link.ok()) {
        return failure_of_port(*this, link.status(), timeout);
    }
    link.value()->send({reinterpret_cast<const uint8_t *>(command.data()), command.size()});
    Result<ControlReply> reply = link.value()->receive(timeout);
    return reply.ok() ? std::move(reply) : failure_of_port(*this, reply.status(), timeout);
}

}  // namespace motet
