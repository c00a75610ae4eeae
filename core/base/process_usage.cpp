#include "core/base/process_usage.h"

#include <dirent.h>
#include <sys/resource.h>

#include <cerrno>
#include <ctime>
#include <fstream>
#include <limits>
#include <string>

namespace motet {

static uint64_t count_open_files(uint64_t limit) {
    DIR *const folder = opendir("/proc/self/fd");
    if (folder == nullptr) {
        return errno == EMFILE ? limit : 0;
    }
    uint64_t files = 0;
    while (const dirent *const entry = readdir(folder)) {
        files += entry->d_name[0] == '.' ? 0 : 1;
    }
    closedir(folder);
    return files == 0 ? 0 : files - 1;  // without the folder itself
}

ProcessUsage process_usage() {
    ProcessUsage usage;
    if (timespec time = {}; clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time) == 0) {
        usage.cpu = time.tv_sec * kSecond + time.tv_nsec;
    }
    if (rlimit limit = {}; getrlimit(RLIMIT_NOFILE, &limit) == 0) {
        usage.file_limit = limit.rlim_cur;
    }
    usage.files = count_open_files(usage.file_limit);
    std::ifstream status("/proc/self/status");
    for (std::string name; status >> name; status.ignore(std::numeric_limits<std::streamsize>::max(), '\n')) {
        if (name == "VmRSS:" && status >> usage.memory) {
            usage.memory *= 1024;
        } else if (name == "Threads:") {
            status >> usage.threads;
        }
    }
    return usage;
}

}  // namespace motet
