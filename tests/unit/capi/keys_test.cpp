// motet_system_reload_keys() while remoting is too busy, or ends.
#include <motet/motet.h>

#include <atomic>
#include <future>

#include <gtest/gtest.h>

#include "capi/src/objects.h"

namespace motet::capi {
namespace {

// A transport that does not run the reload before it is stopped.
class BusyTransport final : public Transport {
  public:
    struct Seen {
        std::atomic<bool> expected{false};
        std::promise<void> asked;  // set at the request
        std::atomic<int> reloads{0};
    };
    explicit BusyTransport(std::shared_ptr<Seen> seen) : seen_(std::move(seen)) {}

    Result<uint16_t> listen(const std::string &, uint16_t) override { return uint16_t{1}; }
    Status start(TransportSink &sink) override {
        sink_ = &sink;
        return {};
    }
    void stop() override {
        if (TransportSink *sink = std::exchange(sink_, nullptr)) {
            sink->work(SystemClock().now());
        }
    }
    void wake() override {
        if (seen_->expected.exchange(false)) {
            seen_->asked.set_value();
        }
    }
    ConnectionId connect(const Address &, wire::Lane, const std::string &) override { return 1; }
    void disconnect(ConnectionId) override {}
    Sent send(ConnectionId, const Ptr<SharedBytes> &) override { return Sent::full; }
    void reply(InboundId, ByteBuffer) override {}
    Status reload_identities() override {
        ++seen_->reloads;
        return {};
    }

  private:
    const std::shared_ptr<Seen> seen_;
    TransportSink *sink_ = nullptr;
};

class ReloadKeys : public testing::Test {
  protected:
    void SetUp() override {
        Config config;
        ASSERT_TRUE(config.set("log.level", "off").ok());
        ASSERT_TRUE(config.set("cluster.enabled", "off").ok());
        Result<Ptr<Node>> node = Node::start(config, {}, std::make_unique<BusyTransport>(seen_));
        ASSERT_TRUE(node.ok()) << node.status().message();
        system_ = publish(std::move(node.value()));
    }
    void TearDown() override { motet_system_free(system_); }

    int32_t reload() {
        motet_error_t *error = motet_system_reload_keys(system_);
        const int32_t code = error == nullptr ? MOTET_OK : motet_error_code(error);
        motet_error_free(error);
        return code;
    }

    void close() {
        motet_error_t *error = motet_system_close(system_, 60 * MOTET_SECOND);
        EXPECT_EQ(error, nullptr) << motet_error_message(error);
        motet_error_free(error);
    }

    const std::shared_ptr<BusyTransport::Seen> seen_ = std::make_shared<BusyTransport::Seen>();
    motet_system_t *system_ = nullptr;
};

TEST_F(ReloadKeys, TimesOutAndIsDoneLater) {
    EXPECT_EQ(reload(), MOTET_E_TIMEOUT);
    EXPECT_EQ(seen_->reloads, 0);
    close();
    EXPECT_EQ(seen_->reloads, 1);
}

TEST_F(ReloadKeys, ConcurrentCloseEndsTheCall) {
    seen_->expected = true;
    std::future<int32_t> reloaded = std::async(std::launch::async, [this] { return reload(); });
    seen_->asked.get_future().wait();
    close();
    EXPECT_EQ(reloaded.get(), MOTET_OK);
    EXPECT_EQ(reload(), MOTET_E_CLOSED);
}

}  // namespace
}  // namespace motet::capi
