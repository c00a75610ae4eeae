"""Topics and services: publish and subscribe in a cluster, and actors that are found by a name."""

from motet._topic_messages import *  # noqa: F403
