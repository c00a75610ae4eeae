"""Features that are built on a running node, and have no public module of their own."""
