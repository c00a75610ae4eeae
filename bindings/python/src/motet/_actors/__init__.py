"""One actor: how it is described (Actor, Props), what it can do (Context), and how its handlers run (Cell)."""
