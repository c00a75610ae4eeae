#include "core/node/node.h"

namespace motet {

// The tasks of the engine in the phases. The node leaves the cluster while everything still works. It stops the actors
// while remoting can still send their last messages. end() does the rest.
void Node::add_cluster_tasks() {
    Cluster *cluster = cluster_.get();
    add_task(phases::cluster_leave, "leave the cluster", [cluster](const Done &done) {
        if (!cluster->leave(cluster->self().address).ok()) {  // it is not a member, so there is nothing to do
            cluster->confirm_exit();
        }
        cluster->when(Milestone::leaving, done);
    });
    add_task(phases::cluster_exiting, "wait until the others know",
             [cluster](const Done &done) { cluster->when(Milestone::exiting, done); });
    add_task(phases::cluster_exiting, "hand over the singletons", [cluster, all = singletons_.get()](const Done &done) {
        cluster->when(Milestone::exiting, [all = Ptr<Singletons>(all), done] { all->leave(false, done); });
    });
    add_task(phases::cluster_exiting_done, "pass on what the singletons have left",
             [all = singletons_.get()](const Done &done) { all->leave(true, done); });
    add_task(phases::cluster_shutdown, "end the membership", [cluster](const Done &done) {
        cluster->confirm_exit();
        cluster->when(Milestone::ended, done);
    });
    add_task(phases::before_actor_system_terminate, "return the lease",
             [cluster](const Done &done) { cluster->give_lease_back(done); });
}

// A node that still joins must be up before it leaves, if messages wait for that. A client needs an actor below /user
// to find a member. So its messages must leave before the actors stop.
void Node::add_terminate_tasks() {
    System *system = system_.get();
    for (const std::string_view phase : {phases::before_cluster_shutdown, phases::before_actor_system_terminate}) {
        add_task(phase, "send the messages that wait for the cluster",
                 [system](const Done &done) { system->extensions().drain(done); });
    }
    add_task(phases::actor_system_terminate, "stop the actors", [system](const Done &done) {
        system->guardians().begin_stop_users([system, done] {
            if (!if_memory_allows([&] { system->extensions().drain(done); })) {
                done();
            }
        });
    });
}

void Node::add_task(std::string_view phase, const char *name, std::function<void(const Done &)> begin) {
    // The callback for the end owns the shutdown, and the shutdown does not own itself.
    const auto begun = [shutdown = shutdown_.get(), begin = std::move(begin)](TaskNumber task) {
        begin([held = Ptr<CoordinatedShutdown>(shutdown), task] { held->complete(task, {}); });
    };
    if (const Result<TaskNumber> added = shutdown_->add(phase, name, begun); !added.ok()) {
        system_->log().error(added.status().message());
    }
}

}  // namespace motet
