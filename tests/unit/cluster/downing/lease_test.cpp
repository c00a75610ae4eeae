#include "core/cluster/downing/lease.h"

#include "core/cluster/driver/discovery.h"
#include "tests/unit/local/actor/fixture.h"

namespace motet {
namespace {

// A lease that answers each operation with a code and records its requests.
class Scripted final : public Lease {
  public:
    void request(const Request &request, Done done) override {
        asked.push_back(request.operation);
        done(Status(answers[request.operation], "as told"));
    }

    std::map<Operation, Code> answers;  // OK if there is none
    std::vector<Operation> asked;
    const std::shared_ptr<int> life = std::make_shared<int>();
};

// A discovery that the test answers.
class Pending final : public Discovery {
  public:
    void look_up(Found found) override { questions.push_back(std::move(found)); }

    std::vector<Found> questions;
    const std::shared_ptr<int> life = std::make_shared<int>();
};

// A system with a readable log and a clock that stands still.
class ThirdPartyTest : public ActorTest {
  protected:
    void SetUp() override {
        ASSERT_TRUE(config.set("log.level", "warning").ok());
        system = System::start(config, {.clock = &clock}).value();
    }

    std::string logged(const std::function<void()> &meanwhile) {
        testing::internal::CaptureStderr();
        meanwhile();
        return testing::internal::GetCapturedStderr();
    }

    HandClock clock;
};

class LeaseHolderTest : public ThirdPartyTest {
  protected:
    using Operation = Lease::Operation;

    void SetUp() override {
        ThirdPartyTest::SetUp();
        holder = std::make_unique<LeaseHolder>(system, "name", "owner");
        ASSERT_TRUE(holder->set(lease).ok());
    }

    bool acquire() {
        bool answer = false;
        holder->acquire([&](bool granted) { answer = granted; });
        return answer;
    }

    std::string release() {
        bool over = false;
        std::string log = logged([&] { holder->release([&] { over = true; }); });
        EXPECT_TRUE(over);
        return log;
    }

    Ptr<Scripted> lease = make_counted<Scripted>();
    std::unique_ptr<LeaseHolder> holder;
};

TEST_F(LeaseHolderTest, ReleasesTheLeaseThatItStillHolds) {
    EXPECT_TRUE(acquire());
    EXPECT_TRUE(holder->holds());
    EXPECT_EQ(release(), "");
    EXPECT_FALSE(holder->holds());
    EXPECT_EQ(lease->asked, (std::vector{Operation::acquire, Operation::check, Operation::release}));
}

TEST_F(LeaseHolderTest, FailedReleaseIsReportedWithItsReason) {
    EXPECT_TRUE(acquire());
    lease->answers[Operation::release] = Code::IO;
    EXPECT_NE(release().find("the lease was not returned: as told"), std::string::npos);
    lease->answers[Operation::check] = Code::REFUSED;
    EXPECT_NE(release().find("the lease was not returned: as told"), std::string::npos);
    EXPECT_EQ(lease->asked.back(), Operation::check) << "another one may hold it now";
}

TEST_F(LeaseHolderTest, AnswersOnlyWhenTheOwnerIsKnown) {
    for (const Code code : {Code::OK, Code::REFUSED, Code::IO, Code::TIMEOUT}) {
        lease->answers[Operation::acquire] = code;
        std::optional<bool> answer;
        const std::string log = logged([&] { holder->acquire([&](bool granted) { answer = granted; }); });
        const bool known = code == Code::OK || code == Code::REFUSED;
        EXPECT_EQ(answer, known ? std::optional<bool>(code == Code::OK) : std::nullopt);
        EXPECT_EQ(log.find("the lease was not granted: as told") != std::string::npos, code != Code::OK);
        EXPECT_EQ(holder->holds(), code == Code::OK);
        holder->release();
    }
}

TEST_F(LeaseHolderTest, KeepsNoLeaseAfterItsEnd) {
    const std::weak_ptr<int> life = lease->life;
    holder->close();
    EXPECT_EQ(holder->set(std::exchange(lease, nullptr)).code(), Code::CLOSED);
    EXPECT_TRUE(life.expired());
    EXPECT_EQ(release(), "");
    EXPECT_NE(logged([&] { EXPECT_FALSE(acquire()); }).find("no lease was given"), std::string::npos);
}

class LookupTest : public ThirdPartyTest {
  protected:
    void SetUp() override {
        ASSERT_TRUE(config.set("cluster.discovery.timeout", "10s").ok());
        ThirdPartyTest::SetUp();
        lookup = make_counted<Lookup>(system);
        ASSERT_TRUE(lookup->set(discovery).ok());
    }
    void TearDown() override {
        lookup->close();  // pending requests hold references to it, and it holds references to the nodes
        ThirdPartyTest::TearDown();
    }

    size_t ask() {
        lookup->ask([this](const std::vector<Address> &addresses) { found += addresses.size(); });
        return discovery->questions.size();
    }

    Ptr<Pending> discovery = make_counted<Pending>();
    Ptr<Lookup> lookup;
    size_t found = 0;
    const std::vector<Address> one = {Address::tcp("S", "10.0.0.1", 1)};
};

TEST_F(LookupTest, RunsOneLookupAtATime) {
    EXPECT_EQ(ask(), 1u);
    EXPECT_EQ(ask(), 1u);
    discovery->questions[0](one);
    EXPECT_EQ(found, 1u);
    EXPECT_EQ(ask(), 2u);
}

TEST_F(LookupTest, AsksAgainWhenNoAnswerComes) {
    EXPECT_EQ(ask(), 1u);
    clock.time += 9 * kSecond;
    EXPECT_EQ(ask(), 1u);
    clock.time += kSecond;
    const std::string log = logged([&] { EXPECT_EQ(ask(), 2u); });
    EXPECT_NE(log.find("no nodes were found: there was no answer within cluster.discovery.timeout"), std::string::npos);
    discovery->questions[0](one);
    EXPECT_EQ(found, 1u) << "late, and good all the same";
}

TEST_F(LookupTest, GivesUpWithoutAnAnswer) {
    const std::string log = logged([&] {
        for (int i = 0; i < 1000; ++i) {
            ask();
            clock.time += 10 * kSecond;
        }
    });
    EXPECT_EQ(ask(), kMaxUnanswered);
    EXPECT_EQ(log.find("no nodes"), log.rfind("no nodes")) << "it is said once";
    EXPECT_NE(log.find("16 questions"), std::string::npos) << log;
    const Ptr<Pending> another = make_counted<Pending>();
    ASSERT_TRUE(lookup->set(another).ok());
    ask();
    EXPECT_EQ(another->questions.size(), 1u);
}

TEST_F(LookupTest, ReportsOnceWhyNothingIsFound) {
    const std::string log = logged([&] {
        for (size_t i = 0; i < 3; ++i) {
            ask();
            discovery->questions[i](Status(Code::IO, "the register is gone"));
        }
    });
    EXPECT_NE(log.find("the register is gone"), std::string::npos);
    EXPECT_EQ(log.find("the register is gone"), log.rfind("the register is gone"));
}

TEST_F(LookupTest, KeepsNoDiscoveryAfterItsEnd) {
    const std::weak_ptr<int> life = discovery->life;
    lookup->close();
    EXPECT_EQ(lookup->set(discovery).code(), Code::CLOSED);
    EXPECT_EQ(ask(), 0u);
    discovery = nullptr;
    EXPECT_TRUE(life.expired());
}

}  // namespace
}  // namespace motet
