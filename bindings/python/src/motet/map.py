"""Replicated maps: eventually consistent stores. Every node that uses one holds a full copy."""

from motet._map_messages import *  # noqa: F403
