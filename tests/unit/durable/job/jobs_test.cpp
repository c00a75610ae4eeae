#include "core/durable/job/jobs.h"

#include <gtest/gtest.h>

#include "core/store/memory/memory_store.h"

namespace motet::durable {
namespace {

class JobsTest : public testing::Test {
  protected:
    // Its request fails if its name is "bad". It notes its answer, and then adds the job that is named `next`.
    Job job(const std::string &name, const std::string &next = "") {
        const auto ask = [](store::Store &, const std::string &own) -> Result<std::string> {
            return own == "bad" ? Result<std::string>(Status(Code::IO, "failed")) : own;
        };
        return make_job(Lane::callers, name, ask, [this, next](const std::string &, Result<std::string> answer) {
            taken.push_back(answer.ok() ? answer.value() : answer.status().message());
            if (!next.empty()) {
                jobs.add(job(next));
            }
            return std::move(answer.status());
        });
    }

    using Texts = std::vector<std::string>;

    const std::unique_ptr<store::Store> connection = store::connect(std::make_shared<store::MemoryDatabase>(1));
    Jobs jobs;
    Texts taken;
};

TEST_F(JobsTest, AnErrorOfTheStoreFailsTheLaterJobsOfItsRun) {
    jobs.add(job("first", "follower"));
    jobs.add(job("bad"));
    jobs.add(job("last"));
    EXPECT_EQ(jobs.run_all(*connection).code(), Code::IO);
    EXPECT_EQ(taken, (Texts{"first", "failed", "failed", "failed"}));
    EXPECT_TRUE(jobs.is_empty());
}

TEST_F(JobsTest, APostedJobWaitsUntilItIsAdded) {
    ASSERT_TRUE(jobs.post(job("posted")).ok());
    jobs.add(job("own", "follower"));
    ASSERT_TRUE(jobs.run_all(*connection).ok());
    EXPECT_EQ(taken, (Texts{"own", "follower"}));

    jobs.add_posted();
    jobs.fail_first({Code::IO, "not open"});
    EXPECT_EQ(taken.back(), "not open");
}

TEST_F(JobsTest, AJobThatIsNoLongerWantedGetsNoAnswer) {
    Job unwanted = job("unwanted");
    unwanted.is_wanted = [] { return false; };
    jobs.add(unwanted);
    jobs.add(unwanted);
    jobs.fail_first({Code::IO, "not open"});
    ASSERT_TRUE(jobs.run_all(*connection).ok());
    EXPECT_EQ(taken, Texts());
}

TEST_F(JobsTest, PostsAreRefusedAboveTheirLimitAndAfterTheClose) {
    for (int count = 0; count < 256; ++count) {
        ASSERT_TRUE(jobs.post(job("posted")).ok());
    }
    EXPECT_EQ(jobs.post(job("posted")).code(), Code::QUEUE_FULL);
    jobs.close();
    EXPECT_EQ(jobs.post(job("posted")).code(), Code::CLOSED);
    jobs.add_posted();
    EXPECT_TRUE(jobs.is_empty());
}

}  // namespace
}  // namespace motet::durable
