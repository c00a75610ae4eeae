// ControlPort lets operators on other machines control a node. It has its own ZmqTransport, so connections are
// encrypted and limited like those of nodes. Only the keys in control.operators-file can connect. Those with the word
// "client" can only read. A request is one frame with a command; the reply is the negated code as a byte, and the text.
#pragma once

#include <memory>
#include <string>

#include "core/base/config/config.h"
#include "core/base/log.h"
#include "core/node/manage/control_service.h"
#include "core/remote/transport/transport.h"

namespace motet {

class ControlPort final : private TransportSink {
  public:
    // Listens as the settings control.* say. Errors: BAD_VALUE, IO (the files of the keys), and those of
    // Transport::listen() and Transport::start().
    static Result<std::unique_ptr<ControlPort>> open(const Config &config, ControlService service, Logger &log);

    ~ControlPort() override;

  private:
    ControlPort(ControlService service, Logger &log) : service_(std::move(service)), log_(log) {}
    ControlReply answer(std::string_view command, const std::string &key);
    void warn(const std::string &text);

    void received(Bytes frame, InboundId inbound, ConnectionId connection) override;
    void link_lost(ConnectionId, const std::string &) override {}
    void inbound_refused(const std::string &description) override { warn("refused " + description); }
    bool has_hello(InboundId) const override { return false; }  // so every connection ends after a while
    void identities_read(const Status &status) override;
    void identities_expire(const std::string &warning) override { log_.warning(warning); }
    Nanos work(Now) override { return INT64_MAX; }

    const ControlService service_;
    Logger &log_;
    const SystemClock clock_{};
    std::unique_ptr<Transport> transport_;
};

}  // namespace motet
