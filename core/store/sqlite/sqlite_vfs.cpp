#include "core/store/sqlite/sqlite_vfs.h"

#include <fcntl.h>
#include <sqlite3.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <new>
#include <string>
#include <vector>

#include "core/base/descriptor.h"
#include "core/base/hash.h"
#include "core/store/sqlite/lockable_file.h"

namespace motet::store {

namespace {

// The bytes that each SQLite locks in a database, and in the index of its log.
constexpr LockableFile::Range kPendingByte{0x40000000};
constexpr LockableFile::Range kReservedByte{0x40000001};
constexpr LockableFile::Range kSharedBytes{0x40000002, 510};
constexpr int64_t kIndexLockBytes = 120;
constexpr LockableFile::Range kIndexInUseByte{128};

// The bytes of both files at which connections of Motet compare their files.
constexpr LockableFile::Range kFingerprintBytes{int64_t{1} << 44, int64_t{1} << 44};

// Returns a text that is the same for all processes that share memory, also in containers.
std::string id_of_kernel() {
    std::array<char, 36> id{};
    const Descriptor file(::open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC));
    return ::read(file.get(), id.data(), id.size()) > 0 ? std::string(id.data(), id.size()) : "";
}

// The main file of a connection. Its methods are those of sqlite3_io_methods, and return the codes of SQLite.
class SharedDatabase : public sqlite3_file {
  public:
    explicit SharedDatabase(const char *path) : sqlite3_file{nullptr}, path_(path) {}

    int open() { return file_.open(path_) ? SQLITE_OK : SQLITE_CANTOPEN; }

    int read(void *buffer, int size, sqlite3_int64 offset) {
        for (auto *at = static_cast<char *>(buffer), *end = at + size; at < end;) {
            const ssize_t count = pread(file_.descriptor(), at, static_cast<size_t>(end - at), offset);
            if (count == 0) {
                std::fill(at, end, 0);
                return SQLITE_IOERR_SHORT_READ;
            }
            if (count > 0) {
                at += count;
                offset += count;
            } else if (errno != EINTR) {
                return SQLITE_IOERR_READ;
            }
        }
        return SQLITE_OK;
    }

    int write(const void *buffer, int size, sqlite3_int64 offset) {
        for (auto *at = static_cast<const char *>(buffer), *end = at + size; at < end;) {
            const ssize_t count = pwrite(file_.descriptor(), at, static_cast<size_t>(end - at), offset);
            if (count > 0) {
                at += count;
                offset += count;
            } else if (count == 0 || errno != EINTR) {
                return count == 0 || errno == ENOSPC ? SQLITE_FULL : SQLITE_IOERR_WRITE;
            }
        }
        return SQLITE_OK;
    }

    int truncate(sqlite3_int64 size) {
        return ftruncate(file_.descriptor(), size) == 0 ? SQLITE_OK : SQLITE_IOERR_TRUNCATE;
    }

    int sync(int) { return fdatasync(file_.descriptor()) == 0 ? SQLITE_OK : SQLITE_IOERR_FSYNC; }

    int get_size(sqlite3_int64 *size) {
        *size = lseek(file_.descriptor(), 0, SEEK_END);
        return *size >= 0 ? SQLITE_OK : SQLITE_IOERR_FSTAT;
    }

    int lock(int level) {
        int result = SQLITE_OK;
        if (level <= level_) {
            return result;
        }
        if (level == SQLITE_LOCK_SHARED) {  // a writer that has the pending byte keeps new readers out
            result = take(file_, Lock::shared, kPendingByte);
            result = result == SQLITE_OK ? take(file_, Lock::shared, kSharedBytes) : result;
            file_.set(Lock::none, kPendingByte);
        } else if (level == SQLITE_LOCK_RESERVED) {
            result = take(file_, Lock::exclusive, kReservedByte);
        } else if (result = take(file_, Lock::exclusive, kPendingByte); result == SQLITE_OK) {
            level_ = SQLITE_LOCK_PENDING;
            result = take(file_, Lock::exclusive, kSharedBytes);
        }
        level_ = result == SQLITE_OK ? level : level_;
        return result;
    }

    int unlock(int level) {
        if (level >= level_) {
            return SQLITE_OK;
        }
        level_ = level;
        const bool is_done = file_.set(level == SQLITE_LOCK_SHARED ? Lock::shared : Lock::none, kSharedBytes) &&
                             file_.set(Lock::none, {kPendingByte.start, 2});
        return is_done ? SQLITE_OK : SQLITE_IOERR_UNLOCK;
    }

    int check_reserved(int *is_reserved) {
        *is_reserved = level_ > SQLITE_LOCK_SHARED || file_.obstacle(Lock::exclusive, kReservedByte);
        return SQLITE_OK;
    }

    // When SQLite closes a file that has moved, it leaves the log alone, which may belong to a new file by now.
    int control(int operation, void *argument) {
        if (operation != SQLITE_FCNTL_HAS_MOVED) {
            return SQLITE_NOTFOUND;
        }
        int &has_moved = *static_cast<int *>(argument) = 1;
        has_moved = inode_of(path_) != file_.inode();
        return SQLITE_OK;
    }

    int map_index(int number, int size, int extends, void volatile **address) {
        *address = nullptr;
        if (const int result = index_.is_open() ? SQLITE_OK : open_index(); result != SQLITE_OK) {
            unmap_index(0);
            return result;
        }
        regions_.resize(std::max(regions_.size(), static_cast<size_t>(number) + 1));
        LockableFile::Mapping &region = regions_[static_cast<size_t>(number)];
        const off_t offset = off_t{number} * size;
        if (!region && lseek(index_.descriptor(), 0, SEEK_END) < offset + size) {
            if (!extends) {
                return SQLITE_OK;
            }
            // With a hole instead, a full disk would end the process by SIGBUS.
            if ((errno = posix_fallocate(index_.descriptor(), offset, size)) != 0) {
                return SQLITE_IOERR_SHMSIZE;
            }
        }
        if (!region) {
            region = index_.map(static_cast<size_t>(offset), static_cast<size_t>(size), PROT_READ | PROT_WRITE);
        }
        *address = region.get();
        return region ? SQLITE_OK : SQLITE_IOERR_SHMMAP;
    }

    int lock_index(int first, int count, int flags) {
        const Lock kind = flags & SQLITE_SHM_UNLOCK   ? Lock::none
                          : flags & SQLITE_SHM_SHARED ? Lock::shared
                                                      : Lock::exclusive;
        return take(index_, kind, {kIndexLockBytes + first, count});
    }

    int unmap_index(int deletes) {
        regions_.clear();
        file_.set(Lock::none, kFingerprintBytes);
        if (deletes && index_.is_open()) {
            unlink(index_path_.c_str());
        }
        index_.close();
        return SQLITE_OK;
    }

  private:
    using Lock = LockableFile::Lock;

    static int take(const LockableFile &file, Lock kind, LockableFile::Range range) {
        return file.set(kind, range) ? SQLITE_OK : errno == EAGAIN ? SQLITE_BUSY : SQLITE_IOERR_LOCK;
    }

    int open_index() {
        const std::string log_path = std::string(path_) + "-wal";
        index_path_ = std::string(path_) + "-shm";
        std::string names = id_of_kernel();
        names.reserve(names.size() + 3 * sizeof(uint64_t));  // nothing may throw while the index is half open
        struct stat database = {};
        if (fstat(file_.descriptor(), &database) != 0 || !index_.open(index_path_, database.st_mode & 0777)) {
            return SQLITE_CANTOPEN;
        }
        for (const Inode &inode : {file_.inode(), inode_of(log_path), index_.inode()}) {
            names.append(reinterpret_cast<const char *>(&inode.second), sizeof inode.second);
        }
        // Connections that write to one database through different logs or indexes destroy it. That would happen after
        // one of the three files was deleted, in a container that has mounted only the database, and on two machines
        // that share a folder.
        const uint64_t fingerprint = stable_hash(names);
        if (!file_.agree(kFingerprintBytes, fingerprint) || !index_.agree(kFingerprintBytes, fingerprint)) {
            return SQLITE_IOERR_VNODE;
        }
        // The first user empties the index, which can be left from a crash. SQLite then builds it from the log.
        if (!index_.obstacle(Lock::exclusive, kIndexInUseByte)) {
            if (const int result = take(index_, Lock::exclusive, kIndexInUseByte); result != SQLITE_OK) {
                return result;
            }
            if (ftruncate(index_.descriptor(), 0) != 0) {
                return SQLITE_IOERR_SHMOPEN;
            }
            // Each user of the database needs the index, even if root or a process with a strict umask has created it.
            fchmod(index_.descriptor(), database.st_mode & 0777);
            [[maybe_unused]] const int if_root = fchown(index_.descriptor(), database.st_uid, database.st_gid);
        } else if (index_.obstacle(Lock::shared, kIndexInUseByte)) {
            return SQLITE_BUSY;  // the first user may be killed before it has emptied the index
        }
        return take(index_, Lock::shared, kIndexInUseByte);
    }

    const char *const path_;  // SQLite keeps it until the file is closed
    std::string index_path_;
    LockableFile file_;
    int level_ = SQLITE_LOCK_NONE;
    LockableFile index_;
    std::vector<LockableFile::Mapping> regions_;
};

// No exception may pass through SQLite.
template <auto Method, typename... Arguments> int call_database(sqlite3_file *file, Arguments... arguments) noexcept {
    return (static_cast<SharedDatabase *>(file)->*Method)(arguments...);
}

int close_database(sqlite3_file *file) {
    static_cast<SharedDatabase *>(file)->~SharedDatabase();
    return SQLITE_OK;
}

// The size of a sector and the characteristics are those that SQLite assumes on Linux.
constexpr sqlite3_io_methods kSharedDatabaseMethods = {
    .iVersion = 2,
    .xClose = close_database,
    .xRead = call_database<&SharedDatabase::read>,
    .xWrite = call_database<&SharedDatabase::write>,
    .xTruncate = call_database<&SharedDatabase::truncate>,
    .xSync = call_database<&SharedDatabase::sync>,
    .xFileSize = call_database<&SharedDatabase::get_size>,
    .xLock = call_database<&SharedDatabase::lock>,
    .xUnlock = call_database<&SharedDatabase::unlock>,
    .xCheckReservedLock = call_database<&SharedDatabase::check_reserved>,
    .xFileControl = call_database<&SharedDatabase::control>,
    .xSectorSize = [](sqlite3_file *) { return 4096; },
    .xDeviceCharacteristics = [](sqlite3_file *) { return SQLITE_IOCAP_POWERSAFE_OVERWRITE; },
    .xShmMap = call_database<&SharedDatabase::map_index>,
    .xShmLock = call_database<&SharedDatabase::lock_index>,
    .xShmBarrier = [](sqlite3_file *) { __sync_synchronize(); },
    .xShmUnmap = call_database<&SharedDatabase::unmap_index>,
};

// Logs, journals and temporary files have no locks. Neither does a backup, the only database that SQLite may create.
int open_sqlite_file(sqlite3_vfs *, const char *path, sqlite3_file *file, int flags, int *result_flags) {
    if (!(flags & SQLITE_OPEN_MAIN_DB) || (flags & SQLITE_OPEN_CREATE)) {
        sqlite3_vfs *plain = sqlite3_vfs_find("unix-none");
        return plain->xOpen(plain, path, file, flags, result_flags);
    }
    new (file) SharedDatabase(path);
    const int result = call_database<&SharedDatabase::open>(file);
    file->pMethods = &kSharedDatabaseMethods;  // SQLite now closes it, even after an error
    if (result_flags != nullptr) {
        *result_flags = flags;
    }
    return result;
}

}  // namespace

const char *shared_file_vfs() {
    static sqlite3_vfs vfs;
    static const char *const name = [] {
        if (const sqlite3_vfs *plain = sqlite3_vfs_find("unix-none")) {
            vfs = *plain;
            vfs.szOsFile = std::max<int>(vfs.szOsFile, sizeof(SharedDatabase));
            vfs.zName = "motet";
            vfs.xOpen = open_sqlite_file;
            sqlite3_vfs_register(&vfs, 0);
        }
        return "motet";
    }();
    return name;
}

}  // namespace motet::store
