"""The places in which a plan for plain actors can run."""
