#include "core/node/testkit/socket_owner.h"

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <unistd.h>
#include <vector>

namespace motet {

// Entries of /proc can vanish at any time.
static std::vector<std::filesystem::path> present_entries(const std::filesystem::path &folder) {
    std::vector<std::filesystem::path> entries;
    std::error_code error;
    for (std::filesystem::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
        entries.push_back(at->path());
    }
    return entries;
}

std::string connecting_socket(uint16_t from, uint16_t to) {
    constexpr int kReads = 3;  // the kernel can skip a line if the table changes meanwhile
    for (int attempt = 0; attempt < kReads; ++attempt) {
        for (const char *name : {"/proc/net/tcp", "/proc/net/tcp6"}) {
            std::ifstream table(name);
            for (std::string line; std::getline(table, line);) {
                unsigned local = 0;
                unsigned remote = 0;
                unsigned long inode = 0;
                const int found =
                    std::sscanf(line.c_str(), "%*s %*[0-9A-F]:%x %*[0-9A-F]:%x %*s %*s %*s %*s %*s %*s %lu", &local,
                                &remote, &inode);
                if (found == 3 && local == from && remote == to && inode != 0) {
                    return "socket:[" + std::to_string(inode) + "]";
                }
            }
        }
    }
    return {};
}

bool group_has_socket(pid_t group, const std::string &socket) {
    for (const std::filesystem::path &process : present_entries("/proc")) {
        const pid_t id = std::atoi(process.filename().c_str());
        if (id <= 0 || getpgid(id) != group) {
            continue;
        }
        for (const std::filesystem::path &file : present_entries(process / "fd")) {
            std::error_code ignored;
            if (std::filesystem::read_symlink(file, ignored) == socket) {
                return true;
            }
        }
    }
    return false;
}

}  // namespace motet
