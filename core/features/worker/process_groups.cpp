#include "core/features/worker/process_groups.h"

#include <dirent.h>
#include <fcntl.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/fork.h"

namespace motet {

// Returns 0 if the process has ended. Its file begins with "id (name) state parent", and the name can be any text.
static pid_t parent_of_process(pid_t process) {
    const Descriptor file(open(("/proc/" + std::to_string(process) + "/stat").c_str(), O_RDONLY | O_CLOEXEC));
    char text[128] = {};
    const char *name_end = read(file.get(), text, sizeof text - 5) > 0 ? std::strrchr(text, ')') : nullptr;
    return name_end ? std::atoi(name_end + 4) : 0;
}

static bool has_variable(pid_t process, const std::string &variable) {
    std::ifstream environment("/proc/" + std::to_string(process) + "/environ");
    for (std::string each; std::getline(environment, each, '\0');) {
        if (each == variable) {
            return true;
        }
    }
    return false;
}

// Not every kernel has /proc/ID/task/ID/children, so this looks at all processes.
static std::set<pid_t> list_processes() {
    struct Close {
        void operator()(DIR *directory) const { closedir(directory); }
    };
    std::set<pid_t> processes;
    const std::unique_ptr<DIR, Close> directory(opendir("/proc"));
    while (const dirent *entry = directory ? readdir(directory.get()) : nullptr) {
        if (const pid_t process = std::atoi(entry->d_name); process > 0) {
            processes.insert(process);
        }
    }
    return processes;
}

// The order in which a dying process closes its files is not defined, so each end reacts to the close of the other.
bool ProcessGroups::add(pid_t leader) {
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return false;
    }
    lifelines_.emplace(leader, std::array{Descriptor(ends[0]), Descriptor(ends[1])});
    kill_at_hangup(ends[0], leader);
    kill_at_hangup(ends[1], leader);
    return true;
}

void ProcessGroups::look_for_groups(pid_t child, const std::string &mark) {
    if (parent_of_process(child) != getpid()) {  // /proc is missing, or has the ids of another namespace
        return;
    }
    std::erase_if(lifelines_, [child](const auto &group) {
        return group.first != child && kill(-group.first, 0) != 0 && errno == ESRCH;
    });
    std::set<pid_t> others = list_processes();
    std::multimap<pid_t, pid_t> children;
    std::vector<pid_t> descendants{child};
    for (const pid_t process : others) {
        if (strangers_.contains(process) || process == child) {
            continue;
        }
        if (!mark.empty() && has_variable(process, mark)) {
            descendants.push_back(process);
        } else {
            children.emplace(parent_of_process(process), process);
        }
    }
    while (!descendants.empty()) {
        const pid_t process = descendants.back();
        descendants.pop_back();
        others.erase(process);
        if (const pid_t group = getpgid(process);
            group > 1 && group != getpgrp() && !lifelines_.contains(group) && lifelines_.size() < kMaxGroups) {
            (void)add(group);  // the next look tries again
        }
        while (const auto next = children.extract(process)) {
            descendants.push_back(next.mapped());
        }
    }
    // The environment of a process reads as empty while it starts another program, so one look can miss a daemon.
    strangers_ = std::exchange(passed_, others);
    std::erase_if(strangers_, [&others](pid_t process) { return !others.contains(process); });
}

}  // namespace motet
