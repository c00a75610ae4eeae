import dev.motet.*;
import java.util.List;

/** What the programs call in each other. `make types` writes the same for the other languages. */
interface Signatures {
    record Bill(long documents, long searchable, long quota, long cents) {}

    record Vector(long number, String id, String text, List<Float> values) {}

    record Hit(String id, String text, double score) {}

    @EntityName("customers")
    interface Customer {
        Bill upload(String id, String text);

        Bill bill();

        /** Returns the next page of vectors after this number; none at the end. */
        List<Vector> vectors(long after);

        void embedded(String id, List<Float> outcome);

        void refund(String id, Failure outcome);
    }

    @EntityName("indexes")
    interface Index {
        List<Hit> find(String text);
    }

    /** Tasks, which embed documents. */
    @EntityName("models")
    interface Model {
        List<Float> embed(String text);
    }

    /** Entities, which embed queries. A query must not wait in the queue of the tasks. */
    @EntityName("queries")
    interface Query {
        List<Float> embed(String text);
    }
}
