#include "core/base/trace/span_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "core/base/trace/otlp_json.h"

namespace motet {

Result<std::unique_ptr<SpanFile>> SpanFile::open(const std::string &path) {
    const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (file < 0) {
        return Status(Code::IO, "trace.file: cannot open \"" + path + "\": " + std::strerror(errno));
    }
    return std::unique_ptr<SpanFile>(new SpanFile(path, file));
}

SpanFile::~SpanFile() { close(file_); }

// Writes each line with one call if the system allows it. So processes that share the file do not mix their lines.
Status SpanFile::send(const std::string &request, size_t &) {
    const std::string text = (torn_ ? "\n" : "") + otlp::spans_as_json(request) + "\n";
    size_t written = 0;
    while (written < text.size()) {
        const ssize_t count = write(file_, text.data() + written, text.size() - written);
        if (count < 0 && errno == EINTR) {
            continue;
        }
        if (count <= 0) {
            torn_ = torn_ || written > 0;
            return {Code::IO, "trace.file: cannot write \"" + path_ + "\": " + std::strerror(errno)};
        }
        written += static_cast<size_t>(count);
    }
    torn_ = false;
    return {};
}

}  // namespace motet
