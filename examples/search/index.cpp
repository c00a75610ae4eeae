// One entity for each customer, with the vectors of its documents in memory. It reads what it lacks from the customer.
#include <motet/motet.hpp>

#include <algorithm>
#include <array>
#include <cstdint>
#include <iostream>
#include <string>
#include <utility>
#include <vector>

#include <hnswlib/hnswlib.h>

using namespace std::chrono_literals;

struct Document {
    std::string id, text;
    MOTET_FIELDS(id, text)
};
struct Find {
    std::string customer, text;
    std::int64_t documents = 0;
    MOTET_FIELDS(customer, text, documents)
};
struct Hit {
    std::string id, text;
    double score = 0;
    MOTET_FIELDS(id, text, score)
};
struct Changed {
    std::string customer;
    MOTET_FIELDS(customer)
};
struct Read {
    std::string customer;
    std::int64_t start = 0;
    MOTET_FIELDS(customer, start)
};
struct Page {
    std::vector<Document> documents;
    MOTET_FIELDS(documents)
};
struct Embed {
    std::string text;
    MOTET_FIELDS(text)
};
struct Vector {
    std::array<float, 384> values{};
    MOTET_FIELDS(values)
};
MOTET_MESSAGE(Find, "search.Find");
MOTET_MESSAGE(Hit, "search.Hit");
MOTET_MESSAGE(Changed, "search.Changed");
MOTET_MESSAGE(Read, "search.Read");
MOTET_MESSAGE(Page, "search.Page");
MOTET_MESSAGE(Embed, "search.Embed");
MOTET_MESSAGE(Vector, "search.Vector");

class Index {
  public:
    using Messages = motet::Messages<Changed, Find>;

    explicit Index(motet::Ref models) : models_(std::move(models)) {}

    // Only saves time for the next query, so the message can be lost.
    motet::Task<> receive(motet::Context &context, const Changed &) {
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
        for (const auto &[distance, position] : vectors_.searchKnnCloserFirst(query.values.data(), count)) {
            const Hit hit{documents_[position].id, documents_[position].text, 1 - distance};
            co_yield hit;
        }
    }

  private:
    static constexpr std::size_t kHits = 5;
    static constexpr std::size_t kQuota = 500;  // as in Customers.java

    // Returns whether the customer had further documents.
    motet::Task<bool> add_page(motet::Context &context) {
        const Read read{context.self().name(), std::ssize(documents_)};
        const Page page = co_await context.system().entity("customers", context.self().name()).ask<Page>(read, 1min);
        std::vector<motet::Future<Vector>> replies;  // all at once, so that the model gets batches
        for (const Document &document : page.documents) {
            const Embed embed{document.text};
            replies.push_back(models_.ask<Vector>(embed, 1min));
        }
        for (std::size_t i = 0; i < replies.size(); ++i) {
            const Vector vector = co_await std::move(replies[i]);
            if (read.start + i == documents_.size()) {  // otherwise another handler has added it meanwhile
                vectors_.addPoint(vector.values.data(), documents_.size());
                documents_.push_back(page.documents[i]);
            }
        }
        co_return !page.documents.empty();
    }

    motet::Ref models_;
    std::vector<Document> documents_;
    hnswlib::InnerProductSpace space_{Vector{}.values.size()};
    hnswlib::BruteforceSearch<float> vectors_{&space_, kQuota};  // a graph would take 2.5 MiB even if empty
    bool reading_ = false;
};

int main() try {
    motet::System system(motet::Config().load_environment().set("shutdown.on-sigterm", "on"));
    system.host("indexes", motet::actor<Index>(system.service("models").ref()),
                {.passivate_after = 1h, .partitions = 20});
    system.wait_closed();
} catch (const std::exception &error) {
    std::cerr << error.what() << '\n';
    return 1;
}
