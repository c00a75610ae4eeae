// Work queues on simulated nodes, with workers that are slow, broken or lost.
#include "tests/sim/durable_notes.h"

namespace motet::durable_test {

// Adds an actor to the service of the work queues.
void subscribe(Cell &worker) {
    const std::string path = worker.full_path();
    const ByteVector body = encode_value([&](BodyPacker &packer) {
        packer.pack_map(1).pack("subscriber").pack_ext(path.size(), kRefExtension);
        packer.pack_ext_body(path.data(), static_cast<uint32_t>(path.size()));
    });
    (void)worker.system().resolve("/services/workers").value()->tell(types::subscribe, body, nullptr, {});
}

// The workers answer by a rule, which returns how long a job takes; nothing: it fails at once.
class RuledQueue {
  public:
    using Rule = std::function<std::optional<Nanos>(int worker, const std::string &job)>;

    RuledQueue(Rule rule, Properties properties) : rule_(std::move(rule)) {
        properties.insert({"work-queue", "workers"});
        spawn(notes.system(), "jobs", properties, {});
        for (int number = 0; number < 4; ++number) {
            subscribe(*spawn(notes.system(), ("worker" + std::to_string(number)).c_str(), {},
                             std::bind_front(&RuledQueue::work, this, number)));
        }
    }

    void submit(const std::string &job, int count) {
        for (int i = 1; i < count; ++i) {
            (void)notes.post({"", job}, "", "/user/jobs");
        }
        EXPECT_EQ(notes.stored({"", job}, "/user/jobs"), Code::OK);
    }

    std::map<std::string, int> runs, done;
    Notes notes{1, 1};

  private:
    Code work(int worker, Context &, const Envelope &message) {
        if (message.type() != note_type()) {
            return Code::OK;
        }
        const std::string job = Note::read(message.payload()).text;
        const std::optional<Nanos> time = rule_(worker, job);
        ++runs[job];
        if (time) {
            notes.simulation.scheduler.after(*time, [this, job, asker = hold(message.sender())] {
                ++done[job];
                (void)asker->tell(note_type(), Note{}.bytes(), nullptr, {});
            });
        }
        return time ? Code::OK : Code::UNHANDLED;
    }

    const Rule rule_;
};

TEST(WorkQueue, FailingJobsDoNotDelayAGoodOne) {
    RuledQueue queue(
        [](int, const std::string &job) { return job == "bad" ? std::nullopt : std::optional(kMillisecond); },
        {{"durable.attempts", "2"}});
    queue.submit("bad", 1200);
    queue.submit("good", 1);
    queue.notes.run_for(5 * kSecond);
    EXPECT_EQ(queue.done["good"], 1);
    queue.notes.run_for(20 * kSecond);
    EXPECT_EQ(queue.notes.report().parked, 1200);
}

TEST(WorkQueue, BrokenWorkersParkNoGoodJob) {
    for (const int broken : {1, 3}) {
        RuledQueue queue(
            [=](int worker, auto &) { return worker < broken ? std::nullopt : std::optional(30 * kSecond); },
            {{"durable.attempts", "4"}});
        queue.submit("good", 24);
        queue.notes.run_for((24 / (4 - broken) * 30 + 10) * kSecond);
        EXPECT_EQ(queue.done["good"], 24);
        EXPECT_LT(queue.runs["good"], 24 * 4);
    }
}

TEST(WorkQueue, BrokenWorkerParksNoGoodJobBesideBadOnes) {
    RuledQueue queue(
        [](int worker, auto &job) { return worker == 0 || job == "bad" ? std::nullopt : std::optional(30 * kSecond); },
        {{"durable.attempts", "3"}});
    queue.submit("bad", 30);
    queue.submit("good", 15);
    queue.notes.run_for(300 * kSecond);
    EXPECT_EQ(queue.done["good"], 15);
    EXPECT_EQ(queue.notes.report().parked, 30);
}

TEST(WorkQueue, JobsBeginAsSoonAsSlowOnesEnd) {
    RuledQueue queue([](int, auto &) { return std::optional(300 * kMillisecond); },
                     {{"work-queue.jobs-per-worker", "25"}});
    queue.submit("job", 500);
    queue.notes.run_for(1700 * kMillisecond);
    EXPECT_EQ(queue.done["job"], 500);
}

TEST(WorkQueue, FullQueueRefusesJobsUntilSomeAreDone) {
    RuledQueue queue([](int, auto &) { return std::optional(10 * kSecond); }, {{"durable.max-backlog", "2KiB"}});
    queue.submit("job", 8);
    EXPECT_EQ(queue.notes.stored({"", "job"}, "/user/jobs"), Code::QUEUE_FULL);
    queue.notes.run_for(11 * kSecond);
    queue.submit("job", 1);
}

// Three nodes with a work queue. Its workers keep their jobs until the test finishes them.
class WorkQueueTest : public testing::Test {
  protected:
    WorkQueueTest() {
        notes.more_actors = [](uint8_t, System &system) {
            spawn(system, "jobs", {{"singleton", "on"}, {"work-queue", "workers"}}, {});
        };
        notes.script = [](Turn &turn) -> std::optional<Code> {
            if (!turn.text.starts_with("+")) {
                return std::nullopt;
            }
            return turn.step()
                .post(*turn.ref("/user/jobs"), note_type(), Note{"", turn.text.substr(1)}.bytes(), {})
                .code();
        };
        notes.restart_all();
    }

    void add_worker(uint8_t node) {
        subscribe(*spawn(notes.system(node), "worker", {}, [this, node](Context &, const Envelope &job) {
            if (job.type() == note_type()) {
                EXPECT_TRUE(!jobs.contains(node) || jobs[node].first->call()->status() != Code::OK);
                jobs[node] = {hold(job.sender()), Note::read(job.payload())};
                begun += jobs[node].second.text;
            }
            return Code::OK;
        }));
        notes.run_for(5 * kSecond);
    }

    void finish(uint8_t node) {
        const auto [asker, note] = jobs.at(node);
        jobs.erase(node);
        (void)asker->tell(note_type(), note.bytes(), nullptr, {});
        notes.run_for(100 * kMillisecond);
    }

    void submit(const char *text) { EXPECT_EQ(notes.request({"results", std::string("+") + text}, text), "Posted"); }

    Notes notes{1, 3};
    std::map<uint8_t, std::pair<Ref, Note>> jobs;
    std::string begun;
};

TEST_F(WorkQueueTest, FreeWorkerGetsTheNextJob) {
    for (const char *job : {"a", "b", "b", "c", "d"}) {
        submit(job);
    }
    add_worker(2);
    add_worker(3);
    for (int i = 0; i < 3; ++i) {
        finish(3);
    }
    notes.run_for(600 * kSecond);
    finish(2);
    EXPECT_EQ(begun, "abcd");
    EXPECT_EQ(notes.get("results"), "bcda");
}

TEST_F(WorkQueueTest, JobOutlivesItsWorkerAndItsQueue) {
    submit("a");
    add_worker(2);
    add_worker(3);
    notes.restart(2);
    notes.run_for(60 * kSecond);
    EXPECT_EQ(begun, "aa");
    notes.restart(1);
    notes.run_for(60 * kSecond);
    EXPECT_EQ(begun, "aaa");
    finish(3);
    EXPECT_EQ(notes.get("results"), "a");
}

}  // namespace motet::durable_test
