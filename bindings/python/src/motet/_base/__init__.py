"""What all other subpackages use: status codes, errors, settings, and the protocols for type checkers."""
