// One entity for each customer, with the vectors of its documents in memory. It reads what it lacks from the customer.
#include <motet/motet.hpp>

#include <algorithm>
#include <iostream>
#include <utility>
#include <vector>

#include <hnswlib/hnswlib.h>

#include "messages.hpp"

using namespace messages;
using namespace std::chrono_literals;

class Index {
  public:
    using Messages = motet::Messages<Changed, Find>;

    explicit Index(motet::Ref models) : models_(std::move(models)) {}

    // Only saves time for the next query, so the message can be lost.
    motet::Coroutine<> receive(motet::Context &context, const Changed &) {
        context.interleave();
        if (std::exchange(reading_, true)) {
            co_return;
        }
        try {
            for (bool more = true; more;) {
                more = co_await add_page(context);
            }
        } catch (const motet::Error &error) {
            std::cerr << "the next query completes the index: " << error.what() << '\n';
        }
        reading_ = false;
    }

    motet::Generator<Hit> receive(motet::Context &context, const Find &find) {
        while (std::ssize(documents_) < find.documents) {
            co_await add_page(context);
        }
        const Embed embed{find.text};
        const Vector query = co_await models_.ask<Vector>(embed, 1min);
        const std::size_t count = std::min(kHits, documents_.size());
        for (const auto &[distance, position] : vectors_.searchKnnCloserFirst(values_of(query), count)) {
            const Hit hit{documents_[position].id, documents_[position].text, 1 - distance};
            co_yield hit;
        }
    }

  private:
    static constexpr std::size_t kHits = 5;
    static constexpr std::size_t kQuota = 500;  // as in Customers.java
    static constexpr std::size_t kDimensions = 384;

    static const float *values_of(const Vector &vector) {
        if (vector.values.size() != kDimensions) {
            throw motet::Error(motet::Code::invalid, "the model must make vectors of 384 numbers");
        }
        return vector.values.data();
    }

    // Returns whether the customer had further documents.
    motet::Coroutine<bool> add_page(motet::Context &context) {
        const motet::Ref customer = context.system().entity("customers", context.self().name());
        const Read read{std::ssize(documents_)};
        const Page page = co_await customer.ask<Page>(read, 1min);
        std::vector<motet::Future<Vector>> replies;  // all at once, so that the model gets batches
        for (const Document &document : page.documents) {
            const Embed embed{document.text};
            replies.push_back(models_.ask<Vector>(embed, 1min));
        }
        for (std::size_t i = 0; i < replies.size(); ++i) {
            const Vector vector = co_await std::move(replies[i]);
            if (read.start + i == documents_.size()) {  // otherwise another handler has added it meanwhile
                vectors_.addPoint(values_of(vector), documents_.size());
                documents_.push_back(page.documents[i]);
            }
        }
        co_return !page.documents.empty();
    }

    motet::Ref models_;
    std::vector<Document> documents_;
    hnswlib::InnerProductSpace space_{kDimensions};
    hnswlib::BruteforceSearch<float> vectors_{&space_, kQuota};  // a graph would take 2.5 MiB even if empty
    bool reading_ = false;
};

int main() try {
    motet::System system(motet::Config().set("shutdown.on-sigterm", "on"));
    system.host("indexes", motet::actor<Index>(system.service("models").ref()), {.passivate_after = 1h});
    system.wait_closed();
} catch (const std::exception &error) {
    std::cerr << error.what() << '\n';
    return 1;
}
