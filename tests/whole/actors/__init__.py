"""The second kind of plan: trees of plain actors. docs/internals/whole-system-test.md explains it."""
