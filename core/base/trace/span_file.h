// SpanFile appends spans to a file, one line of JSON per request. Several processes can share the file.
#pragma once

#include "core/base/trace/exporter.h"

namespace motet {

class SpanFile final : public OtlpSink {
  public:
    // Errors: IO, with the name of the file.
    static Result<std::unique_ptr<SpanFile>> open(const std::string &path);
    ~SpanFile() override;

    Status send(const std::string &request, size_t &lost) override;

  private:
    SpanFile(std::string path, int file) : path_(std::move(path)), file_(file) {}

    const std::string path_;
    const int file_;
    bool torn_ = false;  // the last line of the file is incomplete
};

}  // namespace motet
