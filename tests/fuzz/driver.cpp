// Runs a fuzzer without libFuzzer: first with the corpus, then with mutations of it.
//
//   MOTET_FUZZER=<decoder> motet_fuzz <folder of the corpus> [<mutations>] [<seed>]
//   MOTET_FUZZER=<decoder> motet_fuzz <file>                    one input, to repeat a finding
//
// An input that ends the process is left in the working directory as finding-<decoder>.
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <string>

#include <fcntl.h>
#include <unistd.h>

#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/mutator.h"

namespace {

using motet::fuzz::Input;

Input read_file(const std::filesystem::path &path) {
    std::ifstream file(path, std::ios::binary);
    return Input(std::istreambuf_iterator<char>(file), {});
}

// Reads inputs. Each input is in a file before it is read. So it is still there if it ends the process.
class Runner {
  public:
    explicit Runner(const std::string &finding)
        : finding_(finding), file_(open(finding.c_str(), O_WRONLY | O_CREAT | O_TRUNC, 0644)) {
        motet::fuzz::require(file_ >= 0, "the working directory can be written");
    }
    ~Runner() {
        close(file_);
        std::filesystem::remove(finding_);
    }
    Runner(const Runner &) = delete;
    Runner &operator=(const Runner &) = delete;

    void run(const Input &input) {
        const auto size = static_cast<ssize_t>(input.size());
        motet::fuzz::require(pwrite(file_, input.data(), input.size(), 0) == size && ftruncate(file_, size) == 0,
                             "an input can be kept");
        const std::unique_ptr<uint8_t[]> exact(
            new uint8_t[input.size()]);  // so that a read of one byte too many is found
        std::copy(input.begin(), input.end(), exact.get());
        LLVMFuzzerTestOneInput(exact.get(), input.size());
    }

  private:
    const std::string finding_;
    const int file_;
};

}  // namespace

int main(int count, char **arguments) {
    const auto argument = [&](int index, uint64_t otherwise) {
        return index < count ? std::strtoull(arguments[index], nullptr, 10) : otherwise;
    };
    if (count < 2) {
        std::fprintf(stderr, "usage: %s <folder of the corpus or file> [<mutations>] [<seed>]\n", arguments[0]);
        return 2;
    }
    const std::filesystem::path place = arguments[1];
    const std::string decoder(motet::fuzz::selected().first);
    if (std::filesystem::is_regular_file(place)) {
        const Input input = read_file(place);
        Runner("seen-" + decoder).run(input);
        return 0;
    }
    Runner runner("finding-" + decoder);
    std::vector<std::filesystem::path> files(std::filesystem::directory_iterator(place), {});
    std::sort(files.begin(), files.end());  // the same order on every machine, so that a seed can be repeated
    std::vector<Input> corpus;
    for (const std::filesystem::path &file : files) {
        corpus.push_back(read_file(file));
    }
    if (corpus.empty()) {
        std::fprintf(stderr, "no corpus in %s\n", arguments[1]);
        return 2;
    }
    for (const Input &input : corpus) {
        runner.run(input);
    }
    const uint64_t seed = argument(3, 20261126);
    motet::fuzz::Mutator mutator(corpus, seed);
    uint64_t mutations = 0;
    for (; mutations < argument(2, 10'000); ++mutations) {
        runner.run(mutator.next());
    }
    std::printf("%zu inputs of the corpus and %llu mutations of them from seed %llu\n", corpus.size(),
                static_cast<unsigned long long>(mutations), static_cast<unsigned long long>(seed));
    return 0;
}
