#include "core/node/manage/control.h"

namespace motet {

Status Control::open(const Config &config, Logger &log, Ptr<Cluster> cluster, const Health &health,
                     ControlService::Sources sources) {
    const std::string path = config.text("control.socket");
    const bool has_operators = !config.text("control.operators-file").empty();
    const ControlService service(std::move(cluster), health, std::move(sources));
    if (!path.empty()) {
        Result<std::unique_ptr<ControlSocket>> socket = ControlSocket::open(
            path, [service](std::string_view line) { return service.answer(line); }, log);
        if (!socket.ok()) {
            return std::move(socket.status());
        }
        socket_ = std::move(socket.value());
    }
    if (has_operators) {
        Result<std::unique_ptr<ControlPort>> port = ControlPort::open(config, service, log);
        if (!port.ok()) {
            return std::move(port.status());
        }
        port_ = std::move(port.value());
    }
    return {};
}

void Control::close() {
    socket_.reset();
    port_.reset();
}

}  // namespace motet
