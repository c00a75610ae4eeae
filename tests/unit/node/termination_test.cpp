// SIGTERM, each time in a new process, because a signal to this process would end the tests.
#include "core/node/termination.h"

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <functional>
#include <future>

namespace motet {
namespace {

volatile sig_atomic_t heard = 0;
void hear(int) { heard = heard + 1; }

// Runs the function in a new process. Returns its exit code, or minus the signal that ended it.
int run_in_process(const std::function<int()> &body) {
    const pid_t child = fork();
    if (child == 0) {
        alarm(100);
        _exit(body());
    }
    int status = 0;
    EXPECT_EQ(waitpid(child, &status, 0), child);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
}

struct Asked {
    std::promise<void> promise;
    std::function<void()> call() {
        return [this] { promise.set_value(); };
    }
    void wait() { promise.get_future().wait(); }
};

TEST(Termination, SubscribersAreNotifiedAndTheProcessContinues) {
    EXPECT_EQ(run_in_process([] {
                  Termination one;
                  Termination two;
                  Asked asked_one;
                  Asked asked_two;
                  if (!one.start(asked_one.call()).ok() || !two.start(asked_two.call()).ok()) {
                      return 1;
                  }
                  raise(SIGTERM);
                  asked_one.wait();
                  asked_two.wait();
                  return 0;
              }),
              0);
}

TEST(Termination, PreviousHandlerIsCalledAndRestored) {
    EXPECT_EQ(run_in_process([] {
                  signal(SIGTERM, hear);
                  {
                      Termination termination;
                      Asked asked;
                      (void)termination.start(asked.call());
                      raise(SIGTERM);
                      asked.wait();
                  }
                  raise(SIGTERM);
                  return heard == 2 ? 0 : 1;
              }),
              0);
}

TEST(Termination, IgnoredOrDefaultWithSigInfoIsNotCalled) {
    for (const auto before : {SIG_IGN, SIG_DFL}) {
        EXPECT_EQ(run_in_process([before] {
                      struct sigaction action{};
                      action.sa_handler = before;
                      action.sa_flags = SA_SIGINFO;  // like Go
                      sigaction(SIGTERM, &action, nullptr);
                      Termination termination;
                      Asked asked;
                      (void)termination.start(asked.call());
                      raise(SIGTERM);
                      asked.wait();
                      return 0;
                  }),
                  0);
    }
}

TEST(Termination, DefaultActionIsRestored) {
    EXPECT_EQ(run_in_process([] {
                  Termination termination;
                  (void)termination.start([] {});
                  termination.stop();
                  termination.stop();
                  raise(SIGTERM);
                  return 0;
              }),
              -SIGTERM);
}

TEST(Termination, AHandlerInstalledMeanwhileStays) {
    EXPECT_EQ(run_in_process([] {
                  Termination termination;
                  (void)termination.start([] {});
                  signal(SIGTERM, hear);
                  termination.stop();
                  raise(SIGTERM);
                  return heard == 1 ? 0 : 1;
              }),
              0);
}

TEST(Termination, LastUnsubscribeRestoresPreviousHandler) {
    EXPECT_EQ(run_in_process([] {
                  struct sigaction ours{};
                  {
                      Termination termination;
                      (void)termination.start([] {});
                      sigaction(SIGTERM, nullptr, &ours);
                      signal(SIGTERM, hear);
                  }
                  sigaction(SIGTERM, &ours, nullptr);  // the program restores the earlier handler
                  raise(SIGTERM);
                  return 0;
              }),
              -SIGTERM);
}

TEST(Termination, SubscribingAgainWorks) {
    EXPECT_EQ(run_in_process([] {
                  for (int i = 0; i < 3; ++i) {
                      Termination termination;
                      Asked asked;
                      (void)termination.start(asked.call());
                      raise(SIGTERM);
                      asked.wait();
                  }
                  return 0;
              }),
              0);
}

#ifndef __SANITIZE_THREAD__  // it delivers no signals to a child of a process with several threads
TEST(Termination, ForkedChildKeepsTheDefaultAction) {
    EXPECT_EQ(run_in_process([] {
                  Termination termination;
                  bool told = false;
                  (void)termination.start([&] { told = true; });
                  const pid_t child = fork();
                  if (child == 0) {
                      raise(SIGTERM);
                      _exit(1);
                  }
                  int status = 0;
                  waitpid(child, &status, 0);
                  termination.stop();
                  return WIFSIGNALED(status) && WTERMSIG(status) == SIGTERM && !told ? 0 : 1;
              }),
              0);
}
#endif

}  // namespace
}  // namespace motet
