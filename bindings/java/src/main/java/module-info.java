/** Motet: actors that form a cluster, in Java. */
module dev.motet {
    exports dev.motet;
    exports dev.motet.cluster;
    exports dev.motet.load;
    exports dev.motet.map;
    exports dev.motet.partition;
    exports dev.motet.remoting;
    exports dev.motet.router;
    exports dev.motet.testkit;
    exports dev.motet.ticket;
    exports dev.motet.topic;
}
