/** Motet: actors that form a cluster, in Java. */
@SuppressWarnings("requires-automatic")
module dev.motet {
    requires static java.management;
    requires static io.opentelemetry.api;
    requires static io.opentelemetry.context;
    requires static java.logging;

    exports dev.motet;
    exports dev.motet.cluster;
    exports dev.motet.load;
    exports dev.motet.map;
    exports dev.motet.partition;
    exports dev.motet.remoting;
    exports dev.motet.router;
    exports dev.motet.opentelemetry;
    exports dev.motet.store;
    exports dev.motet.testkit;
    exports dev.motet.ticket;
    exports dev.motet.topic;
}
