"""System, which puts everything together, and its life within the process."""
